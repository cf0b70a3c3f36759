#!/usr/bin/env bash
# history-size.sh with the default size of the history: it writes 10 GiB.
HISTORY_MIB=1024 exec "$(dirname "$0")/history-size.sh"
