#!/usr/bin/env bash
# The tab Users of the console in Chromium, opened at a member that does not lead.
. "$(dirname "$0")/../lib.sh"
begin 11
use_memory
. "$top/tests/e2e/console/lib.sh"

start 1 -name a
eventually "a is ready" 10 ready 1
start 2 -name b -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
in_browser "the console does what raftctl user does" users.py
finish
