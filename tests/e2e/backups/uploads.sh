#!/usr/bin/env bash
# With -backup-command, a member writes a backup ahead of its schedule: for its first data, for a
# new destination or key, and every week.
. "$(dirname "$0")/../lib.sh"
begin 6
. "$top/tests/e2e/backups/lib.sh"

# It stands for a wrapper of raftd-offsite, which the member finds in PATH.
PATH=$top/scripts/offsite:$PATH
cat >upload <<'END'
#!/bin/bash
[[ $1 == /*.dump ]] || echo "$1" >>not-a-file
[[ $1 != *$(<refused)* ]] && echo "$1" >>taken
END
chmod +x upload
echo none >refused
echo age1first >recipients
export OFFSITE_REMOTE=first:bucket OFFSITE_RECIPIENTS=$dir/recipients RCLONE_CONFIG=$dir/rclone.conf
RAFTCTL_SERVERS=$(at 1)

# The monotonic clock is fast, which shortens the waits for the member's reviews.
set_date() { # DAYS-FROM-NOW
    echo "5 $(($1 * 86400))" >clock.new && mv clock.new clock
}
start_sending() {
    with_clock start_saving 1 -backup-every 366d -backup-command "$dir/upload"
}
restart_on() { # DAYS-FROM-NOW
    stop 1
    set_date "$1"
    start_sending
}
has_taken() { # SERIAL...
    pause 0.05
    [ "$(grep -soP -- '-n\K[0-9]+(?=-r)' taken | xargs)" = "$*" ]
}
lists_uploads() { # SERIAL...
    pause 0.05
    look 1 /backups &&
        [ "$(grep -oP -- '-n\K[0-9]+(?=-r[^}]*"uploaded":true)' <<<"$body" | sort -n | xargs)" = "$*" ]
}

# ---- the first data ----

set_date 0
echo -n2- >refused
start_sending
eventually "a new cluster has an empty backup" 10 has 1:0
put 1 first
eventually "its first data gets a backup at once" 10 has "1:0 2:1"
eventually "whose upload fails" 10 status_has 1 backup_command_fails
gives 0 '1 key, uploaded' backup -now
echo raftd- >refused
restart_on 0
eventually "after a restart the uploads fail again" 10 status_has 1 backup_command_fails
check "and the skipped empty backup is not the newest upload" status_has 1 '"uploaded":null'
check "nor is it listed as uploaded" lists_uploads
: >taken
echo none >refused
restart_on 0
eventually "both are uploaded" 10 lists_uploads 2 3

# ---- a new destination or key ----

: >taken
echo raftd- >refused
echo age1second >recipients
eventually "a new key gets a new backup" 10 has_any '-n4-*'
eventually "whose upload fails" 10 status_has 1 backup_command_fails
check "no backup counts as uploaded" lists_uploads
restart_on 0
eventually "the upload fails after a restart" 10 status_has 1 backup_command_fails
check "and the status has no upload" status_has 1 '"uploaded":null'
echo none >refused
restart_on 0
eventually "only the new backup is uploaded, and restarts add none" 10 lists_uploads 4

OFFSITE_REMOTE=second:bucket
restart_on 0
eventually "a new destination is noticed at the start" 10 has_taken 4 5
eventually "and has only that backup" 10 lists_uploads 5

# ---- the weekly refresh ----

# A request has the next serial number only if the member has written no backup before it.
requests() { # SERIAL
    [[ $(ctl -json backup -now) == *-n$1-* ]]
}
restart_on 6
eventually "the member has resumed" 10 lists_uploads 5
check "an unchanged store is not refreshed after six days" requests 6
restart_on 14
eventually "but after eight, of which the member was down" 10 has_taken 4 5 6 7
restart_on 3000
eventually "a clock that is far ahead causes a refresh" 10 has_taken 4 5 6 7 8
restart_on 15
eventually "and so does its correction" 10 has_taken 4 5 6 7 8 9
restart_on 15
eventually "the member has resumed again" 10 status_has 1 '"uploaded":\{'
check "but only once" requests 10
set_date 23
eventually "a running member refreshes too" 10 has_taken 4 5 6 7 8 9 10 11
# The clock that was far ahead has made number 8 the first scheduled backup with the key.
eventually "and these copies have taken one place" 10 has "1:0 2:1 8:1 11:1"
check "the program has got only files" [ ! -e not-a-file ]
finish
