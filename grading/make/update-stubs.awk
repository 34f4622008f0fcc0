# update-stubs.awk - adds new starter code to a student's file: awk -f ... STARTER FILE
#
#   - A stub whose function is provided in STARTER is replaced, if the student has not
#     touched that function. New stubs that the provided function calls come with it.
#   - The file gets the course's headers that only STARTER includes at its top.
#
# Prints the new FILE, or nothing if it stays as it is. Appends a line for each change, and
# for each stub that is left to the student, to the file that the variable NOTES names.
# SHOWN is the path of STARTER for those lines.

function note(what, text) {
    printf "  %-8s %s: %s\n", what, FILENAME, text >>ENVIRON["NOTES"]
}

function is_stub(text) {
    return text ~ /not_(implemented|yet)\("/
}

# Returns the name of the function whose definition begins in this line, or "".
function defined_in(text) {
    gsub(/\[\[[^][]*\]\] */, "", text)
    gsub(/(typeof|typeof_unqual|_BitInt)\([^()]*\)/, "int", text)
    if (text !~ /^[A-Za-z_]/ || text ~ /;/ || !match(text, /[A-Za-z_0-9]+\(/))
        return ""
    return substr(text, RSTART, RLENGTH - 1)
}

# Side 1 is the starter code, and side 2 the student's file. For each function, it notes
# the lines of its comment, its head, and its two braces.
FNR == 1 { side++; name = ""; comment = 0 }
{
    crlf = sub(/\r$/, "") ? "\r" : ""
    line[side, FNR] = $0
    count[side] = FNR
    text[side] = text[side] $0 "\n"
}
/^#include "/ { included[side, $2] = 1 }
/^#include "/ && !(side in has_function) { last_include[side] = FNR }
name == "" && defined_in($0) != "" {
    name = defined_in($0)
    has_function[side] = 1
    head[side, name] = FNR
    top[side, name] = comment ? comment : FNR
}
name != "" && !((side, name) in opening) && /;$/ { name = "" } # only a declaration
name != "" && !((side, name) in opening) && /\{$/ { opening[side, name] = FNR }
name != "" && is_stub($0) { has_stub[side, name] = 1 }
name != "" && /^\}/ {
    closing[side, name] = FNR
    if (side == 1) functions[++function_count] = name
    name = ""
}
{ comment = /^\/\// ? (comment ? comment : FNR) : 0 }

function lines_of(which, first, last,    all) {
    for (; first <= last; first++) all = all line[which, first] crlf "\n"
    return all
}

function head_of(which, f) {
    return lines_of(which, head[which, f], opening[which, f])
}

function is_untouched(f,    i) {
    if (!((2, f) in closing) || head_of(1, f) != head_of(2, f)) return 0
    for (i = opening[2, f] + 1; i < closing[2, f]; i++)
        if (line[2, i] !~ /^ *(\/\/ Your code here.*)?$/ && !is_stub(line[2, i])) return 0
    return 1
}

function fill_in(f,    body, i, callee) {
    body = lines_of(1, opening[1, f] + 1, closing[1, f] - 1)
    for (i = opening[2, f] + 1; i < closing[2, f]; i++) is_dropped[i] = 1
    before[closing[2, f]] = body
    note("filled", f " is provided code now")
    for (i = 1; i <= function_count; i++) {
        callee = functions[i]
        if (!has_stub[1, callee] || !index(body, callee "(") || index(text[2], callee "("))
            continue
        before[top[2, f]] = before[top[2, f]] \
            lines_of(1, top[1, callee], closing[1, callee]) crlf "\n"
        text[2] = text[2] callee "("
        note("added", "the stub " callee ", which you write")
    }
}

function add_includes(    i, word) {
    for (i = 1; i <= last_include[1]; i++) {
        split(line[1, i], word, " ")
        if (line[1, i] !~ /^#include "/ || (2, word[2]) in included) continue
        before[last_include[2] + 1] = before[last_include[2] + 1] lines_of(1, i, i)
        note("added", line[1, i])
    }
}

END {
    add_includes()
    for (i = 1; i <= function_count; i++) {
        f = functions[i]
        if (has_stub[1, f] || !match(text[2], "not_(implemented|yet)\\(\"[^ \"]* " f "\""))
            continue
        if (is_untouched(f))
            fill_in(f)
        else
            note("to do", f " is provided code now: copy it from " ENVIRON["SHOWN"])
    }
    for (i in before) has_changed = 1
    for (i = 1; has_changed && i <= count[2]; i++)
        printf "%s%s", before[i], is_dropped[i] ? "" : lines_of(2, i, i)
}
