# Tests that Gradescope's autograder gives the points that grading/grade gives:
# make test-gradescope LAB=3-raft
# shellcheck shell=bash disable=SC2154 # test_scripts.py sets the variables
set -e
lab=${LAB:-1}
name=lab$lab
unset LAB # it is not for the handout's make

has_points() { # POINTS RESULTS
    python3 -c '
import json, sys
found = json.load(open(sys.argv[2]))
keys = "score", "max_score"  # in hundredths, which floats do not add exactly
sums = [round(sum(t[key] for t in found["tests"]), 6) for key in keys]
assert sums == [int(sys.argv[1]), 100], found' "$@"
}

# Unpacks the autograder as Gradescope does.
set_up() {
    make gradescope "LAB=$lab"
    mkdir -p "$work/source" "$work/submission" "$work/work"
    python3 -m zipfile -e "build/gradescope/$name.zip" "$work/source"
    export AUTOGRADER="$work"
    # Generous limits, so that a busy machine does not change the points.
    export AUTOGRADER_S=3000 LAB_TIME_SCALE=4
    sh "$work/source/setup.sh"
}

test_an_empty_upload_gets_no_points() {
    set_up
    sh "$work/source/run_autograder"
    has_points 0 "$work/results/results.json"
}

# Solves the handout as a student might: with the reference's files, two new files, a
# stray copy and a scratch file. Then both graders grade the archive that
# `make submission` writes.
test_both_give_the_same_points() {
    set_up
    student=$work/$name
    mkdir -p "$student"
    tar -xzf "build/handout/$name.tar.gz" -C "$student" --strip-components=1
    home=$(sed -n 's/^new //p' "$student/MANIFEST")
    python3 -B -c '
import sys
from grading.staff.samples import pack, solutions
pack.as_folder(sys.argv[2], solutions.Lab(sys.argv[1]).solve(["all"]))
' "$lab" "$student"
    last=$(sed -n 's/^submit //p' "$student/MANIFEST" | tr ' ' '\n' |
        grep "^$home/.*\.c$" | tail -n 1)
    mkdir "$student/$home/util"
    cp "$student/$last" "$student/${last%.c}-1.c"
    echo 'int main(void) { return 0; }' >"$student/$home/try.c"
    echo 'int added(void);' >"$student/$home/added.h"
    printf '#include "%s/added.h"\n' "$home" |
        tee "$student/$home/util/added.c" >>"$student/$last"
    echo 'int added(void) { return 1; }' >>"$student/$home/util/added.c"
    echo 'static int (*const use)(void) __attribute__((used)) = added;' \
        >>"$student/$last"
    make -C "$student" submission
    cp "$student/submission-lab${lab%%-*}.tar.gz" "$work/submission/"
    sh "$work/source/run_autograder"
    has_points 100 "$work/results/results.json"
    grading/grade "$lab" "$work"/submission/* --out "$work/graded" --memory none \
        --search none
    grading/grade export "$lab" gradescope --out "$work/graded"
    has_points 100 "$work"/graded/export/gradescope/*
}
