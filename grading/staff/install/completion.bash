# completion.bash - completes file names, and the options and commands that the
# --help of run-tests, trace, linear and sim lists.
_course() { # PROGRAM
    local word=${COMP_WORDS[COMP_CWORD]} help=("$1" --help)
    local words='[[ ]--?[a-z][a-z-]*'
    if [ "${1##*/}" = linear ]; then
        if [ "$COMP_CWORD" -eq 1 ]; then
            words='^  [a-z]+ '
        else
            help=("$1" "${COMP_WORDS[1]}" --help)
        fi
    fi
    COMPREPLY=()
    if [[ $word = -* || $words = ^* ]]; then
        words=$("${help[@]}" 2>&1 </dev/null | grep -oE -e "$words" |
            tr -d ' [')
        mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word" | sort -u)
    fi
}
complete -o default -F _course run-tests trace linear sim
