#!/usr/bin/env bash
# What the console says before and after a write, in Chromium: diffs, conflicts, undo, slow and lost
# responses, TTLs and searches. It is opened at a member that does not lead.
. "$(dirname "$0")/../lib.sh"
begin 10
use_memory
. "$top/tests/e2e/console/lib.sh"

start 1 -name a
eventually "a is ready" 10 ready 1
start 2 -name b -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
in_browser "the console tells what a write will do, and what it has done" writes.py
finish
