#!/bin/sh
# deps.sh - installs the packages that are missing, and no others.
#
#   deps.sh install MARK        student, or staff for all of them
#   deps.sh ensure 'MARK ...' [STAMP]
#                               installs only if a package with one of these marks
#                               or names is missing. Makes the file STAMP if it is
#                               not there, after a try of the programs that compile
#   deps.sh library OPTION NAME what pkg-config says of a library
#
# grading/make/deps.list says what is needed and how to see that it is there: a
# command in PATH, a header that the compiler finds, a pkg-config that knows a
# library, a shared library, a processor's C library, or the library that clang
# needs for -fsanitize=fuzzer. Only these are asked, at each call: about 10 ms, and
# a package that was removed is noticed. `student` includes the compiler.
#
# Programs of another distribution (Anaconda, Homebrew) may be the first in PATH.
# They know its libraries and not what is installed here.
#
# Installing needs apt-get, and root or sudo that does not ask. Otherwise this
# prints the command to run and exits with 2.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
shipped=$here/../../third-party # headers that come with a handout
compiler=$("$here/compiler") # may have options

run_compiler() { # ARGUMENT...
    $compiler -idirafter "$shipped" "$@"
}

# The pkg-config beside the compiler knows the libraries whose headers that
# compiler finds. A library that none knows may be in LIBRARY_PATH.
library() { # OPTION NAME
    beside=$(command -v "${compiler%% *}") || beside=/usr/bin/gcc
    [ -z "${COURSE_CONDA:-}" ] || beside=$COURSE_CONDA/bin/gcc # CC may wrap it
    "${beside%/*}/pkg-config" "$@" 2>/dev/null ||
        /usr/bin/pkg-config "$@" 2>/dev/null || pkg-config "$@" 2>/dev/null ||
        { [ "$1" = --libs ] && echo "-l${2#lib}"; }
}

present() { # KIND WHAT
    case $1 in
    command) command -v "$2" >/dev/null 2>&1 ;;
    header) # If the compiler misses an installed header, try_programs says so.
        [ -e "/usr/include/$2" ] || [ -e "$shipped/$2" ] ||
            run_compiler -E -include "$2" - </dev/null >/dev/null 2>&1
        ;;
    module) # of the system's Python
        [ -d "/usr/lib/python3/dist-packages/$2" ] ||
            PATH=/usr/bin:$PATH python3 -c "import $2" 2>/dev/null
        ;;
    theme) [ -d "/usr/share/mkdocs/themes/$2" ] || present module "$2" ;;
    library) # A node's sandbox has only the system's, and not those beside a compiler.
        set -- /usr/lib*/"$2" /usr/lib/*/"$2"
        [ -e "$1" ] || [ -e "$2" ] || [ -n "${COURSE_CONDA:-}" ]
        ;;
    libc) [ "$2" = "$(uname -m)" ] || [ -e "/usr/$2-linux-gnu/include/stdio.h" ] ;;
    knows) [ -x /usr/bin/pkg-config ] || library --exists "$2" ;;
    fuzzer)
        set -- "$("$2" -print-resource-dir 2>/dev/null)"/lib/*/libclang_rt.fuzzer*
        [ -e "$1" ]
        ;;
    *)
        echo "deps.list: no way to look for a $1" >&2
        exit 1
        ;;
    esac
}

missing() { # "MARK-OR-PACKAGE ..."
    while read -r package mark kind what _; do
        case $package in '' | '#'*) continue ;; esac
        case " $1 " in
        *" $mark "* | *" $package "*)
            present "$kind" "$what" || echo "$package"
            ;;
        esac
    done <"$here/deps.list" | awk '!seen[$0]++ { printf " %s", $0 }'
}

# Debian's name stands in where deps.list has no other.
renamed() { # COLUMN " PACKAGE ..."
    awk -v column="$1" -v wanted="$2 " 'NF && index(wanted, " " $1 " ") {
        name = $column == "" ? $1 : $column
        if (!seen[name]++) printf " %s", name
    }' "$here/deps.list"
}

# The packages that this system has: apt-get installs nothing if it does not know one of
# them. One call asks for all, since a call can take seconds.
known() { # " PACKAGE ..."
    # shellcheck disable=SC2086 # a list of words
    policy=$(LC_ALL=C apt-cache policy gcc $1 2>/dev/null) || :
    for name in $1; do
        # Before the first `apt-get update`, it knows only the installed ones.
        if echo "$policy" | grep -qxF "$name:" || ! echo "$policy" | grep -q ' Packages$'; then
            printf ' %s' "$name"
        else
            echo "This system has no package $name." >&2
        fi
    done
}

