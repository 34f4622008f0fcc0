# linked.awk - turns the linker's trace, PROGRAM.parts, into rules for make: the
# program depends on the objects below the directory `out` that the linker took.
index($0, out "/") == 1 && /\.o$/ {
    path = substr($0, length(out) + 1)
    sub(/^\/lib\/(tests\/\.\.\/)*\.\./, "", path) # a member of a thin archive
    objects = objects " " out path
}
END {
    program = FILENAME
    sub(/\.parts$/, "", program)
    print program ":" objects
    print objects ":" # so that an object may go away with its source
}
