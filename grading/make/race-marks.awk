# race-marks.awk - marks where a call may take or return a struct by value.
#
# It reads preprocessed C, and prints it with the macros of common/runtime/sim/race/marks.h,
# on the same lines:
#
#     r->time = next(r->time, 1);
#     RACE_TARGET(r->time) = next(RACE_ARGUMENT(r->time), 1), RACE_ASSIGNED(r->time);
#
# It knows no types. The macros leave alone whatever is not a struct or a union.
#
# Token i has the text token[i]. space[i] is what stands before it: blanks, directives,
# attributes, and whole system headers. The marks are in before[i] and after[i]. An
# opening bracket and its closing one are each other's partner[].

BEGIN {
    split("if while for switch return sizeof case default else do goto void", words)
    for (i in words) keyword[words[i]]
    literal = "\"([^\"\\\\]|\\\\.)*\"|'([^'\\\\]|\\\\.)*'"
    number = "[0-9]('?[A-Za-z0-9_.])*"
    long_token = "^([A-Za-z0-9_$]+|->|[=!<>]=|" number "|" literal ")"
    takes_type = "^(typeof|typeof_unqual|alignof|alignas|static_assert|_BitInt|_Atomic|__typeof_*)$"
}

# --- Tokens ---

function add_token(text) {
    token[++count] = text
    space[count] = pending
    pending = ""
    if (text ~ /^[([{]$/) {
        unclosed[++depth] = count
    } else if (text ~ /^[])}]$/) {
        partner[count] = unclosed[depth]
        partner[unclosed[depth--]] = count
        simplify(partner[count])
    }
}

# Removes the tokens from `first` on, and returns their text.
function take_back(first,  text) {
    for (; count >= first; count--) {
        text = space[count] token[count] text
        delete token[count]
    }
    return text
}

# The bracket at `open` has just been closed. An attribute becomes space, and typeof(...)
# and the like become one name, so that the rules below take neither for a call.
function simplify(open) {
    if (token[open] == "[" && token[open + 1] == "[")
        pending = take_back(open)
    else if (token[open] == "(" && token[open - 1] ~ /^__attribute(__)?$/)
        pending = take_back(open - 1)
    else if (token[open] == "(" && token[open - 1] ~ takes_type)
        token[open - 1] = token[open - 1] take_back(open)
}

# A line marker names the file of the next lines. The course's headers have relative paths.
NR == 1 { source = $3 }
/^# [0-9]+ "/ { is_system = $3 ~ /^"[\/<]/ && $3 != source }

is_system || is_continued || /^[ \t]*#/ {
    pending = pending $0 "\n"
    is_continued = /\\$/ # as the data of an #embed is
    next
}

{
    for (rest = $0; rest != ""; rest = substr(rest, size + 1)) {
        is_blank = match(rest, /^[ \t]+/)
        size = is_blank || match(rest, long_token) ? RLENGTH : 1
        if (is_blank)
            pending = pending substr(rest, 1, size)
        else
            add_token(substr(rest, 1, size))
    }
    pending = pending "\n"
}

# --- Expressions ---

function is_name(i) {
    return token[i] ~ /^[A-Za-z_$]/ && !(token[i] in keyword)
}

function has_token(first, last, text,  i) {
    for (i = first; i <= last; i++)
        if (token[i] == text) return 1
    return 0
}

# Returns the last token of the members, subscripts and calls that follow token i. A call
# counts only if `->` follows, since its own result is not in memory.
function suffixes_end(i) {
    for (;;) {
        if (token[i + 1] == "." || token[i + 1] == "->")
            i += 2
        else if (token[i + 1] == "[")
            i = partner[i + 1]
        else if (token[i + 1] == "(" && token[partner[i + 1] + 1] == "->")
            i = partner[i + 1]
        else
            return i
    }
}

