#!/bin/sh
# Tests that the packages work where nothing else is installed:
# make test-debian GOALS=package
#
#     deb.sh LINEAR COURSE
#
# Installs the `linear` package, checks a good and a bad history, and checks the
# manual page and completion. Then installs `course`, counts words, calls a server
# of lab 3, and reads a class. Run it only on a disposable bare system.
# Exit status: 0; 1, something is missing or does not work.
set -eu
package=$(realpath "${1:?deb.sh: expected the linear package}")
course=$(realpath "${2:?deb.sh: expected the course package}")
cd "$(mktemp -d)"
set -x # so that the log names the command that fails

ends_with() { # STATUS COMMAND...
    expected=$1
    shift
    status=0
    "$@" || status=$?
    [ "$status" -eq "$expected" ] || {
        echo "deb.sh: status $status instead of $expected: $*" >&2
        exit 1
    }
}

dpkg --install "$package"
linear gen >good
linear gen --plant stale >bad
ends_with 0 linear check good
ends_with 1 linear check bad
linear gen --ops 300000 >large
ends_with 2 sh -c 'ulimit -v 40000; exec linear check large'
ends_with 1 linear explain --html page.html bad
grep -q '<svg' page.html
gzip -dc /usr/share/man/man1/linear.1.gz | grep '^\.TH LINEAR "1"'
# shellcheck disable=SC2016 # for bash, which has completions
ends_with 0 bash -c '
    . /usr/share/bash-completion/completions/linear
    COMP_WORDS=(linear ch) COMP_CWORD=1
    _course linear
    echo "linear ch: ${COMPREPLY[*]}"
    [ "${COMPREPLY[*]}" = check ]'
grep -q -- -llinear-history /usr/lib/pkgconfig/linear-history.pc
apt-get install -y "$course"
echo 'a b a' >text
mr run --app wc --out counted text
grep -rx "a$(printf '\t')2" counted
mkdir cluster
lab3 kvd --cluster cluster --name s1 --peers s1 &
server=$!
trap 'kill "$server"' EXIT
for _ in 1 2 3 4 5 6 7 8 9 10; do
    lab3 kv --cluster cluster --peers s1 put key value && break
    sleep 1
done
lab3 kv --cluster cluster --peers s1 get key | grep value
mkdir -p class/ann
echo 'int nothing;' >class/ann/job.c
course-grade 1 class --dry-run | grep ann
version=$(course-grade --version | cut -d ' ' -f 2-)
[ "$(mr --version)" = "mr $version" ]
dpkg-query -W -f '${Version}\n' course | grep "^${version%% *}+"
echo "the packages work"
