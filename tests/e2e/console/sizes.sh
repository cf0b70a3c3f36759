#!/usr/bin/env bash
# The tab Sizes in Chromium: from the whole store down to the key that fills it.
. "$(dirname "$0")/../lib.sh"
begin 10
. "$top/tests/e2e/console/lib.sh"

start 1 -name a -max-prefix-size big/=1M
eventually "a is ready" 10 ready 1
in_browser "the console shows the sizes of directories" sizes.py
finish