# Returns the last token of the lvalue that begins at `first`, or 0 if none does. Examples
# are x, s->log[n].time, *(struct job *)arg and ((struct job *)arg)->time.
function lvalue_end(first,  i) {
    for (i = first; token[i] == "*"; i++)
        continue
    if (i > first && token[i] == "(" && (is_name(partner[i] + 1) || token[partner[i] + 1] == "("))
        i = partner[i] + 1 # after a cast
    if (is_name(i))
        return suffixes_end(i)
    if (token[i] != "(")
        return 0
    if (i > first || token[partner[i] + 1] == "->" || lvalue_end(i + 1) == partner[i] - 1)
        return suffixes_end(partner[i])
    return 0
}

# Returns the next token, and skips what is in brackets.
function skip(i) {
    return token[i] ~ /^[([{]$/ ? partner[i] + 1 : i + 1
}

# Returns the comma, semicolon or closing bracket that ends the expression at token i.
function expression_end(i) {
    while (i <= count && token[i] !~ /^[]),;}]$/)
        i = skip(i)
    return i
}

# A macro repeats its argument, so that must not declare anything.
function mark(first, last, macro) {
    if (has_token(first, last, "{")) return 0
    before[first] = before[first] " " macro "("
    after[last] = ")" after[last]
    return 1
}

# --- Arguments ---

# Whether the parenthesis at `open` has the arguments of a function.
function is_call(open,  callee) {
    callee = open - 1
    if (token[open] != "(" || token[partner[open] + 1] ~ /^[([]$/) # as in int (*f)(int)
        return 0
    if (token[callee] == "]")
        return 1
    # Names such as _Generic are the compiler's. After another name, this is a prototype.
    return is_name(callee) && token[callee] !~ /^_[_A-Z]/ &&
        !is_name(callee - 1) && token[callee - 1] != "void"
}

function mark_arguments(open,  first, end) {
    for (first = open + 1; first < partner[open]; first = end + 1) {
        end = expression_end(first)
        if (lvalue_end(first) == end - 1)
            mark(first, end - 1, "RACE_ARGUMENT")
    }
}

# --- Results ---

function begins_statement(i) {
    if (token[i - 1] == ")")
        return token[partner[i - 1] - 1] ~ /^(if|while|for)$/
    if (token[i - 1] == "}") # after a name, it ends a type
        return !is_name(partner[i - 1] - 1)
    return token[i - 1] ~ /^([;{}:]|else|do)$/
}

function text_of(first, last,  i, text) {
    for (i = first; i <= last; i++)
        text = text (space[i] != "" ? " " : "") token[i]
    gsub(/\n(#[^\n]*)?/, " ", text) # a copy must not change the line numbers
    return text
}

# Marks a statement `lvalue = ...(...);`. Returns its semicolon, or 0 for other code.
function mark_assignment(first,  last, end) {
    last = lvalue_end(first)
    if (last == 0 || token[last + 1] != "=") return 0
    end = expression_end(last + 2)
    if (token[end] != ";" || !has_token(last + 2, end, "(")) return 0
    if (token[end + 1] == "}" && token[end + 2] == ")") return 0 # ({ ... }) needs its value
    if (!mark(first, last, "RACE_TARGET")) return 0
    before[end] = ", RACE_ASSIGNED(" text_of(first, last) ")"
    return end
}

# --- Functions ---

# An assignment within another one stays unmarked, since they would share RACE_LOCALS.
# Neither is the head of a `for` loop a place for statements.
function mark_body(open,  i, head_until, marked_until, end) {
    for (i = open + 1; i < partner[open]; i++) {
        if (token[i] == "for")
            head_until = partner[i + 1]
        if (is_call(i))
            mark_arguments(i)
        if (i <= marked_until || i <= head_until)
            continue
        if (begins_statement(i) && (end = mark_assignment(i)))
            marked_until = end
    }
    if (marked_until)
        after[open] = " RACE_LOCALS "
}

END {
    if (depth != 0) exit 1 # the loops below need each bracket's partner
    for (i = 1; i <= count; i = skip(i))
        if (token[i] == "{" && token[i - 1] == ")")
            mark_body(i)
    for (i = 1; i <= count; i++)
        printf "%s%s%s%s", space[i], before[i], token[i], after[i]
    printf "%s", pending
}
