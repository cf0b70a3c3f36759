#!/usr/bin/env bash
# Checks comments and documents: a comment ends before column 101, and no sentence begins with Who,
# Whoever or What, unless it is a question. Prints each place that is wrong. Run by scripts/lint.sh.
#
#   scripts/check/comments.sh [DIRECTORY|FILE...]   all of src, tests, scripts and man by default
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

[ $# -gt 0 ] || set -- README src tests scripts man
mapfile -t files < <(find "$@" -type f ! -path 'tests/fuzz/corpus/*' ! -name '*.txt' ! -name '*.pyc' ! -name '*.cfg' | sort)

# A text is a comment, the lines of a script that begin with #, or a paragraph of a document.
awk -v most=100 '
    function wrong(line, text) {
        print FILENAME ":" line ": " text
        bad = 1
    }
    # Reads a part of a text. Where a sentence ends is known by the last sign of a word.
    function read(part,    count, words, i) {
        count = split(part, words, /[ \t]+/)
        for (i = 1; i <= count; i++) {
            if (words[i] !~ /[A-Za-z0-9]/ || words[i] ~ /^[.]([A-Z]+|[a-z]+)$/)
                continue
            if (starts && words[i] ~ /^["(]?(Who|Whoever|What)$/) {
                opener = words[i]
                opened = FNR
            }
            starts = words[i] ~ /[.!?][")]*$/
            if (starts)
                end_sentence(words[i] ~ /[?]/)
        }
    }
    function end_sentence(asks) {
        if (opener != "" && !asks)
            wrong(opened, "a sentence begins with " opener)
        opener = ""
    }
    function end_text() {
        end_sentence(0)
        starts = 1
    }
    FNR == 1 {
        opener = ""
        starts = 1
        inside = 0
        kind = FILENAME ~ /[.][ch]$/ ? "c" : FILENAME ~ /(README|STYLE|CATALOGUE|PROTOCOL|[.][0-9])$/ ? "document" : "script"
    }
    kind == "c" {
        line = $0
        gsub(/"([^"\\]|\\.)*"/, "\"\"", line) # a text may hold what looks like a comment
        shorter = length($0) - length(line)
        begin = 1
        if (!inside) {
            if ((begin = index(line, "/*")) == 0)
                next
            begin += 2
        }
        rest = substr(line, begin)
        end = index(rest, "*/")
        inside = end == 0
        if (inside)
            end = length(rest) + 1
        if (shorter + begin + end - 2 + 2 * !inside > most)
            wrong(FNR, "a comment beyond column " most)
        read(substr(rest, 1, end - 1))
        if (!inside)
            end_text()
        next
    }
    kind == "script" && !/^[ \t]*#/ || /^[ \t]*[*#]?[ \t]*$/ {
        end_text()
        next
    }
    kind == "script" && length($0) > most {
        wrong(FNR, "a comment beyond column " most)
    }
    { read($0) }
    END { exit bad }' "${files[@]}"
