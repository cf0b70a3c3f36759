#!/usr/bin/env bash
# The tabs Keys and History in Chromium. They are opened at a learner, which never takes writes.
. "$(dirname "$0")/../lib.sh"
begin 10
. "$top/tests/e2e/console/lib.sh"

start 1 -name a
eventually "a is ready" 10 ready 1
start 2 -name b -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
in_browser "the console shows and changes keys" keys.py
finish
