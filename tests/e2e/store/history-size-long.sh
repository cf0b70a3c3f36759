#!/usr/bin/env bash
# history-size.sh with a history that is far larger than all else in the directory.
HISTORY_MIB=256 exec "$(dirname "$0")/history-size.sh"
