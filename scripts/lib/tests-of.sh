#!/bin/sh
# tests-of.sh RUN: prints the tests that tests/RUNS gives to that run, one in a line, the long ones
# first. Fails if there are none. ci-RUN omits the tests that have RUN in parentheses.
set -eu
awk -v run="${1:?usage: $0 RUN}" '
    BEGIN { is_ci = sub(/^ci-/, "", run) }
    !is_ci { gsub(/[()]/, "") }
    /^#/ || index($0 " ", " " run " ") == 0 { next }
    $NF == "long" { long = long $1 "\n"; next }
    { others = others $1 "\n" }
    END {
        printf "%s%s", long, others
        if (long others == "") {
            print "tests/RUNS has no test of the run " run >"/dev/stderr"
            exit 1
        }
    }' "$(dirname "$0")/../../tests/RUNS"
