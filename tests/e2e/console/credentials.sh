#!/usr/bin/env bash
# The console in Chromium, opened at a member that does not lead: tokens that expire, and Sign out.
. "$(dirname "$0")/../lib.sh"
begin 11
use_memory
. "$top/tests/e2e/console/lib.sh"

start 1 -name a
eventually "a is ready" 10 ready 1
start 2 -name b -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
in_browser "tokens expire, and Sign out ends a login" credentials.py
finish
