#!/bin/sh
# tests-of.sh RUN: prints the tests that tests/RUNS gives to that run, one in a line. Fails if there
# are none.
set -eu
awk -v run="${1:?usage: $0 RUN}" '
    /^#/ { next }
    {
        for (i = 2; i <= NF; i++) {
            if ($i == run) {
                print $1
                found = 1
            }
        }
    }
    END {
        if (!found) print "tests/RUNS has no test of the run " run >"/dev/stderr"
        exit !found
    }' "$(dirname "$0")/../tests/RUNS"
