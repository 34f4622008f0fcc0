#!/bin/sh
# coverage.sh - which lines the tests have run: gcov counts, lcov draws.
#
#   coverage.sh draw FOLDER [LAB [STATUS]]
#       draws what a test run in VARIANT=coverage has counted in FOLDER/raw;
#       STATUS is the exit status of that run
#
# The counters are mapped into files, so they survive SIGKILL (counters.h).
#
# Writes FOLDER/html/index.html, with branches; FOLDER/unreached.txt, the lines
# that no test reaches; FOLDER/lines.info, for other tools. Generated code,
# tests and the system's headers do not count; with LAB, only that lab does. The
# exit status is 1 if nothing was counted, or if all tests have run (no LAB, PART
# or T) and a group is below its limit in `limits`; otherwise it is STATUS.
#
# The race check does not count either, since only the debug build can run it.
#
# In a handout, the student's files come first in the output and in unreached.txt.
# html/index.html has only them, and html/all/index.html has all files.
set -eu

# Shows what a command writes to standard error only if it fails.
quiet() { # COMMAND...
    "$@" 2>"$folder/errors.log" || { cat "$folder/errors.log" >&2 && return 1; }
}

# lcov or genhtml with branches, which versions 1 and 2 call differently. Only
# version 2 stops at a pattern that matches no file, and at counts that do not add
# up, as in a function that was killed, or that a search has resumed many times.
with_branches() { # PROGRAM ARGUMENT...
    program=$1
    shift
    case $(lcov --version 2>/dev/null) in
    *' version 1.'*) set -- --rc lcov_branch_coverage=1 "$@" ;;
    *)
        set -- --branch-coverage \
            --ignore-errors empty,inconsistent,mismatch,negative,unused "$@"
        ;;
    esac
    quiet "$program" "$@"
}

# Only the compiler's own gcov reads its data. It has the name of the real compiler,
# which a script or ccache may stand for, with "gcov" in place of "gcc".
gcov_program() {
    $("$(dirname "$0")/../../make/compiler") -v 2>&1 |
        sed -n 's/^COLLECT_GCC=\(.*\)gcc/\1gcov/p'
}

