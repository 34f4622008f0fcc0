#!/bin/sh
# setup.sh - Gradescope calls it once, as root, when it builds the image: it
# installs what students need and compiles the handout.
set -eu
cd "${AUTOGRADER:-/autograder}/source"
if ! make --version || ! /usr/bin/python3 -c 'import bs4, tomli, yaml'; then
    apt-get update
    apt-get install -y make python3 python3-bs4 python3-tomli python3-yaml
fi
# With this micromamba, make installs GCC if the image's is too old.
chmod +x tools/micromamba
export COURSE_TOOLS="$PWD/tools" MAMBA_EXE="$PWD/tools/micromamba"
rm -rf tree
mkdir tree
tar -xzf handout.tar.gz -C tree --strip-components=1
make -C tree deps-student
# Compiles the tests. They fail, since the handout has only stubs.
# shellcheck disable=SC2016 # a variable of make
make -C tree test "LAB=$(sed -n 's/^lab //p' tree/MANIFEST)" 'WITHOUT=$(UNGRADED)' ||
    true
# The list of tests, moved away so that no submission's results mix with it.
mv tree/build/tests-debug.jsonl tests.jsonl
