// Histories that Porcupine is tested with, and the verdicts that it gives.
//
// They are test_data/kv/c01-ok.txt and c01-bad.txt of
// github.com/anishathalye/porcupine, abbreviated:
//
// Copyright (c) 2017-2021 Anish Athalye (me@anishathalye.com)
//
// Permission is hereby granted, free of charge, to any person obtaining a copy
// of this software and associated documentation files (the "Software"), to deal
// in the Software without restriction, including without limitation the rights
// to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
// copies of the Software, and to permit persons to whom the Software is
// furnished to do so, subject to the following conditions:
//
// The above copyright notice and this permission notice shall be included in
// all copies or substantial portions of the Software.
//
// THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
// IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
// FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
// AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
// LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
// OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
// SOFTWARE.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/linear.h"
#include "grading/linear/read.h"

// One client's sequential operations: a(ppend), p(ut) or g(et), the key, and
// the numbers in the value, where N stands for "x 0 N y".
static const char c01_ok[] =
    "a0:0 a4:1 a9:2 a4:3 g5: g0:0 a7:4 g7:4 a9:5 g9:2,5 a2:6 a2:7 g1: a0:8 "
    "p9:9 g8: g8: g9:9 a1:10 a2:11 g7:4 g7:4 a5:12 g6: g5:12 a7:0 g5:12 a7:1 "
    "a2:2 g8: g9:9 a8:3 a5:4 g5:12,4 g5:12,4 a1:5 a3:6 a7:7 g0:0,8 a2:8 a4:9 "
    "p4:10 g1:10,5 a7:11 a4:12 a7:13 a5:14 g8:3 g3:6 g3:6 g7:4,0,1,7,11,13 "
    "a5:15 g3:6 g2:6,7,11,2,8 a2:16 a5:17 a6:18 a3:19";
static const char c01_bad[] =
    "a0:0 g7: g6: g5: g2: a0:1 g2: a0:2 a0:3 a0:4 a5:5 g6: a1:6 g1:6 g3: a2:7 "
    "g0:0,1,2,3,4 a1:8 a7:0 g0:0,1,2,3,4 g2:7 g5:5 g2:7 a6:1 g5:5 p1:2 g6:1 "
    "a7:3 a3:4 g7:0 a3:5 a6:6 a4:7 a6:8 a3:9 g2:7 g7:0,3 p2:10";

static void write_value(FILE *out, const char *numbers)
{
    while (*numbers == ':' || *numbers == ',') {
        char *end;
        fprintf(out, "x 0 %ld y", strtol(numbers + 1, &end, 10));
        numbers = end;
    }
}

// Expands a history to the text of Porcupine's file; owned.
static char *written_out(const char *history)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    char *words = xstrdup(history);
    char *rest = NULL;
    for (char *word = strtok_r(words, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        const char *f = *word == 'g' ? "get" : *word == 'p' ? "put" : "append";
        const char *numbers = word[3] == '\0' ? "" : word + 2;
        fprintf(out, "{:process 0, :type :invoke, :f :%s, :key \"%c\", :value ",
                f, word[1]);
        fputs(*word == 'g' ? "nil" : "\"", out);
        if (*word != 'g')
            write_value(out, numbers);
        fprintf(out,
                "%s}\n{:process 0, :type :ok, :f :%s, :key \"%c\", :value \"",
                *word == 'g' ? "" : "\"", f, word[1]);
        write_value(out, numbers);
        fputs("\"}\n", out);
    }
    fclose(out);
    free(words);
    return text;
}

// `size` is that of Porcupine's file; `wrong` lists the keys that must fail.
static void expect(const char *history, size_t size, const char *wrong)
{
    char *text = written_out(history);
    struct linear_reading how = {};
    struct linear_history h;
    char found[16] = "";
    linear_history_init(&h);
    ck_assert_uint_eq(strlen(text), size);
    char *bad = linear_read_bytes("f", slice_text(text), &how, &h);
    ck_assert_msg(bad == NULL, "%s", bad);
    ck_assert_int_eq(how.is, LINEAR_PORCUPINE);
    struct linear_report *reports = linear_check_keys(&h, NULL);
    for (size_t i = 0; i < h.keys.count; i++)
        if (reports[i].verdict != LINEAR_YES)
            strncat(found, (const char *)h.keys.at[i].data, 1);
    ck_assert_str_eq(found, wrong);
    free(reports);
    linear_history_release(&h);
    free(text);
}

START_TEST(porcupine)
{
    expect(c01_ok, 7434, "");
    expect(c01_bad, 4804, "7");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "verdicts match Porcupine's on its test data", porcupine, 0},
    };
    return unit_main(argc, argv, "linear published", tests,
                     sizeof tests / sizeof tests[0]);
}
