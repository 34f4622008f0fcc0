#!/usr/bin/env bash
# Helpers for commands.txt and learn.txt. The shell starts in a new clone; $PLAIN is an
# unused path without special characters.
set -o pipefail
course=$PWD
export GRADE_MEMORY=none GRADE_SEARCH=none

course-grade() { "$course/grading/grade" "$@"; }
linear() { "$course/build/release/bin/linear" "$@"; }

commit() {
    git add -A && git -c user.name=test -c user.email=test@course.invalid \
        commit -q --allow-empty -m test
}

# `make handout` would also build the lab's tests, to check the table of points.
generate() { # LAB
    (cd "$course" && LAB=$1 handout/cut >/dev/null)
}

in_handout() {
    generate 1 && cp build/handout/lab1.tar.gz ~ &&
        mkdir -p ~/lab1 && cd ~/lab1 &&
        tar -xzf ../lab1.tar.gz --strip-components=1 && top=$PWD
}

# Enters a lab's directory, without the saved runs of earlier commands.
in_lab() { # DIRECTORY
    rm -rf "$top/build/failed" "$top/build/shown" && cd "$top/$1" || return
}

# Writes the manual's example course.toml, for lab 1 only.
settle() {
    sed -n '/^format = 2/,/^\[lab.2\]/{/^\[lab.2/d;p}' \
        "$course/docs/teach/term.md" >course.toml &&
        printf '%s\n' '[late]' 'percent_a_day = 10' 'free_days = 1' >>course.toml
}

in_term() {
    [ -d ~/fall ] && return
    course-grade term new ~/fall && cd ~/fall && settle &&
        course-grade term handout 1
}

# Two untouched submissions, which are quick to grade.
hand_in() { # LAB ZIP [DIRECTORY]
    generate "$1" && rm -rf ~/class &&
        mkdir -p ~/class/"${3:-ann}" &&
        cp "$course/build/handout/lab$1.tar.gz" ~/class/"${3:-ann}" &&
        cp "$course/build/handout/lab$1.tar.gz" ~/class/bob.tar.gz &&
        python3 -m zipfile -c "$2" ~/class/* &&
        printf '%s\n' 'Student,ID,SIS Login ID,Section,Lab 2 (7)' \
            'Points Possible,,,,100' 'Ann A,1,ann,s,' | tee canvas.csv >gradebook.csv
}

# Succeeds if the command prints this text, whatever its exit status.
says() { # TEXT COMMAND...
    "${@:2}" 2>&1 | tee ~/said
    grep -qF -- "$1" ~/said
}

# Like `says`, for a command that must succeed.
prints() { # TEXT COMMAND...
    "${@:2}" 2>&1 | tee ~/said && grep -qF -- "$1" ~/said
}

# Succeeds if the command has run tests, and all have passed.
passes() { # COMMAND...
    prints ' passed, 0 failed' "$@" && ! grep -q '^0 passed' ~/said
}

# Succeeds if the command prints the path of a page that has this text.
draws() { # TEXT COMMAND...
    prints 'the run ' "${@:2}" && grep -qF -- "$1" "$(sed -n 's/^the run [a-z]*: //p' ~/said)"
}

# Succeeds if `make steer` serves a page with states, and with faults to choose.
has_offers() {
    python3 -c 'import sys, urllib.request as r
print(r.build_opener(r.ProxyHandler({})).open(sys.argv[1]).read().decode())' \
        "$(sed -n 's/^open //p' ~/said)" >~/page &&
        grep -qF 'id=changes>[[' ~/page && grep -q 'id=offered>.*lose-reply' ~/page
}

# Succeeds if the last command has printed the path of lcov's report.
has_lcov_report() {
    grep -q LCOV "$(grep -o '[./a-z]*/index.html' ~/said | head -n 1)"
}

# Makes the handout an earlier one, which lacked this file.
outdate() { # PATH
    rm "$top/$1" && sed -i "\\| $1\$|d" "$top/MANIFEST"
}

# Compares a spreadsheet with the only fenced block of a page.
# shellcheck disable=SC2016 # the backticks are the fences
is_as_shown() { # PAGE FILE
    diff <(sed -n '/^```/,/^```/{/^```/!p}' "$course/$1") \
        <(sed 's/^\xef\xbb\xbf//; s/\r$//' "$2")
}

# Bob has uploaded the handout, and Canvas has renamed it.
download_from_canvas() {
    cp handouts/lab1.tar.gz ~/birchbob_2_51_lab1.tar.gz &&
        python3 -m zipfile -c submissions.zip ~/birchbob_2_51_lab1.tar.gz &&
        cp "$course/grading/staff/samples/canvas.csv" gradebook.csv
}

# Like `says`, for a command that runs until it is stopped. The command ON_READY must
# succeed before that.
serves() { # TEXT COMMAND...
    local status=0
    : >~/said
    set -m # its own process group, which Ctrl-C would reach
    "${@:2}" >~/said 2>&1 &
    set +m
    trap 'kill -TERM -- "-$!"' EXIT
    until grep -qF -- "$1" ~/said || ! kill -0 $!; do sleep 0.1; done
    ${ON_READY:-true} || status=$?
    kill -TERM -- "-$!"
    trap - EXIT
    wait $!
    while kill -0 -- "-$!" 2>/dev/null; do sleep 0.1; done
    cat ~/said
    grep -qF -- "$1" ~/said && return $status
}

# Runs a command while lab 0's server gives wrong answers: "", or the expression WRONG.
broken() { # COMMAND...
    local status=0
    sed -i.good "s/\\.text = request->text/.text = ${WRONG:-\"\"}/" ~/lab1/lab0-echo/server.c
    "$@" || status=$?
    mv ~/lab1/lab0-echo/server.c{.good,} && touch ~/lab1/lab0-echo/server.c
    return $status
}

# Runs the replay command that a hunt prints, and then replays a copy of its file.
replay() {
    says 'make replay' make hunt LAB=0 T='a call is answered' &&
        eval "says 'the text from the Say' $(grep -m 1 -o 'make replay FILE=.*' ~/said)" &&
        cp "$top"/build/failed/lab0-sim/a-call-is-answered*/run.trace . &&
        says 'the text from the Say' make replay FILE=run.trace LAB=0 && rm run.trace
}

commit
