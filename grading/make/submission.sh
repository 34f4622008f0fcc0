#!/bin/sh
# submission.sh - packs what a student hands in: make submission.
#
# Writes submission-labN.tar.gz with MANIFEST, the files that MANIFEST assigns to
# the student, those that `sources` calls new, and NOTES.md. Reports whether each was
# changed, and lists the files left out. Then builds the archive as the grader will, on
# top of the original handout. Exit status: 0, the archive builds; 1, it is packed, but
# the grader would not build it, or would build another program than the student has
# tested; 2, this is not a handout, the lab has nothing to write, or this machine cannot
# write or check the archive.
#
# The build stays in BUILD/debug-submission, so that the next run compiles only what was
# edited. It is reused only after a run that came to a verdict, and only with the same
# handout, search paths and names of files, whose effects make cannot see.
set -eu
kept=${BUILD:-build}/debug-submission

keep_build() {
    [ ! -f "$scratch/basis" ] || cp "$scratch/basis" "$kept" || true
}

# Copies those files of $unpacked into TREE that differ there. They get today's date.
update_tree() { # TREE
    (cd "$unpacked" && find . -type f -exec sha256sum {} +) |
        (cd "$1" && LC_ALL=C sha256sum -c --quiet 2>/dev/null) | sed -n 's/: FAILED.*$//p' |
        tar -cf - -C "$unpacked" -T - | tar -xmf - -C "$1" 2>/dev/null
}

refuse() {
    printf '%s\n' "$1" >&2
    exit 2
}

fail() { # WHY
    keep_build
    printf '%s\n' "$shown would get NO POINTS: $1." >&2
    exit 1
}

untested() { # WHY
    keep_build
    printf '%s\n' "$shown is NOT THE PROGRAM THAT YOU HAVE TESTED: $1. \
\`make points\` shows what it would earn." >&2
    exit 1
}

unchecked() { # WHY
    refuse "$shown is packed but not checked: $1."
}

say() { # WHAT PATH
    printf '  %-10s %s\n' "$1" "$2"
}

entry() { # NAME
    sed -n "s/^$1 //p" MANIFEST
}

[ -f MANIFEST ] || refuse "This directory is not a handout (it has no \
MANIFEST), so there is nothing to hand in."
lab=$(entry lab)
written=$(entry submit)
[ -n "$written" ] || refuse "Lab $lab has no code for you to write, so \
there is nothing to hand in."
archive=submission-lab$lab.tar.gz
shown=${COURSE_TOP:-}$archive

scratch=$(mktemp -d)
trap 'rm -rf "$scratch" ".$archive.$$"' EXIT
trap 'exit 1' HUP INT TERM
echo MANIFEST >"$scratch/list"
awk '$1 == "owned" || $1 == "locked" { print $2 "  " $3 }' MANIFEST \
    >"$scratch/sums"
# The files that differ from the handout, one path per line.
LC_ALL=C sha256sum -c --quiet "$scratch/sums" 2>/dev/null |
    sed -n 's/: FAILED.*$//p' >"$scratch/changed"

has_work=false
for path in $written; do # these paths contain no spaces
    if [ ! -f "$path" ]; then
        say missing "$path: grading will use the handout's version"
        continue
    elif grep -qxF "$path" "$scratch/changed"; then
        say written "$path"
        has_work=true
    else
        say untouched "$path: you have not changed it"
    fi
    echo "$path" >>"$scratch/list"
done

# The notes may also be beside the code. They are not in `list`, which has what is
# built. An instructor's template counts only if it was filled in.
home=$(entry new)
notes=
for path in NOTES.md "${home%%/*}/NOTES.md" "$home/NOTES.md"; do
    if [ -z "$notes" ] && [ -f "$path" ] &&
        ! grep -qxF "$(sha256sum "$path")" "$scratch/sums"; then
        notes=$path
    fi
