# Tests `make install`: inspects the files of a staged installation (DESTDIR), and
# uses a real one to build lab 0 outside of this repository.
# shellcheck shell=bash disable=SC2154 # test_scripts.py sets the variables
set -o pipefail
umask 022
unset SEED
staged="$shared/a package"
prefix=$shared/course

course() { # GOAL VARIABLE...
    make --no-print-directory -C "$top" "$@"
}

# Files and directories with their modes.
listing() {
    (cd "$staged" && find . -mindepth 1 -printf '%M %p\n' | sort)
}

# Commands are looked for in this installation first.
PATH=$prefix/bin:$PATH
export PKG_CONFIG_PATH=$prefix/lib/pkgconfig

install_course() { course install "PREFIX=$prefix"; }

stage() {
    mkdir -p "$staged/usr/share/man/man1" &&
        touch "$staged/usr/share/man/man1/other.1" && listing >"$work/before" &&
        (umask 077 && course install PREFIX=/usr "DESTDIR=$staged") &&
        [ -x "$staged/usr/bin/run-tests" ]
}

test_all_users_can_read_all_but_the_solutions() {
    once stage || return 1
    [ "$(stat -c %a "$staged/usr/share/course/tree.tar.gz")" = 600 ] || return 1
    listing | grep -vE '^(-rw-r--r--|-rwxr-xr-x|drwxr-xr-x) |/tree.tar.gz' && return 1
    [ "$(listing | wc -l)" -gt 100 ]
}

test_the_packed_sources_omit_the_workflow_of_this_repository() {
    once stage || return 1
    tar -tzf "$staged/usr/share/course/tree.tar.gz" >"$work/packed" &&
        grep -qxF ./.ci/run "$work/packed" && ! grep -F ./.github "$work/packed"
}

test_no_file_names_the_build_directory() {
    once stage || return 1
    [ -d "$staged/usr/lib" ] && ! grep -rlF -e "$top" -e "$shared" "$staged"
}

test_libraries_contain_no_lab_messages() {
    once stage || return 1
    local packages lib
    packages=$(sed -n 's/^package \(.*\);/\1__/p' "$top"/lab*/*.proto | sort -u)
    [ -n "$packages" ] || return 1
    for lib in "$staged"/usr/lib/*.a; do
        nm --defined-only "$lib" >"$work/names" &&
            grep -c ' T ' "$work/names" || return 1
        grep -E " ($(echo "$packages" | paste -sd '|'))" "$work/names" && return 1
    done
    ls "$staged"/usr/lib/libcourse{,-sim,-harness}.a
}

test_library_members_have_unique_names() {
    once stage || return 1
    local lib
    for lib in "$staged"/usr/lib/*.a; do
        [ -z "$(ar t "$lib" | sort | uniq -d | tee /dev/stderr)" ] || return 1
    done
}

test_manual_pages_are_well_formed() {
    once stage || return 1
    local page
    for page in "$staged"/usr/share/man/man?/*; do
        [ -z "$(groff -ww -man -Tutf8 -z "$page" 2>&1 | tee /dev/stderr)" ] || return 1
    done
}

test_each_command_has_a_manual_page_with_the_options_of_its_help() {
    once install_course || return 1
    local program line option
    for program in "$prefix"/bin/*; do
        [ -s "$prefix/share/man/man1/${program##*/}.1" ] || return 1
    done
    for line in "sim --search" "trace --beside" "run-tests LAB_BIN" "mr --workers" \
        "linear --window" "course-grade --upgrade"; do
        read -r program option <<<"$line"
        groff -man -Tascii -P-cbou "$prefix/share/man/man1/$program.1" >"$work/page" &&
            grep -E -e "^ +$option( |$)" "$work/page" || return 1
    done
}

test_the_installed_pages_link_only_to_installed_files() {
    once stage || return 1
    python3 -B - "$staged/usr/share/doc/course" <<'END'
import pathlib, sys
from handout.manual import markdown, pages
top = pathlib.Path(sys.argv[1])
files = {str(p.relative_to(top)): p.read_bytes() for p in top.rglob("*") if p.is_file()}
texts = markdown.pages_of(files)
assert markdown.links("teach/grading.md", texts["teach/grading.md"])
dead = [(p, why) for p in texts for why in pages.dead_links(p, texts[p], files)]
assert not dead, dead
END
}

test_all_that_is_installed_shows_one_version() {
    once build_lab_0 || return 1
    local program commit version
    commit=$(git -c safe.directory='*' rev-parse HEAD 2>/dev/null || cat grading/release)
    version="$(cat VERSION) (commit ${commit:0:8})"
    for program in "$prefix"/bin/* "$shared/own/out/bin/lab0"; do
        XDG_CACHE_HOME=$work "$program" --version | grep -xF "${program##*/} $version" ||
            return 1
    done
    [ "$(pkg-config --modversion course) (commit $(pkg-config --variable=commit course))" = \
        "$version" ]
}

