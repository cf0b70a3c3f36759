# lib.sh -- for the tests of raftctl archive; sourced after backups/lib.sh.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables are from lib.sh, and for the tests
archive=$dir/archive

# start_archiver [OPTION...]: its process is `archiver`, and its messages are in node.archiver.log.
start_archiver() {
    "$raftctl" archive "$archive" -every 1s "$@" >>node.archiver.log 2>&1 </dev/null &
    archiver=$!
    pids[archiver]=$archiver
}

# end_archiver SIGNAL: sets exit_status.
end_archiver() {
    kill "-$1" "$archiver"
    wait_for "$patience" is_gone "$archiver" || kill_own "$archiver"
    wait "$archiver" 2>/dev/null
    exit_status=$?
    unset 'pids[archiver]'
} 2>/dev/null

# restart_for_base [OPTION...]: a new archiver takes a base after a recorded change of users.
restart_for_base() {
    eventually "the change of users is archived" 10 has_archived "$(applied_of 1)"
    end_archiver TERM
    start_archiver "$@"
}

# while_paused COMMAND...: for a command that lists the archive and then opens its files. A running
# archiver would rename the open file in between.
while_paused() {
    local status
    kill -STOP "$archiver"
    wait_for "$patience" is_paused archiver && "$@"
    status=$?
    kill -CONT "$archiver"
    return $status
}

# search GREP-ARGUMENT...: in the files of changes of a running archiver.
search() {
    while_paused find "$archive" -name '*.jsonl' -exec grep -h "$@" {} +
}

archiver_said() { # EXTENDED-REGEX
    grep -qE "$1" node.archiver.log
}

# save NAME: takes the real backup NAME.dump, and sets `revision` to its revision.
save() {
    ctl backup "$1.dump"
    revision=$(PYTHONPATH=$top/tests/nemesis python3 -Bc \
        'import archives, sys; print(archives.read_backup(sys.argv[1]).revision)' "$1.dump")
}

gauge() { # NAME
    sed -n "s/^raftd_archive_$1{.*} //p" "$archive/archive.prom" 2>/dev/null
}

has_passed_time() { # SECONDS
    [ "$(gauge newest_timestamp_seconds)" -gt "$1" ] 2>/dev/null
}

has_archived() { # REVISION
    [ "$(ctl backup -archive "$archive" -list -json 2>/dev/null | tail -n 1 | grep -oP '"last_revision":\K\d+')" -ge "$1" ] 2>/dev/null
}

# rebuilds NAME [OPTION...]: whether the archive gives the same backup as NAME.dump.
rebuilds() {
    ctl backup -archive "$archive" "${@:2}" rebuilt.dump >>raftctl.log &&
        python3 "$top/tests/nemesis/archives.py" same "$1.dump" rebuilt.dump
}

has_each_change_once() {
    python3 "$top/tests/nemesis/archives.py" changes "$archive"
}

has_bases() { # COUNT
    [ "$(find "$archive" -name '*.dump' 2>/dev/null | wc -l)" -eq "$1" ]
}

gateway() { # METHOD JSON
    curl -fsS -m "$patience" -o /dev/null "$(at 1)/v3/$1" -d "$2"
}