done
if [ -n "$notes" ]; then
    head -c $((1 << 20)) "$notes" >"$scratch/NOTES.md" ||
        refuse "$notes cannot be read, or there is no room in ${scratch%/*}."
    if [ "$(wc -c <"$notes")" -gt $((1 << 20)) ]; then
        say notes "$notes: only its first MiB is handed in"
    else
        say notes "$notes"
    fi
fi

grading/make/sources list >"$scratch/sorted"
while IFS=$(printf '\t') read -r kind path why; do
    if [ "$kind" = new ]; then
        say new "$path"
        echo "$path" >>"$scratch/list"
    elif [ "$path" != "$archive" ] && [ "$path" != "$notes" ]; then
        case /$path in
        */[Nn][Oo][Tt][Ee][Ss].*) why="only one file of notes, NOTES.md, is handed in" ;;
        esac
        say "left out" "$path: $why"
    fi
done <"$scratch/sorted"

# Symbolic links are packed as the files that they point to.
tar -chzf ".$archive.$$" --owner=0 --group=0 --hard-dereference \
    --transform "s,^,lab$lab/," -T "$scratch/list" ${notes:+-C "$scratch" NOTES.md} ||
    refuse "$archive cannot be written. An earlier one is unchanged."
mv ".$archive.$$" "$archive"
count=$(($(wc -l <"$scratch/list") - 1))
echo "$shown: $count files${notes:+, your notes} and MANIFEST"

# Checks the grader's size limits, and #includes that work only on this machine.
total=0
while read -r path; do
    bytes=$(wc -c <"$path")
    total=$((total + bytes))
    [ "$bytes" -le $((1 << 20)) ] || fail "$path is larger than 1 MiB"
    [ "$total" -le $((20 << 20)) ] || fail "its files total more than 20 MiB"
    if grep -HnE '^\s*#\s*include\s*["<]/' "$path" | grep -v '["<]/usr/'; then
        fail "$path includes a file by its path on this machine"
    fi
done <"$scratch/list"

unpacked=$scratch/lab$lab
full="there is no room in ${scratch%/*} (set TMPDIR to another directory)"
gzip -t <grading/make/originals.bin ||
    unchecked "copy grading/make/originals.bin from the handout"
tar -xzf grading/make/originals.bin -C "$scratch" 2>/dev/null || unchecked "$full"
tar -xmzf "$archive" -C "$scratch" || unchecked "$full"
# Clear the caller's settings. make has put the course's compiler into CC.
unset MAKEFLAGS MFLAGS MAKELEVEL BUILD VARIANT WERROR WITHOUT SIM T
unset CPPFLAGS CFLAGS LDFLAGS

tree=$kept/lab$lab
full="there is no room in ${kept%/*} or in ${scratch%/*}"
mkdir -p "$kept" || unchecked "$full"
exec 8>>"$kept.lock"
# Where flock does not work, its status is not 1.
flock -n 8 2>/dev/null || [ $? != 1 ] ||
    { echo 'waiting for another make submission in this directory' && flock 8; }
{
    cksum MANIFEST grading/make/originals.bin
    sort "$scratch/list"
    echo "${CPATH-}:${C_INCLUDE_PATH-}:${LIBRARY_PATH-}"
} >"$scratch/basis" 2>&1
cmp -s "$scratch/basis" "$kept/basis" || rm -rf "$kept"
rm -f "$kept/basis"
{ mkdir -p "$tree" && update_tree "$tree"; } || unchecked "$full"

expect_room() { # after a build that has failed
    ! grep -qe 'No space left on device' -e 'Disk quota exceeded' "$scratch/said" ||
        unchecked "$full"
}

if ! LC_ALL=C grading/make/quietly \
    'building it as the grader will, on top of the original handout' \
    make -s -C "$tree" graded "LAB=$lab" V=1 2>"$scratch/said"; then
    expect_room
    grading/make/deps.sh ensure student "$scratch/ready" ||
        unchecked "the tools to build it are missing"
    tail -n 40 "$scratch/said" >&2
    fail "it does not build. If \`make test\` works, your solution needs a \
file or a change that was left out"
fi

