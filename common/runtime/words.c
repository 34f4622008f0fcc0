#include "common/runtime/words.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"

enum {
    TITLE_COLUMNS = 120,
};

// One character of a text, or one byte that is not valid UTF-8.
struct glyph {
    size_t size; // bytes
    size_t columns;
    bool plain; // needs no escaping
};

static bool is_shown(uint32_t code)
{
    return code >= 0x20 && code != 0x7f && (code < 0x80 || code >= 0xa0) &&
           code != 0xad && code != 0x061c && code != 0xfeff &&
           !(code >= 0x200b && code <= 0x200f) &&
           !(code >= 0x2028 && code <= 0x202e) &&
           !(code >= 0x2060 && code <= 0x206f) &&
           !(code >= 0xfdd0 && code <= 0xfdef) && (code & 0xfffe) != 0xfffe;
}

static size_t columns_of(uint32_t code)
{
    if (code >= 0x300 && code < 0x370)
        return 0; // combining accents
    return (code >= 0x1100 && code < 0x1160) ||
                   (code >= 0x2e80 && code < 0xd7a4) ||
                   (code >= 0xf900 && code < 0xfb00) ||
                   (code >= 0xfe30 && code < 0xfe70) ||
                   (code >= 0xff00 && code < 0xff61) || code >= 0x1f000
               ? 2
               : 1;
}

static struct glyph glyph_at(struct slice text, size_t at, bool ascii)
{
    size_t size;
    uint32_t code = utf8_get(text.data + at, text.size - at, &size);
    if (size == 0)
        return (struct glyph){1, 4, false};
    if (!is_shown(code) || (ascii && code >= 0x80))
        return (struct glyph){size, 4 * size, false};
    return (struct glyph){size, columns_of(code), true};
}

static void write_glyph(FILE *out, const unsigned char *s, struct glyph glyph)
{
    if (glyph.plain)
        fwrite(s, 1, glyph.size, out);
    else
        for (size_t i = 0; i < glyph.size; i++)
            fprintf(out, "\\x%02x", s[i]);
}

static size_t all_columns(struct slice text, bool ascii)
{
    size_t columns = 0;
    for (size_t at = 0; at < text.size;) {
        struct glyph glyph = glyph_at(text, at, ascii);
        columns += glyph.columns;
        at += glyph.size;
    }
    return columns;
}

char *words_fit(struct slice text, size_t columns, bool ascii)
{
    size_t plain = 0;
    while (plain < text.size && text.data[plain] >= ' ' &&
           text.data[plain] < 0x7f)
        plain++;
    if (plain > 0 && plain == text.size && plain <= columns)
        return memcpy(xcalloc(plain + 1, 1), text.data, plain);
    const char *gap = ascii ? ".." : "…";
    size_t gap_columns = ascii ? 2 : 1;
    size_t all = all_columns(text, ascii);
    bool whole = all <= columns;
    size_t head = whole ? all : (columns - gap_columns) / 3;
    size_t tail = whole ? 0 : columns - gap_columns - head;
    char *fit;
    size_t size;
    FILE *out = open_memstream(&fit, &size);
    bool cut = false;
    size_t column = 0;
    for (size_t at = 0; at < text.size;) {
        struct glyph glyph = glyph_at(text, at, ascii);
        if (column + glyph.columns <= head || column >= all - tail)
            write_glyph(out, text.data + at, glyph);
        else if (!cut) {
            fputs(gap, out);
            cut = true;
        }
        column += glyph.columns;
        at += glyph.size;
    }
    fclose(out);
    return fit;
}

size_t words_columns(const char *text)
{
    return all_columns(slice_text(text), false);
}

void words_xml(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        size_t plain = strcspn(text, "&<>\"");
        fwrite(text, 1, plain, out);
        text += plain;
        switch (*text) {
        case '&':
            fputs("&amp;", out);
            break;
        case '<':
            fputs("&lt;", out);
            break;
        case '>':
            fputs("&gt;", out);
            break;
        case '"':
            fputs("&quot;", out);
            break;
        default:
            return; // the end of the string
        }
    }
}

void words_put(FILE *out, struct slice text, size_t columns)
{
    char *fit = words_fit(text, columns, false);
    words_xml(out, fit);
    free(fit);
}

void words_wrap(FILE *out, const char *text, size_t width)
{
    size_t size = strlen(text);
    size_t room = width;
    while (size > room) {
        size_t cut = room;
        while (cut > room / 2 && text[cut] != ' ')
            cut--;
        size_t next = cut;
        if (text[cut] != ' ')
            next = cut = room;
        fprintf(out, "%.*s\n   ", (int)cut, text);
        text += text[next] == ' ' ? next + 1 : next;
        size = strlen(text);
        room = width - 3;
    }
    fprintf(out, "%s\n", text);
}

void words_begin_page(FILE *out, struct slice title, struct slice style)
{
    static const char colors[] =
        ":root{color-scheme:light dark;--ink:#1c1c1a;--dim:#6b6b66;"
        "--line:#d9d9d2;--paper:#fdfdfb;--soft:#f4f4ef;--red:#a3271b}\n"
        "@media(prefers-color-scheme:dark){:root{--ink:#e4e4dc;--dim:#9a9a92;"
        "--line:#3b3b38;--paper:#191918;--soft:#232321;--red:#f0907f}}\n"
        "@media print{:root{--ink:#000;--dim:#555;--line:#ccc;--paper:#fff;"
        "--soft:#fff;--red:#000}}\n";
    fprintf(out,
            "<!DOCTYPE html>\n<html xmlns=\"http://www.w3.org/1999/xhtml\" "
            "lang=\"en\"><head><meta charset=\"utf-8\"/>\n"
            "<meta name=\"viewport\" content=\"width=device-width\"/>\n"
            "<title>");
    words_put(out, title, TITLE_COLUMNS);
    fprintf(out, "</title>\n<style>\n%s", colors);
    fwrite(style.data, 1, style.size, out);
    fprintf(out, "</style></head>\n<body>\n");
}
