#!/usr/bin/env bash
# The controls and the player of the lesson in Chromium.
. "$(dirname "$0")/../lib.sh"
begin 9
. "$top/tests/e2e/console/lib.sh"

in_browser "the lesson shows what the members have recorded" lesson_controls.py
finish
