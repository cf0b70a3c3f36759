#!/usr/bin/env bash
# Reports code in src that does by hand what one shared function does, and names that function. Run
# by scripts/lint.sh.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

status=0

# ban PATTERN REPLACEMENT [FILE...]: only the FILEs may match the extended regular expression.
ban() {
    local pattern=$1 replacement=$2 file
    shift 2
    while read -r file; do
        [[ " $* " != *" ${file#src/} "* ]] || continue
        grep -HnE -e "$pattern" "$file"
        echo "$file: use $replacement"
        status=1
    done < <(grep -rlE --include='*.[ch]' -e "$pattern" src | sort)
}

ban '\biconv(_open)?\([^3]' 'unicode_convert (base/unicode.h)' base/unicode.c

exit $status