count() {
    [ -n "$(find "$folder/raw" -name '*.counts')" ] || return 0
    find "$folder" -name '*.gcda' -delete
    "$folder/write-gcda" "$folder"/raw/*.counts
    # Reading takes time, so drop the objects that the report leaves out.
    find "$folder" -name '*.gcda' \( -path "$folder/gen/*" -o -path "$folder/*/tests/*" \
        -o ! -path "$folder/${lab:+lab$lab-}*" \) -delete
    [ -n "$(find "$folder" -name '*.gcda')" ] || return 0
    with_branches lcov --capture --gcov-tool "$(gcov_program)" --directory "$folder" \
        --base-directory "$PWD" --output-file "$folder/all.info" >/dev/null
    set -- "$PWD/common/*" "$PWD/grading/*" "$PWD/lab*"
    [ -z "$lab" ] || set -- "$PWD/lab$lab-*"
    with_branches lcov --remove "$folder/all.info" "$PWD/*/tests/*" \
        "$PWD/common/runtime/sim/race/*" \
        --output-file "$folder/tested.info" >/dev/null
    with_branches lcov --extract "$folder/tested.info" "$@" \
        --output-file "$folder/lines.info" >/dev/null
}

# The files that the student hands in: those of the handout, and added ones.
own_files() {
    grep -qs '^submit ' MANIFEST || return 0
    awk '$1 == "submit" { for (i = 2; i <= NF; i++) print $i }' MANIFEST
    "$(dirname "$0")/../../make/sources" list . | awk '$1 == "new" { print $2 }'
}

# Divides the records of lines.info between own.info and given.info.
split_own() {
    : >"$folder/own.info"
    : >"$folder/given.info"
    OWN=$(own_files) FOLDER=$folder PWD=$PWD LC_ALL=C awk '
        BEGIN {
            count = split(ENVIRON["OWN"], paths, "\n")
            for (i = 1; i <= count; i++) own["SF:" ENVIRON["PWD"] "/" paths[i]]
        }
        /^SF:/ { to = ENVIRON["FOLDER"] ($0 in own ? "/own.info" : "/given.info") }
        !/^TN:/ { print >to }' "$folder/lines.info"
}

# "file:line: source" of what no test has run.
unreached() { # INFO...
    PWD=$PWD LC_ALL=C awk -F '[:,]' '
        /^SF:/ {
            file = substr($0, length("SF:" ENVIRON["PWD"] "/") + 1)
            at = 0
        }
        /^DA:/ && $3 == 0 {
            for (; at < $2; at++) getline source <file
            print file ":" at ":" source
        }' "$@"
}

# A row for each file: how many of its lines have run.
table() { # INFO
    PWD=$PWD LC_ALL=C awk -F '[:,]' '
        /^SF:/ {
            file = substr($0, length("SF:" ENVIRON["PWD"] "/") + 1)
            lines = run = 0
        }
        /^DA:/ { lines++; run += $3 > 0 }
        /^end_of_record/ && lines > 0 {
            printf "  %5.1f%% %4d of %4d lines  %s\n", 100 * run / lines, run,
                lines, file
        }' "$1"
}

# A path as the user needs it: see COURSE_TOP in running.mk.
shown() { # PATH
    case $1 in
    /*) echo "$1" ;;
    *) echo "${COURSE_TOP:-}$1" ;;
    esac
}

# The command, with the settings that have selected the tests.
# shellcheck disable=SC2016 # the single quotes are printed
selection() {
    printf '%s' "make coverage${LAB:+ LAB=$LAB}${PART:+ PART=$PART}${T:+ T='$T'}"
    printf '%s' "${WITHOUT:+ WITHOUT='$WITHOUT'}"
}

pages() { # INFO DIRECTORY TITLE
    with_branches genhtml --title "$(selection)$3" --legend \
        --prefix "$PWD" --output-directory "$2" "$1" >/dev/null
    shown "$2/index.html"
}

report() {
    split_own
    list=$folder/unreached.txt
    unreached "$folder/own.info" "$folder/given.info" >"$list"
    all=$folder/html
    if [ -s "$folder/own.info" ]; then
        echo "Your files:"
        table "$folder/own.info"
        pages "$folder/own.info" "$folder/html" ": your files"
        echo "$(unreached "$folder/own.info" | wc -l) lines of yours that no test" \
            "reaches: at the top of $(shown "$list")"
        printf '\nAll files, with the given ones:\n'
        all=$folder/html/all
    fi
    pages "$folder/lines.info" "$all" ""
    echo "$(wc -l <"$list") lines that no test reaches: $(shown "$list")"
}

# What lcov sums up for each group; fails if one is below its limits.
sums() {
    {
        [ -z "$lab${PART:-}${T:-}" ] &&
            grep '^[^#]' grading/harness/coverage/limits 2>/dev/null ||
            echo "${lab:+lab}${lab:-all} 0 0 *"
    } |
        while read -r group lines branches pattern; do
            echo "group $group $lines $branches"
            with_branches lcov --extract "$folder/lines.info" "$PWD/$pattern" \
                --output-file "$folder/group.info" || echo failed
        done | LC_ALL=C awk '
            $1 == "group" {
                group = $2
                limit["lines)"] = $3
                limit["branches)"] = $4
                unchecked += ($3 > 0) + ($4 > 0)
            }
            $1 == "failed" { status = 1 }
            $6 in limit {
                unchecked -= limit[$6] > 0
                low = $2 + 0 < limit[$6]
                if (low) status = 1
                printf "%-12s%6s %s %s %s %s%s\n", group, $2, $3, $4, $5, $6,
                    low ? "  TOO LOW: the limit is " limit[$6] : ""
            }
            END {
                if (unchecked) print "coverage: lcov gave no figure for a limit"
                exit status || unchecked
            }'
}

draw() { # STATUS
    rm -rf "$folder/html" "$folder/lines.info"
    count
    if [ ! -s "$folder/lines.info" ]; then
        echo "coverage: no test has run code of" \
            "${lab:+lab }${lab:-the course}, so there is nothing to draw" >&2
        return 1
    fi
    report
    [ "$1" -eq 0 ] || echo "Tests have failed (see above): lines may be" \
        "unreached for that reason."
    sums
    return "$1"
}

folder=${2:-}
lab=${3:-}
LAB=${LAB:-$lab} # as it was typed, such as 3-raft
case ${1:-} in
draw) draw "${4:-0}" ;;
*)
    echo "coverage.sh: draw FOLDER [LAB [STATUS]]" >&2
    exit 2
    ;;
esac
