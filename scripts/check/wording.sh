#!/usr/bin/env bash
# Reports retired terms, with their replacements. Run by scripts/lint.sh.
#
#   scripts/check/wording.sh [FILE...]      by default the manual pages and all READMEs, and for
#                                           the terms that have no other meaning also the code
#
# Released names and identifiers are exempt. In a manual page, put them in a display or after a
# literal macro such as Ql; in a README, in `backticks`. Words within a file name or a longer
# identifier need no markup.
set -eu

# check_code: covers identifiers, comments and strings. Released names keep their spelling.
check_code() {
    local retired='(\b|_)anew|archiver|changeover|damag|leap|outlook|spoil|stranger|_look_ms|enum right|http_reply'
    local released='(kv|PATH|")[.]damaged|records_damaged_total|the log leaps|"leaped"|leap second'
    # The archiver is the process of raftctl archive. The server has no such task.
    local of_raftctl='^(src/ctl/|tests/[^:]*(archiv|offsite|kubernetes|bench/README|(s3|debian|standby|chart|helm|erase)[.]sh))'

    grep -rnIiE "$retired" src tests --exclude-dir=corpus | sed -E "s/$released//g; \\,$of_raftctl,s/archiver//gI" |
        grep -iE "$retired" || return 0
    echo "replace these terms with: again, backup task, format upgrade, corrupt, revision bump, preview," \
        "unauthenticated client, poll, permission, response"
    return 1
}

status=0
if [ $# -eq 0 ]; then
    cd "${top_srcdir:-$(dirname "$0")/../..}"
    mapfile -t files < <(find README man src tests -name README -o -name STYLE -o -name CATALOGUE -o -name PROTOCOL \
        -o -path 'man/*.[178]')
    set -- "${files[@]}"
    check_code || status=1
fi

# Each line has a lower-case regular expression and its replacement.
export RETIRED='anew: again
authorit(y|ies): CA
blanks: spaces
by schedule: scheduled
certificates? (ends?|has ended|has not begun): expires, has expired, is not yet valid
changeovers?: format upgrade
(checks are|switch(es|ing)? (the )?checks) (on|off): enable or disable authentication
(clients are|nobody is) checked: authentication is enabled, disabled
clocks differ: clock skew
damaged: corrupt
files? of users: users file
floors?: compact revision
folders?: directory
for want of: for lack of
gives? way: is trimmed
in the place of: instead of
its full time: its TTL
keys? with a time: key with a TTL
leap(s|ed)?: revision bump
limits of a user: rate limits
lines of json: JSON Lines
no reserve: does not count towards fault tolerance
plain api: HTTP API
port for members: peer port
reach(es)? back: retention
rights|the right to: permission
strangers?: unauthenticated client
way back: downgrade, recovery'

awk '
    BEGIN {
        count = split(ENVIRON["RETIRED"], lines, "\n")
        for (i = 1; i <= count; i++) {
            split(lines[i], parts, ": ")
            pattern[i] = " (" parts[1] ") "
            replacement[i] = parts[2]
        }
    }
    # The lower-case words of a line without its literals, each followed by one space.
    function prose(line) {
        if (FILENAME ~ /[.][178]$/ && line ~ /^[.]/) {
            gsub(/ Ta /, "\t ", line)
            gsub(/[. ](Cm|Dv|Ev|Fl|Ic|Li|Pa|Ql|Va) [^\t]*/, " _ ", line)
        }
        gsub(/`[^`]*`/, "_", line)
        line = tolower(line) " "
        gsub(/[a-z0-9_-]+([.\/][a-z0-9_-]+)+|certificate authorit(y|ies)|leap seconds?/, "_", line)
        gsub(/[^a-z0-9_]+/, " ", line)
        sub(/^ /, "", line)
        return line
    }
    FNR == 1 { previous = "" }
    /^[.]Bd/, /^[.]Ed/ { next }
    /^[.]\\"/ { next }
    {
        # A phrase may begin on the previous line.
        current = prose($0)
        for (i = 1; i <= count; i++) {
            text = (" " previous) ~ pattern[i] ? " " current : " " previous current
            if (match(text, pattern[i])) {
                printf "%s:%d: replace \"%s\" with: %s\n", FILENAME, FNR, substr(text, RSTART + 1, RLENGTH - 2), replacement[i]
                bad = 1
            }
        }
        previous = current
    }
    END { exit bad }' "$@" || status=1
exit $status
