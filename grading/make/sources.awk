# sources.awk - the rule for the files that students add. `sources` calls it,
# and describes what it reads and prints. An added file is built and graded if
#
#   F1  it is in the directory that MANIFEST calls `new`, or below it, and not
#       in tests/, in a tool's directory or in a copy of a lab;
#   F2  it is a .c, .h, .inc, .def or .proto file of at most 1 MiB, with a path
#       that make can handle;
#   F3  it defines neither main() nor what another file of the lab defines.
#
# F3 finds copies under any name: views_backup.c may be a copy of views.c, or code
# that forwards to the backup. It only leaves out files that could not be linked. In
# case of doubt, the file is kept and the linker decides.
BEGIN {
    FS = OFS = "\t"
    BYTES_MAX = 1048576
    DEPTH_MAX = 4   # directories below a lab's
    PATH_MAX = 200
    LINE_MAX = 2000 # parsing stops at a line or declaration this long
    CODE = "\\.(c|h|inc|def|proto)$"
    NAME = "[A-Za-z_][A-Za-z0-9_]*"
    SEPARATOR = "(^|[^A-Za-z0-9_])[0-9][0-9A-Za-z.]*'[0-9A-Za-z]" # as in 1'000
    read_manifest()
    read_adopted()
}

{
    paths[++count] = $2
    type[$2] = $3
    size[$2] = $4
    if ($2 ~ /\/MANIFEST$/) unpacked[directory_of($2)]
}

END {
    for (i = 1; i <= count; i++) sort_by_name(paths[i])
    find_copies()
    if (!built) find_included()
    for (i = 1; i <= count; i++) show(paths[i])
}

function read_manifest(    line, word) {
    while ((getline line <"MANIFEST") > 0) {
        split(line, word, " ")
        if (word[1] == "lab") handout = 1
        if (word[1] == "new") home = word[2] "/"
        if (word[1] == "owned" || word[1] == "locked") {
            given[word[3]]
            given_directories[directory_of(word[3])]
            tops[top_of(word[3])]
        }
    }
}

function read_adopted(    line, word) {
    while ((getline line <"ADOPTED") > 0)
        if (split(line, word, " ") == 3 && word[1] == "file") adopted[word[3]]
}