update="apt-get update"
install="apt-get install -y --no-install-recommends --no-remove"

advise() { # " PACKAGE ..."
    echo "Missing:$1"
    root="Installing needs root. Run this, then try again:"
    if present command apt-get; then
        echo "$root"
        echo "    sudo sh -c '$update && $install$(known "$1" 2>/dev/null)'"
    elif present command dnf; then
        sanitizers="libasan libubsan libtsan" # Fedora's gcc comes without them
        printf '%s\n' "$root" "    sudo dnf install$(renamed 5 "$1") $sanitizers"
    elif present command pacman; then
        printf '%s\n' "$root" "    sudo pacman -S --needed$(renamed 6 "$1")"
    else
        echo "These are Debian's names. Install them, then try again."
    fi
    [ -d "$shipped" ] || return 0 # conda-forge has no uthash
    case $goal in student | 'gdb student')
        echo "Without root, put grading/make/with-conda before your command, as in"
        echo "    grading/make/with-conda make test"
        ;;
    esac
}

briefly() { # " PACKAGE ..."
    echo "$1" | awk -v most=10 '{
        for (i = 1; i <= NF && i <= most; i++) printf " %s", $i
        if (NF > most) printf " and %d more", NF - most
    }'
}

install_packages() { # " PACKAGE ..."
    sudo=
    [ "$(id -u)" -eq 0 ] || sudo="sudo -n"
    if ! present command apt-get || ! $sudo true 2>/dev/null; then
        advise "$1" >&2
        exit 2
    fi
    "$here/quietly" "installing$(briefly "$1")" "$here/deps.sh" apt "$1" "$sudo"
}

run_apt() { # " PACKAGE ..." SUDO
    # shellcheck disable=SC2046,SC2086 # these are lists of words
    $2 $update && $2 env DEBIAN_FRONTEND=noninteractive $install $(known "$1")
}

# One message type and one file of C, from the .proto file to the object.
compile() { # DIRECTORY
    echo 'syntax = "proto3"; message Try {}' >"$1/try.proto" &&
        (cd "$1" && "$here/protoc" try.proto .) || return
    run_compiler -include check.h -include uthash.h -c -o "$1/try.o" \
        "$1/try.pb-c.c"
}

try_programs() { # DIRECTORY
    if said=$(compile "$1" 2>&1); then return; fi
    {
        echo "$said" | head -n 5
        echo "A first small file cannot be compiled. These programs were asked:"
        for program in protoc-c protoc "$compiler"; do
            echo "    $program: $(command -v "${program%% *}" || echo not found)"
        done
        echo "If one belongs to another distribution (Anaconda, Homebrew), type"
        echo "    PATH=/usr/bin:\$PATH make"
    } >&2
    return 1
}

if [ "$1" = library ]; then
    library "$2" "$3"
    exit
fi
if [ "$1" = apt ]; then # for install_packages
    run_apt "$2" "$3"
    exit
fi
if [ "$(uname -s)" != Linux ]; then
    echo "The course needs Linux: docs/learn/setup.md says how to get it" \
        "on macOS and Windows." >&2
    exit 2
fi
goal=${2:-staff}
case $1,$goal in
install,student) needed='student debugging' ;;
install,staff)
    needed='student debugging fuzzing coverage grading pytest lint staff cross'
    ;;
*) needed=$goal ;;
esac
optional=
case " $needed " in *" student "*)
    "$here/compiler" ensure
    optional=debugging # with gdb, a failed test says more
    ;;
esac
if [ -n "$(missing "$needed")" ]; then
    install_packages "$(missing "$needed $optional")"
    packages=$(missing "$needed")
    if [ -n "$packages" ]; then
        echo "Still missing after that:$packages" >&2
        exit 1
    fi
elif [ "$1" = install ]; then
    echo "nothing is missing for $goal"
fi
if [ $# -ge 3 ] && [ ! -e "$3" ]; then
    mkdir -p "$(dirname "$3")"
    place=$(mktemp -d "$3.XXXXXX")
    trap 'rm -rf "$place"' EXIT
    try_programs "$place"
    : >"$3"
fi