# The handout's version of a missing file displaces a renamed copy of it.
displaced=$(cd "$tree" && grading/make/sources say unbuilt)
if [ -n "$displaced" ]; then
    printf '%s\n' "$displaced" >&2
    untested "the grader would not build these files. Give them the names that they \
have in the handout"
fi

# The grader's tools may be as old as those of the system that made the handout.
gcc=$(entry gcc)
glibc=$(entry glibc)
if [ -z "$gcc" ] || [ -z "$glibc" ]; then
    unchecked "it builds, but MANIFEST is not the handout's"
fi
files=$(xargs <"$scratch/list")
beyond=$(LC_ALL=C make -s -C "$tree" beyond-c23 "FILES=$files" V=1) ||
    unchecked "it builds, but cannot be checked for C23"
if [ -n "$beyond" ]; then
    printf '%s\n' 'These lines use the standard after C23:' "$beyond" >&2
    [ "$($(grading/make/compiler) -dumpfullversion | cut -d . -f 1)" -le "$gcc" ] ||
        unchecked "your instructor's GCC $gcc is older than yours, and may reject these \
lines. Write them in C23"
fi
missing=$(cd "$tree" && xargs grading/make/newer-libc missing "$glibc" build/debug* \
    <"$scratch/list") || unchecked "it builds, but its calls cannot be listed"
if [ -n "$missing" ]; then
    printf '%s\n' "$missing" >&2
    fail "it does not build with glibc $glibc, which your instructor's system has. \
Use other functions, or write your own"
fi
# With -s, V=1 hides the lines of progress.
# shellcheck disable=SC2016 # for the inner shell
grading/make/quietly 'building it for the simulation' \
    sh -c 'make -s -C "$1" warnings "LAB=$2" V=1 >"$3"' sh "$tree" "$lab" \
    "$scratch/warnings" 2>/dev/null ||
    unchecked "it builds, but not for the simulation; \`make test SIM=1\` says why"

fingerprint() { # TREE
    LC_ALL=C make -s -C "$1" fingerprint V=1 2>"$scratch/said"
}

# An edit of a provided file matters if it changes the program. Earlier labs are `owned`:
# their adopted solutions are meant to be replaced by the staff's.
awk 'NR == FNR { if ($1 == "locked") locked[$3]; next } $1 == "local" && $2 in locked {
    print $2 }' MANIFEST "$scratch/sorted" >"$scratch/edited"
if [ -s "$scratch/edited" ]; then
    echo 'building it with your changes to provided files, to compare'
    as_graded=$(fingerprint "$tree") || unchecked "it builds, but cannot be compared"
    as_tested=$kept/as-tested
    [ -d "$as_tested" ] || cp -a "$tree" "$as_tested" || unchecked "$full"
    xargs cp --parents -t "$unpacked" <"$scratch/edited" || unchecked "$full"
    update_tree "$as_tested" || unchecked "$full"
    with_edits=$(fingerprint "$as_tested") || expect_room
    [ "$with_edits" = "$as_graded" ] ||
        untested "it lacks your changes to provided \
files ($(xargs <"$scratch/edited")). Move them into your own files, or undo them: \
docs/learn/points.md says how"
fi

keep_build
warnings=$(cat "$scratch/warnings")
if [ -n "$warnings" ]; then
    printf '%s\n' "$warnings"
    echo "$shown builds, but that costs points: a part is capped if its code \
cannot be simulated. See docs/learn/points.md, or type \`make points\`."
elif $has_work; then
    echo "$shown builds: hand it in"
else
    echo "$shown would get NO POINTS: you have changed none of the lab's files. Is this \
the right directory?"
fi