function top_of(path) { sub(/\/.*/, "", path); return path }
function name_of(path) { sub(/.*\//, "", path); return path }
function directory_of(path) { sub(/\/?[^\/]*$/, "", path); return path }
function set(path, what, reason) { kind[path] = what; why[path] = reason }
function is_built(path) { return kind[path] ~ /^(given|new|local|test)$/ }
function is_program_code(path) { return is_built(path) && kind[path] != "test" }

function show(path,    top) {
    top = top_of(path)
    if (built) {
        if (is_built(path) && path ~ (CODE "|/lab\\.(mk|json)$|\\.a$")) print path
    } else if (kind[path] == "other" && top != path && !(top in tops)) {
        if (!shown[top]++) print kind[path], top "/", why[path]
    } else if (kind[path] != "given") {
        print kind[path], path (type[path] == "d" ? "/" : ""), why[path]
    }
}

# --- F1, F2 ---

function is_plain(path) {
    return ("/" path) ~ /^(\/[A-Za-z0-9_][A-Za-z0-9_.+-]*)+$/
}

function is_in_copy(path) {
    if (path ~ /\/lab[0-9]+-[^\/]*\//) return 1
    while ((path = directory_of(path)) != "")
        if (path in unpacked) return 1
    return 0
}

# Returns why a file added to a lab cannot be built, or "" if it can.
function obstacle(path,    part) {
    if (type[path] != "f") return "it is neither a file nor a link to one"
    if (path ~ /[._](BACKUP|BASE|LOCAL|REMOTE)[._][0-9]+\./)
        return "it is a leftover from git mergetool"
    if (path ~ /\.pb-c\.[ch]$/) return "make generates this file, in build/"
    if (!is_plain(path))
        return "its name may contain only letters, digits and _.+-"
    if (size[path] > BYTES_MAX) return "it is larger than 1 MiB"
    if (split(path, part, "/") > DEPTH_MAX + 2)
        return "it is more than " DEPTH_MAX " directories deep in the lab"
    if (length(path) > PATH_MAX)
        return "its path has more than " PATH_MAX " characters"
    if (path ~ /\/tests\//) return obstacle_of_test(path)
    if (name_of(path) == "main.c") return "the lab already has a main.c"
    return ""
}

function obstacle_of_test(path,    i) {
    if (!(directory_of(path) in given_directories) || directory_of(path) !~ /\/tests$/)
        return "put tests in the same directory as the given tests"
    # Every file waits for all generated headers, so a mistake here would stop all tests.
    if (path ~ /\.proto$/) return "move it into " home
    if (path !~ /\.c$/ || path ~ /_test\.c$/) return ""
    read_names(path)
    for (i = 1; i <= name_count; i++)
        if (names[i] == "main") return "the name of a test program must end in _test.c"
    return ""
}

function sort_by_name(path,    top) {
    top = top_of(path)
    if (!handout)
        set(path, is_plain(path) && type[path] == "f" ? "given" : "other")
    else if (path in given || path in tops || path ~ /^(MANIFEST|ADOPTED|build|\.git)$/)
        set(path, "given")
    else if (!(top in tops))
        set(path, "other", "it is not in " home)
    else if (path in adopted && top != top_of(home))
        set(path, "other", "it is adopted, and grading uses the staff's code")
    else if (type[path] == "d" || path ~ /\/\./)
        set(path, "other", "it is hidden, or in a tool's directory")
    else if (is_in_copy(path))
        set(path, "other", "it is in a copy of a lab")
    else if (path !~ CODE)
        set(path, path ~ /\.(C|H|cc|cpp|[sS]|mk|[ch]\.txt)$/ ? "unbuilt" : \
            "other", "it is not a .c, .h, .inc, .def or .proto file")
    else if (top ~ /^lab/ && obstacle(path))
        set(path, "unbuilt", obstacle(path))
    else if (path ~ /\/tests\//)
        set(path, top ~ /^lab/ ? "test" : "local", "grading uses only the given tests")
    else if (top != top_of(home))
        set(path, "local", "it is not in " home)
    else if (index(path, home) != 1)
        set(path, "unbuilt", "move it into " home)
    else
        set(path, "new")
}

# Finds files that a solution #includes or #embeds but that would not be graded.
function find_included(    i, path, line, part) {
    for (i = 1; i <= count; i++) {
        path = paths[i]
        if (!is_program_code(path) || index(path, home) != 1 || path !~ CODE) continue
        while ((getline line <path) > 0) {
            if (line !~ /^[ \t]*#[ \t]*(include|embed)/ || length(line) > LINE_MAX)
                continue
            split(line, part, /["<>]/)
            note_included(part[2], path)
            note_included(directory_of(path) "/" part[2], path)
        }
        close(path)
    }
    for (path in why_included) set(path, "local", why_included[path])
}

function note_included(path, by) {
    path = "/" path
    while (sub(/\/(\.|[^\/]+\/\.\.)\//, "/", path)) continue
    path = substr(path, 2)
    if (path in kind && !is_program_code(path))
        why_included[path] = by " includes it, but " why[path]
}

# --- F3 ---

function is_linked(path) {
    return is_built(path) && path ~ /^lab.*\.(c|proto)$/ && path !~ /\/tests\//
}

# If two files define the same name, the one with the lower rank is kept.
function rank_of(path) {
    if (kind[path] == "given") return 0
    return length(path) + PATH_MAX * \
        (tolower(path) ~ /[^a-z](old|bak|backup|copy|orig)[^a-z]/)
}

function find_copies(    i, path, added, ranked, rank, n, each) {
    for (i = 1; i <= count; i++) {
        path = paths[i]
        if (!is_linked(path)) continue
        rank = rank_of(path)
        ranked[rank] = ranked[rank] " " path
        if (rank > 0) added[top_of(path)]
    }
    for (rank = 0; rank <= 2 * PATH_MAX; rank++) {
        n = split(ranked[rank], each, " ")
        for (i = 1; i <= n; i++)
            if (top_of(each[i]) in added) claim_names(each[i])
    }
}

function claim_names(path,    lab, i) {
    lab = top_of(path)
    read_names(path)
    for (i = 1; i <= name_count && kind[path] != "given"; i++) {
        if (names[i] == "main")
            return set(path, "unbuilt", "it has a main() of its own; a test belongs in tests/")
        if ((lab, names[i]) in owner)
            return set(path, "unbuilt", "it defines " names[i] ", as " \
                owner[lab, names[i]] " does")
    }
    for (i = 1; i <= name_count; i++) owner[lab, names[i]] = path
}

# Sets names[1..name_count] to the external names that a file defines, skipping any
# that an #if or a macro could change. `head` is the declaration being read.
function read_names(path,    line, more, conditions, open) {
    name_count = in_comment = braces = 0
    head = package = ""
    split("", private)
    while ((getline line <path) > 0) {
        while (length(line) < LINE_MAX && sub(/\\\r?$/, "", line) &&
            (getline more <path) > 0) line = line more
        if (length(line) >= LINE_MAX || length(head) >= LINE_MAX) break
        line = code_of(line)
        if (line ~ /^ *# *(el|endif)/ && open) break # braces depend on #if
        if (line ~ /^ *# *if/) conditions++
        else if (line ~ /^ *# *endif/) conditions--
        else if (sub(/^ *# *define +/, "", line) && match(line, NAME))
            private[substr(line, RSTART, RLENGTH)]
        else if (line ~ /^ *(#|END_TEST *$)/) continue
        else if (conditions) open += gsub(/[{]/, "", line) - gsub(/[}]/, "", line)
        else read_code(line, path ~ /\.proto$/)
    }
    close(path)
}

# A line without its comments and literals.
function code_of(line,    code, found) {
    gsub(/[\t\r]/, " ", line)
    while (match(line, SEPARATOR)) # drop the quote, which opens no literal
        line = substr(line, 1, RSTART + RLENGTH - 3) substr(line, RSTART + RLENGTH - 1)
    while (in_comment ? match(line, /\*\//) : \
        match(line, /\/\*|\/\/.*|"([^"\\]|\\.)*"|'([^'\\]|\\.)*'/)) {
        if (!in_comment) code = code substr(line, 1, RSTART - 1) " "
        found = substr(line, RSTART, RLENGTH)
        in_comment = found == "/*"
        line = substr(line, RSTART + RLENGTH)
    }
    return in_comment ? code : code line
}

function read_code(line, is_proto,    mark) {
    while (match(line, /[{};=]/)) {
        mark = substr(line, RSTART, 1)
        if (braces == 0) head = head " " substr(line, 1, RSTART - 1)
        line = substr(line, RSTART + 1)
        if (braces == 0 && is_proto) read_proto(head)
        else if (braces == 0) read_c(head, mark)
        braces += (mark == "{") - (mark == "}")
        # A declaration continues after the members of a struct.
        if (is_proto || head ~ /(\)|\]\]) *$/ || braces == 0 && mark != "}") head = ""
    }
    if (braces == 0 && line ~ /[^ ]/) head = head " " line
}

function read_proto(text,    word) {
    split(text, word, " ")
    if (word[1] == "package") package = word[2]
    if (word[1] ~ /^(message|enum|service)$/)
        names[++name_count] = package "." word[2]
}

# `text` is the code before `mark`, which is {, = or ;
function read_c(text, mark,    defines, word, n, i) {
    if (text ~ /__attribute|::/) text = "static " text # it may be weak
    gsub(/\[\[[^][]*\]\]/, " ", text)
    gsub(/(typeof|typeof_unqual|alignas|_BitInt) *\([^()]*\)/, " int ", text)
    defines = text ~ /\(/ ? mark == "{" && text ~ /\) *$/ : mark == "="
    if (text ~ /^[^(]*\( *\*/) return # the name is in parentheses
    sub(/[[(].*/, "", text)
    gsub(/\*/, " ", text)
    n = split(text, word, " ")
    for (i = 1; i <= n; i++) # an uppercase word may be a macro for static
        if (word[i] ~ /^(static|inline|constexpr|[A-Z0-9_]+)$/ ||
            word[i] in private && word[i - 1] != "struct" ||
            word[i] !~ ("^" NAME "$")) private[word[n]]
    if (defines && n > 1 && !(word[n] in private)) names[++name_count] = word[n]
}
