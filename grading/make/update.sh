#!/bin/sh
# update.sh - applies a corrected handout: make update FROM=../lab1.tar.gz.
#
# Files that the student has not changed are replaced. If both the student and the
# update changed a file, a file that students write is kept and a given file is
# replaced; the other version goes to .update/. MANIFEST is written last, so an
# interrupted update can be repeated. Exit status: 0; 2, FROM is not a handout of
# this assignment, or is older.
set -eu

refuse() {
    printf 'make update: %s\n' "$1" >&2
    exit 2
}

sum_of() { # PATH; prints nothing if the file is missing
    [ ! -f "$1" ] || sha256sum <"$1" | cut -d ' ' -f 1
}

edition_of() { # MANIFEST; a term numbers each lab's handouts from 1
    awk '$1 == "edition" { n = $2 } END { print n + 0 }' "$1"
}

put() { # FILE PATH
    mkdir -p "$(dirname "$2")"
    cp "$1" "$2.update"
    mv "$2.update" "$2"
}

from=$1
case $from in \~/*) from=$HOME/${from#*/} ;; esac
[ -f MANIFEST ] || refuse "this directory is not a handout: it has no MANIFEST"
[ -f "$from" ] || refuse "FROM=$from: expected the new handout's .tar.gz file"
new=$(mktemp -d)
trap 'rm -rf "$new"' EXIT
trap 'exit 1' HUP INT TERM
tar -xzf - -C "$new" --strip-components=1 <"$from" ||
    refuse "$from cannot be unpacked: unless ${new%/*} is full, download it again"
[ "$(grep -sE '^(lab|log) ' "$new/MANIFEST")" = "$(grep -E '^(lab|log) ' MANIFEST)" ] ||
    refuse "$from is not a handout of this assignment"
(cd "$new" && awk '$1 ~ /^(owned|locked)$/ { print $2 "  " $3 }' MANIFEST |
    sha256sum -c --status 2>/dev/null) || refuse "$from is incomplete or damaged"
[ "$(edition_of "$new/MANIFEST")" -ge "$(edition_of MANIFEST)" ] ||
    refuse "$from is older than this tree's handout: download the latest one"
aside=.update/$(sum_of "$new/MANIFEST" | cut -c 1-8)

# The files in which the handouts differ: path, kind, old and new checksum.
awk '$1 !~ /^(owned|locked)$/ { next }
    NR == FNR { old[$3] = $2; next }
    old[$3] != $2 { print $3, $1, old[$3] == "" ? "none" : old[$3], $2 }
    { delete old[$3] }
    END { for (path in old) print path, "gone", old[path], "none" }' \
    MANIFEST "$new/MANIFEST" >"$new/.changes"
while read -r path kind before after; do
    now=$(sum_of "$path")
    if [ "$now" = "$after" ]; then
        continue
    elif [ "$kind" = gone ]; then
        [ "$now" != "$before" ] || { rm "$path" && echo "  removed  $path"; }
    elif [ "${now:-$before}" = "$before" ]; then
        put "$new/$path" "$path"
        echo "  updated  $path"
    elif [ "$kind" = owned ]; then
        put "$new/$path" "$aside/$path.new"
        echo "  kept     $path: compare it with ${COURSE_TOP:-}$aside/$path.new"
    else
        put "$path" "$aside/$path.yours"
        put "$new/$path" "$path"
        echo "  updated  $path: your version is now ${COURSE_TOP:-}$aside/$path.yours"
    fi
done <"$new/.changes"
put "$new/MANIFEST" MANIFEST
echo "this tree is up to date with $from"
[ ! -f grading/make/update-stubs ] || sh grading/make/update-stubs
