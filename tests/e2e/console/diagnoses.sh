#!/usr/bin/env bash
# The console in Chromium, while its user's limits, permissions and password are changed.
. "$(dirname "$0")/../lib.sh"
begin 11
use_memory
. "$top/tests/e2e/console/lib.sh"

(umask 077 && openssl rand -hex 32 >"$dir/secret")
export RAFTD_SECRET=$dir/secret
start 1 -name a
eventually "a is ready" 10 ready 1
start 2 -name b -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
in_browser "the console follows changes of its user, and names the real cause" diagnoses.py "${pids[2]}"
finish
