// words.h - prepares untrusted text for display: limits its length, and escapes
// anything that could disrupt a web page or a terminal.
#ifndef COMMON_RUNTIME_WORDS_H
#define COMMON_RUNTIME_WORDS_H

#include <stddef.h>
#include <stdio.h>

#include "common/runtime/buf.h"

// Returns an owned string of at most `columns` columns (at least 8). Long text
// loses its middle, because the ends matter most. Invalid bytes and control
// characters, including bidirectional ones, become \xNN; with `ascii`, so does
// every non-ASCII byte.
char *words_fit(struct slice text, size_t columns, bool ascii);

// Returns the display width of a string from words_fit.
size_t words_columns(const char *text);

// words_xml writes such a string with XML escapes; words_put fits it first.
void words_xml(FILE *out, const char *text);
void words_put(FILE *out, struct slice text, size_t columns);

// Word-wraps ASCII text to at most `width` columns, and indents all lines but
// the first by 3 spaces.
void words_wrap(FILE *out, const char *text, size_t width);

// Writes the start of an HTML page, up to <body>. `style` follows the colors
// that all pages share: --ink, --paper, --soft, --dim, --line and --red.
void words_begin_page(FILE *out, struct slice title, struct slice style);

#endif
