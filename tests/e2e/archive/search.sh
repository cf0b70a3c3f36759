#!/usr/bin/env bash
# raftctl history -archive. Its specification is raftctl history against a cluster that still has
# the changes. Then the archive loses files, gains others, and the cluster compacts its history.
. "$(dirname "$0")/../etcd/lib.sh"
begin 13
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
export RAFTCTL_SERVERS
RAFTCTL_SERVERS=$(at 1)

for user in admin:admin alice:read:app/,write:app/; do
    ctl token "${user%%:*}" -out "${user%%:*}.token" | sed "s| - | ${user#*:} |" >>users
done
chmod 600 users
export RAFTCTL_TOKEN_FILE=$dir/admin.token

start_member() {
    WRONG_CLOCK=$dir/wrong with_clock start 1 -users users
    eventually "the member is ready" 10 ready 1
}

write() { # KEY VALUE [OPTION...]: sets `revision`.
    revision=$(ctl put "$@" -json | grep -oP '"etag":\K\d+')
}

# write_all PREFIX VALUE COUNT: in one transaction.
write_all() {
    seq -f "{\"key\":\"$1%03g\",\"value\":\"$2\"}" "$3" |
        curl -fsS -m "$patience" -o /dev/null -H "Authorization: Bearer $(<admin.token)" --data-binary @- "$(at 1)/txn"
}

is_closed() {
    find "$archive" -name '*-k*.jsonl' -exec grep -l "\"etag\":$revision," {} + | grep -q .
}

end_file() {
    eventually "a file ends after revision $revision" 10 is_closed
}

# answer ARGUMENT...: prints the rows, the hint at the next page, and the exit status.
answer() {
    ctl history "$@" 2>notes
    echo "status $?"
    grep -o 'add -before.*' notes
}

# agrees ARGUMENT...: as a table and as JSON. The search gets neither a server nor credentials.
agrees() {
    local form
    for form in '' -json; do
        answer "$@" $form >live
        RAFTCTL_SERVERS=localhost:1 RAFTCTL_TOKEN_FILE='' answer -archive "$archive" "$@" $form >archived
        check "${archive##*/} agrees with the cluster: $* $form" diff live archived
    done
    check "and that has rows" grep -q '^status 0' live
}

# ---- a history of all kinds of changes ----

start_member
write app/old $'one\ntwo\n'
write app/gone 'in the base' -ttl 3600.5s
write_all many/ 0 150
start_archiver -keep 1d
eventually "the archive has a base" 10 has_bases 1
write start 1
start=$revision
write app/old $'one\nthree\n' -token-file alice.token
first_change=$revision
ctl del app/gone >/dev/null
write 'app/a b"%25' "\"quoted\" \\ é"
noise 300 | ctl put 'app/%00%FF/../x'
write_all many/ 1 250
write app/brief 1 -ttl 1s
end_file
first_file=$(grep -l '"key":"app/old"' "$archive"/*-k*.jsonl)
middle=$revision
middle_time=@$EPOCHREALTIME
eventually "a key expires" 10 says 'expired' history app/brief
write app/old $'one\nthree\n'
write 'app/a b"%25' second -token-file alice.token
write_all many/ 2 120
write lost 1
lost=$revision
end_file
lost_file=$(grep -l '"key":"lost"' "$archive"/*-k*.jsonl)
ctl del -prefix many/1 -yes >/dev/null
write lost 2
write app/gone again
end_file

# The clock is a minute behind for one write, and then a week ahead for three files.
write clock before
before_errors=@$EPOCHREALTIME
for error in 0 -60 0 604800 604801 604802 0; do
    echo $error >wrong
    write clock "error $error"
    [ $error = 0 ] || end_file
done
after_errors=@$EPOCHREALTIME
write last 1
after_last=@$EPOCHREALTIME
for _ in 1 2; do
    write last again
    end_file
done
last=$revision
eventually "all is archived" 10 has_archived "$last"

all=(-since $((start - 1)) -limit 1000)
agrees "${all[@]}"
agrees "${all[@]}" -diff
agrees -limit 3
agrees -diff
agrees 'app/a b"%25'
agrees app/old -diff "${all[@]}"
agrees app/gone "${all[@]}"
agrees -prefix app/ -prefix many/1 -prefix app/o "${all[@]}"
agrees -prefix 'app/%00' -diff
agrees -user alice
agrees -kind 'Expired, deleted' -diff -limit 200
agrees -kind created "${all[@]}"
agrees -kind changed -prefix many/ -limit 1
agrees -revision $((middle - 1)) -limit 130
agrees -before $((middle - 1)).130 -diff -limit 122
agrees -before $((middle - 1)).130 -limit 2
agrees -before $((lost - 1)).5 -prefix many/11 -diff -limit 7
agrees -before "$middle" -limit 2
agrees -since "$start" -until "$middle"
agrees -since "$middle_time" -limit 100
agrees -since "$start" -until "$middle_time"
agrees -since "$before_errors"
agrees -since "$before_errors" -until "$after_errors"
agrees -since "$after_errors"
agrees -since "$start" -until "$after_last"
end_archiver TERM

gives 1 "no matching change of this key in the archive.*ends with revision $last .*begins after revision $((start - 1))\$" \
    history -archive "$archive" none
gives 0 '^REVISION.*created app/brief$' history -archive "$archive" -since $((middle - 1)) -until "$middle"
gives 1 'archive ends with revision' history -archive "$archive" -revision $((last + 1))
gives 1 'archive begins after revision' history -archive "$archive" -until 1h
gives 64 'kind takes' history -archive "$archive" -kind lost
gives 64 'later than' history -archive "$archive" -since 9 -until 8
gives 64 'before takes' history -archive "$archive" -before 1.2.3
gives 64 'only with -archive' history -cluster 1

# ---- files that are missing or corrupt ----

whole=$archive
archive=$dir/copy
copy() {
    rm -rf copy && cp -r "$whole" copy
}

copy
rm copy/*.dump
agrees "${all[@]}"
agrees app/old -diff -since "$first_change"
gives 0 '"previous_compacted":true.*lacks the previous value for 1 change$' \
    history -archive copy -revision "$first_change" -json

copy
bases=(copy/*.dump)
flip_bit "${bases[0]}" "$(grep -abo two "${bases[0]}" | cut -d : -f 1)"
gives 2 '\.dump, .*"previous_compacted":true' history -archive copy -revision "$first_change" -json

copy
rm "copy/${lost_file##*/}"
gives 1 "lacks the changes after revision .*, up to revision $lost: a file is missing" \
    history -archive copy -revision "$lost"
