#!/usr/bin/env bash
# Tests the alert rules with promtool. Run by make check; tests/e2e/api/metrics.sh checks that a
# member has the metrics which they name.
set -eu
PATH=$PATH:${TEST_PROGRAMS:-${top_builddir:-$PWD/build}/programs}/usr/bin
cd "${top_srcdir:-$(dirname "$0")/../..}/scripts/alerts"

sed -n 's/.*- alert: //p' raftd.rules.yml | while read -r alert; do
    grep -q "alertname: $alert\$" test.yml || { echo "test.yml does not test $alert" && exit 1; }
done
if ! command -v promtool >/dev/null; then
    echo "SKIPPED: promtool is missing: see tests/unpack.sh"
    exit 77
fi
promtool check rules raftd.rules.yml
promtool test rules test.yml test-outages.yml
