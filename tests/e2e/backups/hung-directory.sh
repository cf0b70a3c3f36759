#!/usr/bin/env bash
# A directory for backups that hangs shows in the status, and holds up neither writes nor, for ever,
# a stop.
. "$(dirname "$0")/../lib.sh"
begin 4
[ -z "$sanitized" ] || skip "a sanitizer's runtime and a preloaded library do not go together"
. "$top/tests/e2e/backups/lib.sh"

: >rules
LD_PRELOAD=$build/tests/e2e/tools/iofault.so IOF_PATH=$directory/ IOF_RULES=$dir/rules start_saving 1
eventually "there is a backup" 10 has 1:0
echo 'write:*:delay600000' >rules
put 1 before
eventually "the status names the directory" 20 status_has 1 '"backup_overdue"[^}]*the disk of -backup-dir hangs'
answers PUT 1 /db/meanwhile 201 -d value
stop 1
equals "the stop ends, as a failure" 1 "$exit_status"
check "and names the cause" grep -q 'the stop is given up.*-backup-dir hangs' node.1.log

start_saving 1
check "no write is lost" test_value 1 meanwhile value
eventually "and the backup is made up for" 10 has '1:0 2:2'
finish
