// formats.c - reports what the functions of <stdio.h> read and write for a lab:
// see wrappers.h.
#include <printf.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/postmortem.h"
#include "common/runtime/race_notes.h"
#include "common/runtime/sim/race/wrappers.h"

// NOLINTBEGIN(bugprone-reserved-identifier)
// glibc's header gives this function another name for the linker.
#if __GLIBC_PREREQ(2, 38)
#define __wrap_sscanf __wrap___isoc23_sscanf
#else
#define __wrap_sscanf __wrap___isoc99_sscanf
#endif

enum { ARGUMENTS_MAX = 32 }; // of a format, beyond which none is checked

// Whether the format has a conversion such as %.8s or %-*.*s.
static bool has_string_precision(const char *format)
{
    for (const char *dot = format; (dot = strchr(dot, '.')) != NULL; dot++)
        if (dot[1 + strspn(dot + 1, "0123456789*$")] == 's')
            return true;
    return false;
}

// A precision may end a string early, so then only its first byte counts. With
// a precision such as %.*s, not even that byte need be read.
void race_note_format(const char *format, va_list arguments)
{
    int types[ARGUMENTS_MAX];
    if (race_checked() == NULL)
        return;
    size_t count = parse_printf_format(format, ARGUMENTS_MAX, types);
    bool has_precision = has_string_precision(format);
    va_list rest;
    va_copy(rest, arguments);
    bool follows_zero = false;
    for (size_t i = 0; count <= ARGUMENTS_MAX && i < count; i++) {
        int type = types[i] & ~PA_FLAG_MASK;
        if (type == PA_STRING) {
            const char *text = va_arg(rest, const char *);
            if (!has_precision)
                race_note_string(text);
            else if (!follows_zero)
                READS(text, 1);
        } else if (type == PA_DOUBLE && types[i] != PA_DOUBLE) {
            break; // a long double
        } else if (type == PA_DOUBLE) {
            va_arg(rest, double);
        } else { // each of the others takes the room of a long
            follows_zero = (int)va_arg(rest, long) == 0;
        }
    }
    va_end(rest);
}

// --- Printing into memory ---------------------------------------------------

int __wrap_vsnprintf(char *to, size_t room, const char *format,
                     va_list arguments)
{
    race_note_format(format, arguments);
    int size = vsnprintf(to, room, format, arguments);
    if (size >= 0)
        WRITES(to, (size_t)size < room ? (size_t)size + 1 : room);
    return size;
}

int __wrap_snprintf(char *to, size_t room, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vsnprintf(to, room, format, arguments);
    va_end(arguments);
    return size;
}

int __wrap_vsprintf(char *to, const char *format, va_list arguments)
{
    race_note_format(format, arguments);
    int size = vsprintf(to, format, arguments);
    if (size >= 0)
        WRITES(to, (size_t)size + 1);
    return size;
}

int __wrap_sprintf(char *to, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vsprintf(to, format, arguments);
    va_end(arguments);
    return size;
}

int __wrap_vasprintf(char **out, const char *format, va_list arguments)
{
    race_note_format(format, arguments);
    int size = vasprintf(out, format, arguments);
    if (size >= 0) {
        WRITES(*out, (size_t)size + 1);
        WRITES(out, sizeof *out);
    }
    return size;
}

int __wrap_asprintf(char **out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vasprintf(out, format, arguments);
    va_end(arguments);
    return size;
}

char *__wrap_xasprintf(const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vasprintf(&text, format, arguments);
    va_end(arguments);
    if (size < 0)
        postmortem_abort("xasprintf(): out of memory");
    return text;
}

// --- Streams ----------------------------------------------------------------

int __wrap_vfprintf(FILE *out, const char *format, va_list arguments)
{
    race_note_format(format, arguments);
    return vfprintf(out, format, arguments);
}

int __wrap_fprintf(FILE *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vfprintf(out, format, arguments);
    va_end(arguments);
    return size;
}

int __wrap_vprintf(const char *format, va_list arguments)
{
    return __wrap_vfprintf(stdout, format, arguments);
}

int __wrap_printf(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = __wrap_vprintf(format, arguments);
    va_end(arguments);
    return size;
}

// gcc also calls the next three for simple uses of printf and fprintf.
int __wrap_puts(const char *text)
{
    race_note_string(text);
    return puts(text);
}

int __wrap_fputs(const char *text, FILE *out)
{
    race_note_string(text);
    return fputs(text, out);
}

size_t __wrap_fwrite(const void *data, size_t size, size_t count, FILE *out)
{
    READS(data, size * count);
    return fwrite(data, size, count, out);
}

size_t __wrap_fread(void *data, size_t size, size_t count, FILE *in)
{
    size_t got = fread(data, size, count, in);
    WRITES(data, size * got);
    return got;
}

char *__wrap_fgets(char *line, int room, FILE *in)
{
    char *result = fgets(line, room, in);
    if (result != NULL)
        WRITES_STRING(line);
    return result;
}

// --- Scanning ---------------------------------------------------------------

// glibc measures the whole text first. The stores of the results do not count.
int __wrap_sscanf(const char *text, const char *format, ...)
{
    race_note_string(text);
    va_list arguments;
    va_start(arguments, format);
    int count = vsscanf(text, format, arguments);
    va_end(arguments);
    return count;
}
// NOLINTEND(bugprone-reserved-identifier)
