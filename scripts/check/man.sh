#!/usr/bin/env bash
# Checks the man pages: mandoc -Tlint has no warning, and no text is rendered as something else.
# Run by make check.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

if ! command -v mandoc >/dev/null; then
    echo "SKIPPED: mandoc is not installed (apt-get install mandoc)"
    exit 77
fi

# "referenced manual not found" and an outdated mandoc.db only say which pages this machine has
# installed. One page at a time: in a long output, a line of stderr would cut one of stdout in two.
lint() {
    local page
    for page in man/*.[178]; do
        mandoc -Tlint -Wstyle "$page" 2>&1 | grep -vE 'referenced manual not found|mandoc\.db' || true
    done
}

# On a line that begins with a macro, mdoc takes each word that is the name of a macro for that
# macro, without a warning: ".Ss In a container" prints as "<a> container". These names are also
# English words, and these pages need none of them inside a line. "No" is needed, but not first.
words_as_macros() {
    grep -HnE '^\.[A-Z][a-z]+ (.* )?(Ad|An|At|Do|In|Ms|So|St)( |$)|^\.(It|Nd|Sh|Ss|Sx) No ' man/*.[178] |
        sed 's/$/   <- a word is read as a macro: write \\\& before it/'
}

# A quoting macro takes the whole rest of its line, so a second one would end up inside the first.
nested_quotes() {
    grep -HnE '^\.(.* )?(Dq|Ql|Qq|Sq) (.* )?(Dq|Ql|Qq|Sq) ' man/*.[178] |
        sed 's/$/   <- the quotes nest: give each its own line/'
}

# Each heading must be a line of the rendered page, just as it is written.
altered_headings() {
    local page rendered heading
    for page in man/*.[178]; do
        rendered=$(mandoc -Tascii -Owidth=200 "$page" | sed 's/.\x08//g; s/^ *//')
        while IFS= read -r heading; do
            grep -qxF -- "$heading" <<<"$rendered" || echo "$page: the heading \"$heading\" prints as something else"
        done < <(sed -n 's/\\&//g; s/^\.S[hs] //p' "$page")
    done
}

# A section of another page, as in ".Xr raftd 8 , No REJOINING", must be there.
missing_sections() {
    local page section heading
    sed -nE 's/^\.(Pq )?Xr (raft[a-z-]+) ([178]) , No (.*[^ .,;:])( [.,;:])?$/\2 \3 \4/p' man/*.[178] | sort -u |
        while read -r page section heading; do
            grep -qxF -e ".Sh $heading" -e ".Ss $heading" "man/$page.$section" ||
                echo "$page($section) has no section \"$heading\", to which a page refers"
        done
}

# Each block of the pages for operators has a name, by which a test takes it.
untyped_examples() {
    local name
    awk '/^\.Bd/ && before !~ /^\.\\" (example: |output)/ { print FILENAME ":" FNR ": this block has no name" }
        { before = $0 }' man/raftd-{containers,history,operations,recovery,security,tutorial,upgrading}.7
    sed -n 's/^\.\\" example: //p' man/*.7 | while read -r name; do
        grep -rqE "example $name( |\)|\$)" tests/e2e || echo "no test takes the example $name"
    done
}

complaints=$(lint; words_as_macros; nested_quotes; altered_headings; missing_sections; untyped_examples)
if [ -n "$complaints" ]; then
    echo "$complaints"
    exit 1
fi
echo "$(find man -name '*.[178]' | wc -l) man pages without a complaint"