gives 2 'changes of that period are missing' history -archive copy -prefix many/100
gives 0 '"previous_compacted":true' history -archive copy -json -prefix many/100 -diff -limit 1 -force=incomplete
agrees -since "$lost"
equals "a gap outside the range is not named" 0 "$(grep -c 'lacks the changes' notes)"

copy
flip_bit "copy/${lost_file##*/}" $(($(grep -b '"key":"lost"' "$lost_file" | cut -d : -f 1) + 9))
gives 2 "checksum does not match.*up to revision $lost: a file is corrupt" history -archive copy -revision "$lost"
gives 2 'changed app/old' history -archive copy "${all[@]}"
agrees -since "$start" -until "$middle"
: >"copy/${first_file##*/}"
gives 2 'is truncated' history -archive copy -revision "$first_change"

copy
newest=$(find copy -name '*.jsonl' | sort | tail -n 1)
[[ $newest == *-open.jsonl ]] || mv "$newest" "${newest%-r*}-open.jsonl"
echo "{\"key\":\"torn\",\"etag\":$last,\"value\":\"\"}" >>"$(echo copy/*-open.jsonl)"
agrees -diff

# ---- other series ----

# record DIRECTORY KEY...: a series of its own, which has a write of each key.
record() {
    local key archive=$dir/$1
    start_archiver -keep 1d
    eventually "$1 has a base" 10 has_bases 1
    for key in "${@:2}"; do write "$key" "$1"; done
    eventually "and the changes" 10 has_archived "$revision"
    end_archiver TERM
}

archive=$whole
start_archiver -keep 1d
pids[first]=$archiver
record second lost app/old
archiver=${pids[first]}
write app/old 'only in the first'
eventually "the first archiver goes on" 10 has_archived "$revision"
end_archiver TERM
unset 'pids[first]'
copy
cp second/*.{dump,jsonl} copy
archive=$dir/copy
agrees "${all[@]}" -diff

stop 1
cp -r node.1 reverted
start_member
record abandoned a1 a2 a3 a4
stop 1
rm -r node.1 && mv reverted node.1
start_member
record later b1 b2
cp {abandoned,later}/*.{dump,jsonl} copy
agrees "${all[@]}" -diff
check "a history that the cluster has lost is named" grep -q 'two histories after revision' notes

# ---- advice after a compaction ----

ctl compact "$revision" -yes >/dev/null
gives 1 'add -archive DIR' history app/old
gives 2 'in an archive' get app/old -at "$start"
gives 2 'You need an administrator' undo -prefix app/ -to "$start" -token-file alice.token
gives 2 "raftctl backup -archive DIR -before $first_change before-$first_change.dump" undo -prefix app/ -to "$start"
check "an administrator is not sent to one" test "${said/administrator/}" = "$said"
RAFTCTL_TOKEN_FILE='' gives 0 saved backup -archive "$whole" -before "$first_change" before.dump
gives 0 Done restore -prefix app/ before.dump -yes -skip-ttl -token-file alice.token
equals "these steps undo the change" $'one\ntwo' "$(ctl get app/old)"

# ---- another cluster ----

lose_disk 1
start_member
record other new
cp other/*.{dump,jsonl} copy
gives 2 '2 clusters.*use -cluster [0-9]+.*use -cluster [0-9]+$' history -archive copy
gives 0 'created new' history -archive copy -cluster "${said##* }"
finish
