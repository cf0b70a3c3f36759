#!/usr/bin/env bash
# A prefix was deleted last night, and a busy writer has pushed that out of the history. The
# operator has it back with the two commands that raftctl undo names.
. "$(dirname "$0")/../lib.sh"
begin 10
. "$top/tests/e2e/backups/lib.sh"
PATH=$build:$PATH

start_named -backup-dir "$directory" -backup-every 1s -backup-keep 1000 -history-size 64K

has_backup_by_now() {
    pause 0.1
    says '"keys":3' backup -list -json -before "@$EPOCHSECONDS"
}

ctl put app/colour blue && ctl put app/size 'very large' && ctl put other 1
eventually "there is a backup of the evening" 10 has_backup_by_now
evening=$(date) revision=$(ctl put other 2 -json | grep -oP '"etag":\K[0-9]+')
pause 1.1 # a time that date prints has whole seconds

# moves_on WHEN: the writer goes on until the keys cannot be read as of then.
moves_on() {
    ctl put noise "$(noise 20000 "$SRANDOM" | base64 -w 0)"
    pause 0.1
    ctl ls -at "$1" >/dev/null 2>&1
    [ $? -eq 2 ]
}

has_later_backup() {
    pause 0.1
    [[ $(ctl backup -list -json | head -n 1) == *'"keys":2,'* ]]
}

gives 1 'in the retained history$' history -prefix none/
gives 0 '' del -prefix app/ -yes
ctl put other 3
eventually "the history moves on" 20 moves_on "$revision"
eventually "and there are later backups, without the prefix" 10 has_later_backup

cut='the history begins with revision [0-9]+ of .*raftctl undo -prefix'
gives 1 "no matching change.*$cut" history -prefix none/
gives 2 "noise.*$cut" history -since "$evening"
gives 2 "noise.*$cut" history -since "$revision"
latest=$(ctl put other 3 -json | grep -oP '"etag":\K[0-9]+')
gives 0 'changed other$' history -since $((latest - 1))

for when in "$evening" "$revision"; do
    gives 2 'raftctl backup -before .*raftctl restore -prefix app/' undo -prefix app/ -to "$when"
    mapfile -t commands < <(sed -n 's/^  //p' <<<"$said")
    equals "it names two commands" 2 ${#commands[@]}
    matches "the first fetches the backup" 'saved the backup of .* 3 keys' "$(eval "${commands[0]}")"
    matches "the second shows the keys, and asks" 'app/colour.*app/size.*\[y/N\]' "$(on_terminal y "${commands[1]}")"
    equals "the prefix is back, and the other key keeps its value" "blue,very large,3" \
        "$(ctl get app/colour),$(ctl get app/size),$(ctl get other)"
    gives 0 '' del -prefix app/ -yes
done

# A change of users is an entry of the log, but no revision.
latest=$(ctl put other 4 -json | grep -oP '"etag":\K[0-9]+')
ctl user add web >/dev/null 2>&1
ctl backup today.dump
gives 0 "as of revision $latest\\." restore -all today.dump -dry-run
finish
