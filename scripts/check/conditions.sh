#!/usr/bin/env bash
# Compares the three lists of conditions: the names in condition.h, the rows in condition.c, and the
# items in raftd-operations(7). Run by make check.
set -eu
export LC_ALL=C
cd "${top_srcdir:-$(dirname "$0")/../..}"

header=src/server/service/condition.h
table=src/server/service/condition.c
manual=man/raftd-operations.7

names() {
    sed -n '/^enum condition {/,/^};/p' "$header" | grep -oE 'CONDITION_[A-Z0-9_]+'
}

# Prints "NAME CODE" for each row. A row may span several lines.
rows() {
    tr -d ' \n' <"$table" | grep -oE '\[CONDITION_[A-Z0-9_]+\]=\{\.code="[^"]+"' |
        sed -E 's/\[(.*)\].*"(.*)"/\1 \2/'
}

# One item may describe several codes.
items() {
    sed -n '/^\.Sh CONDITIONS/,/^\.Sh /s/^\.It Li //p' "$manual" | grep -oE '[a-z0-9_]+'
}

bad=0
# refuse PROBLEM WORDS: reports the problem for each of the words.
refuse() {
    local word
    for word in $2; do
        echo "$word $1"
        bad=1
    done
}

names=$(names | sort)
names_with_row=$(rows | cut -d' ' -f1 | sort)
codes=$(rows | cut -d' ' -f2 | sort)
items=$(items | sort)

refuse "has no row that begins with its code in $table" "$(comm -23 <(echo "$names") <(echo "$names_with_row"))"
refuse "is not a name in $header" "$(comm -13 <(echo "$names") <(echo "$names_with_row"))"
refuse "is the code of several conditions" "$(uniq -d <<<"$codes")"
refuse "has no item in $manual, CONDITIONS" "$(comm -23 <(uniq <<<"$codes") <(echo "$items"))"
refuse "is an item in $manual, but not a code in $table" "$(comm -13 <(echo "$codes") <(uniq <<<"$items"))"
[ $bad -ne 0 ] || echo "$(wc -l <<<"$names") conditions have a row and an item"
exit $bad
