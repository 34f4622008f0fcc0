# conda.sh - installs packages of conda-forge, for the scripts compiler and with-conda.
# shellcheck shell=sh
# shellcheck disable=SC2034 # for those scripts
GCC=16 # the version that is installed, and the oldest that the course accepts
: "${COURSE_TOOLS:=${XDG_CACHE_HOME:-${HOME:-}/.cache}/course-tools}"
case $COURSE_TOOLS in /*) ;; *) COURSE_TOOLS=$PWD/$COURSE_TOOLS ;; esac

stop() {
    echo "${0##*/}: $*" >&2
    exit 2
}

conda_program() {
    for name in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}"; do
        ! command -v "$name" 2>/dev/null || return 0
    done
    return 1
}

# Only this function writes to PREFIX, so it may delete what an interrupted call has left.
conda_create() { # PREFIX WHAT SIZE ARGUMENT...
    flock -n 9 || { echo "waiting for another command to install $2" && flock 9; }
    [ ! -e "$1/complete" ] || return 0
    into=$1 message="installing $2 into $1 ($3, only once)"
    shift 3
    rm -rf "$into"
    umask 022 # the grader compiles as other users
    CONDA_PKGS_DIRS=${CONDA_PKGS_DIRS:-$COURSE_TOOLS/packages} \
        "$(dirname "$0")/quietly" "$message" "$program" create --yes \
        --prefix "$into" --override-channels --channel conda-forge "$@" || {
        rm -rf "$into"
        stop "$program failed (no network? if the disk is full, set COURSE_TOOLS to" \
            "another directory)"
    }
    : >"$into/complete"
}

# Installs packages into PREFIX, unless an earlier call has. WHAT and SIZE are for people.
conda_install() { # PREFIX WHAT SIZE ARGUMENT...
    [ ! -e "$1/complete" ] || return 0
    case $1 in *[[:space:]:,\'\"\$\(\)\&\;]*)
        stop "compilers do not work below \"$COURSE_TOOLS\": set COURSE_TOOLS to a" \
            "path without spaces or punctuation"
        ;;
    esac
    program=$(conda_program) ||
        stop "there is no micromamba, mamba or conda in PATH: install micromamba" \
            "or Miniforge in your home directory, which needs no root"
    { mkdir -p "$COURSE_TOOLS" && touch "$1.lock"; } ||
        stop "cannot write to $COURSE_TOOLS: set COURSE_TOOLS to another directory"
    (conda_create "$@" >&2) 9>"$1.lock" || exit
}
