// watch_fuzz.c - libFuzzer target: feeds arbitrary bytes to the smallest
// window. A history that passes there must also pass as a whole (W1).
#include <assert.h>
#include <stdlib.h>

#include "grading/linear/watch/window.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct linear_reading how = {.threads = 1};
    struct linear_options options = {.max_ms = 100};
    struct linear_history h;
    struct linear_report report;
    struct window w;
    window_init(&w, how, options, 1);
    for (size_t at = 0, n; at < size && w.doubt == NULL; at += n) {
        n = window_room(&w) < size - at ? window_room(&w) : size - at;
        buf_append(&w.text, data + at, n);
        window_check(&w, at + n == size);
    }
    linear_history_init(&h);
    char *bad = linear_read_bytes("", slice_of(data, size), &how, &h);
    if (bad == NULL && w.doubt == NULL && h.count > 0)
        assert(linear_check(&h, &options, &report) != LINEAR_NO_ORDER);
    free(bad);
    linear_history_release(&h);
    window_release(&w);
    return 0;
}
