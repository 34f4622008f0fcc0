# labs.awk - reads lab.json files for make, since students have no Python.
# Prints DIRECTORY/KEY= for each top-level key, and DIRECTORY/KEY=VALUE for each
# of its plain values. handout/labs.py explains the keys and reports mistakes.
FNR == 1 { depth = 0; lab = FILENAME; sub(/[^\/]*$/, "", lab) }
{
    while (match($0, /"([^"\\]|\\.)*"|[{}]|[a-z0-9]+|:/)) {
        word = substr($0, RSTART, RLENGTH)
        $0 = substr($0, RSTART + RLENGTH)
        if (word == ":" && depth == 1) print lab (key = last) "="
        else if (last != "" && depth == 1) print lab key "=" last
        depth += (word == "{") - (word == "}")
        last = word ~ /^"?[A-Za-z0-9_.+*\/-]+"?$/ ? word : ""
        gsub(/"/, "", last)
    }
}
