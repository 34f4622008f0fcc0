// reentrant.c - a lock that its holder can acquire again, and must release once
// per acquisition. The holder is identified by the client's name.
#include "grading/linear/model.h"

struct lock {
    int64_t times; // the nesting depth; 0: free
    char holder[56];
};

static bool step(void *state, const struct linear_call *call)
{
    struct lock *lock = state;
    bool acquire = linear_is(call, "acquire");
    bool own = lock->times > 0 && strcmp(lock->holder, call->client) == 0;
    bool can = own || (acquire && lock->times == 0);
    if (!acquire && !linear_is(call, "release"))
        linear_unknown_call(call);
    if (strlen(call->client) >= sizeof lock->holder)
        linear_give_up("a client's name is too long");
    if (!can || call->refused)
        return !can && call->refused;
    lock->times += acquire ? 1 : -1;
    memset(lock->holder, 0, sizeof lock->holder);
    if (lock->times > 0)
        memcpy(lock->holder, call->client, strlen(call->client));
    return true;
}

const struct linear_model linear_model = {LINEAR_MODEL_1,
                                          .size = sizeof(struct lock),
                                          .step = step, .by_client = true};
