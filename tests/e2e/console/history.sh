#!/usr/bin/env bash
# The tab History in Chromium: its search, its pause, and the undo of several prefixes and of a
# user.
. "$(dirname "$0")/../lib.sh"
begin 10
. "$top/tests/e2e/console/lib.sh"

for user in 'root admin' 'web write:a/'; do
    echo "$user sha256:$(printf %s "token-of-${user%% *}" | sha256sum | cut -c 1-64)"
done >"$dir/users"
start 1 -name a -users "$dir/users"
eventually "a is ready" 10 ready 1
TZ=Asia/Kolkata in_browser "the console searches the history, and holds its rows still" history.py
finish
