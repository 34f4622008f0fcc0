// The data of the open form's reference. Students may assume a small store.
#include "grading/harness/check/unit.h"
#include "lab2-pbservice/open/data.c" // NOLINT: only the open form links it
#include "lab2-pbservice/server.h"

// Each operation is a client's first one.
static Kv__Status write_key(struct data *d, Kv__Kind kind, int key, size_t size)
{
    static uint8_t value[STORE_VALUE_MAX];
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = kind;
    op.key = (ProtobufCBinaryData){sizeof key, (uint8_t *)&key};
    op.value = (ProtobufCBinaryData){size, value};
    op.client = d->clients + 1;
    op.sequence = 1;
    return data_execute(d, &op).status;
}

START_TEST(a_full_store_refuses_to_grow)
{
    enum { SIZE = STORE_VALUE_MAX, KEYS = SERVER_STATE_BYTES_MAX / SIZE - 1 };
    const Kv__Status full = KV__STATUS__TOO_LARGE;
    struct data d;
    data_init(&d);
    for (int key = 0; key < KEYS; key++)
        ck_assert_int_eq(write_key(&d, KV__KIND__PUT, key, SIZE), 0);
    ck_assert_int_eq(write_key(&d, KV__KIND__PUT, KEYS, SIZE), full);
    ck_assert_int_eq(write_key(&d, KV__KIND__APPEND, 0, 0), full);
    ck_assert_int_eq(write_key(&d, KV__KIND__PUT, 0, SIZE), 0);
    ck_assert_int_eq(write_key(&d, KV__KIND__PUT, 0, 0), 0);
    ck_assert_int_eq(write_key(&d, KV__KIND__APPEND, 1, 0), 0);
    ck_assert_int_eq(write_key(&d, KV__KIND__PUT, KEYS, SIZE), full);
    data_release(&d);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"2b", "a full store refuses to grow", a_full_store_refuses_to_grow, 0},
    };
    return unit_main(argc, argv, "lab2 open data", tests,
                     sizeof tests / sizeof tests[0]);
}
