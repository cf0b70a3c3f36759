#!/usr/bin/env bash
# The tabs Cluster and Events in Chromium, while the members of raftd dev fail.
. "$(dirname "$0")/../lib.sh"
begin 9
. "$top/tests/e2e/console/lib.sh"

in_browser "the console follows failures and elections" cluster.py
finish
