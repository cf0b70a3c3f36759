#!/usr/bin/env bash
# Repeats the runs of tests/SEEDS, each of which has found a fault.
set -eu
export top_srcdir=${top_srcdir:-$(cd "$(dirname "$0")/.." && pwd)}
cd "${top_builddir:-.}"

bad=0
while read -r command; do
    if said=$(bash -c "$command" 2>&1 </dev/null); then
        echo "ok $command"
    else
        echo "not ok $command"
        tail -n 60 <<<"$said"
        bad=1
    fi
done < <(grep -vE '^(#|$)' "$top_srcdir/tests/SEEDS")
exit $bad