test_make_uninstall_removes_what_was_installed_and_no_more() {
    staged="$work/a package"
    stage && course install PREFIX=/usr "DESTDIR=$staged" && # reinstall
        course uninstall PREFIX=/usr "DESTDIR=$staged" &&
        listing | diff "$work/before" -
}

test_each_header_compiles_by_itself() {
    once install_course || return 1
    local headers flags
    mapfile -t headers < <(find "$prefix/include" -name '*.h')
    read -ra flags < <(pkg-config --cflags course-harness)
    [ "${#headers[@]}" -gt 50 ] &&
        "$(grading/make/compiler)" -Wall -Werror -fsyntax-only -x c "${flags[@]}" "${headers[@]}"
}

test_bash_completes_options_and_commands() {
    once install_course || return 1
    # shellcheck source=/dev/null
    . "$prefix/share/bash-completion/completions/linear" || return 1
    local COMP_WORDS COMP_CWORD COMPREPLY said=
    for line in "run-tests --g" "trace --no" "sim --tw" "linear ch" \
        "linear explain --ht"; do
        read -ra COMP_WORDS <<<"$line"
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        _course "${COMP_WORDS[0]}"
        said+="${COMPREPLY[*]} "
    done
    echo "$said"
    [ "$said" = "--gdb --no-log --node --twice check --html " ]
}

test_the_programs_of_labs_do_their_work() {
    once install_course || return 1
    cd "$work" && mkdir cluster && echo 'a b a' >text &&
        mr run --app wc --out counted text &&
        grep -rx "a$(printf '\t')2" counted || return 1
    lab3 kvd --cluster cluster --name s1 --peers s1 &
    local server=$! got
    until lab3 kv --cluster cluster --peers s1 put key value; do
        kill -0 "$server" && sleep 0.1 || return 1
    done
    got=$(lab3 kv --cluster cluster --peers s1 get key)
    kill "$server"
    [ "$got" = value ]
}

# The program comes from the manual page. Language bindings need the .so to link.
test_a_program_of_15_lines_checks_a_history() {
    once install_course || return 1
    local flags
    cd "$work" && sed -n '/^#include/,/^}/ { s/\\-/-/g; p }' \
        "$prefix/share/man/man3/linear-history.3" >lost.c &&
        [ "$(wc -l <lost.c)" -eq 15 ] &&
        read -ra flags < <(pkg-config --cflags --libs linear-history) &&
        gcc -Wall -Wextra -Werror -o lost lost.c "${flags[@]}" &&
        gcc -shared -fPIC -o binding.so lost.c "${flags[@]}" || return 1
    ./lost >said
    [ $? -eq 1 ] && grep 'lost write' said
}

test_liblinear-history_has_only_the_names_of_its_header() {
    once install_course || return 1
    nm --defined-only --extern-only "$prefix/lib/liblinear-history.a" |
        sed -n 's/.* [A-Z] //p' | sort >"$work/names" &&
        grep -oE 'linear_(recording|check)_[a-z]+' \
            "$prefix/include/linear-history.h" | sort -u | diff - "$work/names"
}

test_a_class_is_read_without_a_checkout() {
    once install_course || return 1
    mkdir -p "$work/class/ann" && cp "$top/lab1-mapreduce/job.c" \
        "$work/class/ann" && cd "$work" &&
        XDG_CACHE_HOME=$work/cache course-grade 1 class --dry-run |
        tee "$work/said" && grep '^ann' "$work/said"
}

# Builds a copy of lab 0's sources with the installed example Makefile.
build_lab_0() {
    once install_course || return 1
    mkdir -p "$shared/own/lab0-echo/tests" && cd "$shared/own" &&
        cp "$top"/lab0-echo/*.[ch] "$top"/lab0-echo/api.proto lab0-echo &&
        cp "$top"/lab0-echo/tests/{*cluster_test.c,lab0*} lab0-echo/tests &&
        cp "$prefix/share/doc/course/Makefile" . &&
        make -j "$(nproc)" out/tests/lab0-echo/cluster_test{,-sim}
}

test_an_outside_labs_tests_pass_in_processes_and_simulated() {
    once build_lab_0 || return 1
    cd "$shared/own" && make test | tee "$work/said" &&
        grep -E '^[0-9]{2} passed, 0 failed$' "$work/said"
}

test_an_outside_labs_tests_pass_under_many_seeds() {
    once build_lab_0 || return 1
    cd "$shared/own" && make sim N=100
}

test_an_outside_labs_small_worlds_can_be_searched() {
    once build_lab_0 || return 1
    cd "$shared/own" && make search | tee "$work/said" &&
        grep 'holds in all [0-9,]* runs with at most 1 fault' "$work/said"
}
