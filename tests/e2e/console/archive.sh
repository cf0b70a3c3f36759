#!/usr/bin/env bash
# The archive's card on the tab Cluster, in Chromium. The test sends the reports itself.
. "$(dirname "$0")/../lib.sh"
begin 11
. "$top/tests/e2e/console/lib.sh"
cd "$dir" || exit 1

start 1 -name a -expect-archive
eventually "a is ready" 10 ready 1
in_browser "the console shows the archive" archive.py
finish
