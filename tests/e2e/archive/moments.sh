#!/usr/bin/env bash
# The job of an archive, as in raftd-recovery(7): it records a cluster, the cluster is lost, and any
# moment comes back. Then a new cluster appears at the same address, files are corrupted, and days
# pass. faults.sh has the archiver's own failures, and tests/ctl/test_archive the rules.
. "$(dirname "$0")/../etcd/lib.sh"
begin 13
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
. "$top/tests/e2e/operations/lib.sh"
PATH=${raftctl%/*}:$PATH
RAFTCTL_SERVERS=$(at 1)
archive="$dir/an archive"

gives 64 'with a unit' archive "$archive" -keep 30
gives 64 'at least 1s' -keep 7d archive "$archive" -every 0.1s
gives 74 'No such file' backup -archive "$archive" none.dump
gives 1 'is not an archive' backup -archive . -list

# ---- recording ----

mkdir bucket
cat >upload <<'END'
#!/bin/sh
[ -e accepts ] || { echo "the bucket is closed" && exit 1; }
cp "$1" bucket/ && echo "${1##*/}" >>uploaded
END
chmod +x upload
read -ra options < <(example archive.env | sed -n 's/^ARCHIVE_OPTIONS=//p')
start_archiver "${options[@]}" -command ./upload
start 1
eventually "a member is ready" 10 ready 1
eventually "the archiver, which has waited for it, takes a base" 10 has_bases 1
gives 2 'another raftctl archive is writing' archive "$archive"

ctl put app/colour blue
ctl put app/colour green -ttl 3600.5s
noise 3000 | ctl put 'app/%00%FF'
gateway lease/grant '{"ID":7,"TTL":3600}'
gateway lease/grant '{"ID":8,"TTL":3600}'
gateway kv/put '{"key":"bGVhc2Vk","value":"MQ==","lease":7}'
save first
first=$revision
post_lines 1 /txn '{"key":"app/a","value":"1"}' '{"key":"app/b","value":"2"}' '{"key":"app/colour","delete":true}'
save second
eventually "the changes are archived" 5 has_archived "$revision"
check "the newest moment is rebuilt while the archiver runs" rebuilds second
check "so is the revision before a transaction" rebuilds first -before "$revision"
check "and a revision by its number" rebuilds first -revision "$first"
HOME=$dir while_paused type_example archive-recover "s|/var/lib/raftd-archive|'$archive'|; s/4711/$revision/"
cd "$dir" || exit
matches "the manual's search finds the values" 'deleted.*changed: "green".*created: "blue"' "$typed"
check "and its backup is that of the moment" python3 "$top/tests/nemesis/archives.py" same first.dump moment.dump

ctl user add web write:app/ >/dev/null 2>&1
restart_for_base "${options[@]}" -command ./upload
eventually "a new archiver takes a base after a change of users" 10 has_bases 2
save good
eventually "the archive's time goes on while the cluster is idle" 10 has_passed_time "$EPOCHSECONDS"
good_time=@$EPOCHREALTIME
pause 0.01
ctl del -prefix app/ -yes >/dev/null
gateway lease/revoke '{"ID":7}'
ctl put after 1
save last
last=$revision
ctl compact "$last" -yes >/dev/null
# The compaction takes a log index and changes no key, so the archive can end at either revision.
newest="($last|$(applied_of 1))"
eventually "the deletion is archived" 5 has_archived "$last"
matches "the files can be searched" '"key":"app/a","etag":[0-9]+,"time":"20.*"client":"[0-9.:]+","deleted":true' \
    "$(search app/a)"
deleted_at=$(search -oP '"key":"app/a".*"time":"\K[^"]+(?=.*deleted)')
check "the millisecond before a change gives the state before it" \
    rebuilds good -before "$(date -u -d "$deleted_at - 0.001 seconds" +%FT%T.%3NZ)"
ctl backup -archive "$archive" -before "$deleted_at" deleted.dump >/dev/null
gives 1 '' get app/a -from deleted.dump # as with get -at
equals "a base among unclosed changes is no gap" 0 "$(gauge gaps)"
check "the files have each change once" has_each_change_once
check "the metrics are well formed" metrics_are_well_formed "$archive/archive.prom"
mapfile -t names < <(grep -oE 'raftd_archive_[a-z_]+' "$top/scripts/alerts/raftd.rules.yml" | sort -u)
for name in "${names[@]}"; do
    check "the archive has $name, which an alert uses" grep -q "^$name{" "$archive/archive.prom"
done
equals "raftd-metrics(7) has the archive's metrics" "$(grep -oP '^raftd_archive_\w+' "$archive/archive.prom" | sort)" \
    "$(grep -oP '^\.It Sy \Kraftd_archive_\w+' "$top/man/raftd-metrics.7" | sort)"
prints_nothing "only the owner can read the data" while_paused find "$archive" \( -name '*.dump' -o -name '*.jsonl' \) -perm /077

# ---- uploads ----

check "a failed upload is reported with its cause" archiver_said 'cannot upload .*status 1: the bucket is closed'
check "and counted" [ "$(gauge uploads_waiting)" -gt 0 ]
touch accepts
has_uploaded_all() {
    [ "$(find "$archive" -name '*-k*' -printf '%f\n' | sort)" = "$(sort uploaded 2>/dev/null)" ] &&
        [ "$(cat "$archive"/*open.jsonl | grep -c '"key"')" = 0 ]
}
eventually "each closed file is uploaded once" 30 has_uploaded_all
end_archiver TERM
equals "SIGTERM ends the archiver" 143 "$exit_status"

# ---- the loss of the cluster ----

lose_disk 1
gives 0 "^saved the backup of 20.*: revision $newest, 1 key$" backup -archive bucket newest.dump
archive=bucket check "the uploaded files give the moment before the deletion, with its users" \
    rebuilds good -before "$good_time"
check "raftd verifies that backup" "$raftd" verify rebuilt.dump
check "and converts it" "$raftd" convert rebuilt.dump for-etcd.db
cp rebuilt.dump moment.dump
gives 1 'first usable base is later.*nearest later moment.*use -before 20' backup -archive bucket -before 1h early.dump
gives 1 "it ends earlier.*nearest earlier moment.*revision $newest\>" backup -archive bucket -before $((last + 99)) late.dump
prints_nothing "a failure writes no file" find . -name 'early.dump*' -o -name 'late.dump*'

# ---- a new, empty cluster at the same address ----

before=$(find "$archive" -name '*-k*' | sort)
start 1
eventually "an empty member is ready" 10 ready 1
start_archiver -command ./upload -keep 1s
eventually "the archiver takes its base" 10 has_bases 3
gives 0 $'FROM .*CLUSTER\n20.*\n\\(gap: the cluster was replaced\\)\n20' backup -archive "$archive" -list
check "the newest moment is still that of the old cluster" rebuilds last
gives 0 'Done' restore -prefix app/ moment.dump -yes
equals "a prefix is restored from the rebuilt backup" 2 "$(ctl get app/b)"
ctl user add ops admin >/dev/null 2>&1
restart_for_base -command ./upload -keep 1s
has_replaced_empty_base() {
    has_bases 3 && [ "$(find "$archive" -name '*-k3.dump' | wc -l)" = 1 ]
}
eventually "a base of the new cluster expires" 20 has_replaced_empty_base
prints_nothing "no file of the old cluster expires" comm -23 <(echo "${before:?}") <(find "$archive" -type f | sort)
prints_nothing "a restart uploads nothing again" eval 'sort uploaded | uniq -d'
gives 0 'also has the earlier cluster.*use -before .*3 keys' backup -archive "$archive" new.dump
check "the old cluster's moments remain" rebuilds good -before "$good_time"
end_archiver TERM
lose_disk 1

# ---- missing and corrupt files ----

# in_copy WHAT EXTENDED-REGEX COMMAND...: runs it in a copy of the old cluster's files.
in_copy() {
    rm -rf copy && mkdir copy && xargs -d '\n' cp -t copy <<<"$before"
    (cd copy && "${@:3}")
    said=$(ctl backup -archive copy broken.dump 2>&1)
    equals "the newest moment fails after $1" 1 $?
    matches "the message about $1 names the nearest moment" "$2.*nearest earlier moment is .*: use -before 20" "$said"
    prints_nothing "no backup is written after $1" find . -name 'broken.dump*'
    check "the named moment is available after $1" \
        ctl backup -archive copy -before "$(grep -oP 'earlier moment.*use -before \K.*' <<<"$said")" named.dump
}
deletion=$(cd "$archive" && grep -l '"key":"after"' ./*.jsonl)
in_copy "a flipped bit" 'line [0-9]+: ' flip_bit "$deletion" $(($(grep -b '"key":"after"' "$archive/$deletion" | cut -d : -f 1) + 9))
in_copy "a truncation" 'is truncated' truncate -s 150 "$deletion"
corrupt_open_file() {
    local open=${deletion%-r*}-open.jsonl
    mv "$deletion" "$open"
    echo '{"revision":99999}' >>"$open"
    flip_bit "$open" $(($(grep -b '"key":"after"' "$open" | cut -d : -f 1) + 9))
}
in_copy "corruption within the open file" 'checksum does not match' corrupt_open_file
lose_but_keep_next() {
    rm "$deletion"
    touch "$(sed -E 's/-r[0-9]+(-r[0-9]+)-.*/\1-open.jsonl/' <<<"$deletion")"
}
in_copy "the loss of a file" 'a file is missing' lose_but_keep_next
rm -rf copy && mkdir copy && xargs -d '\n' cp -t copy <<<"$before"
flip_bit copy/*-k4.dump 2000
gives 0 'checksum|hash' backup -archive copy rebuilt.dump
equals "an earlier base replaces a corrupt one" 1 "$(ctl get -from rebuilt.dump after)"

# ---- a restored cluster; leases; days ----

archive=$dir/days
check "raftd restores a new cluster from the rebuilt backup" "$raftd" restore moment.dump node.1
with_clock start 1
eventually "it is ready" 10 ready 1
equals "it has the keys from before the deletion" 2 "$(ctl get app/b)"
matches "and the key's lease" '^(59m|1h)' "$(ctl ttl leased)"
with_clock start_archiver -keep 3d
eventually "it gets a base" 10 has_bases 1

# on_day N: moves both clocks, and waits for the archiver to notice.
on_day() {
    echo "1 $(($1 * 86410))" >clock.new && mv clock.new clock
    eventually "the archive reaches day $1" 10 has_passed_time $((EPOCHSECONDS + $1 * 86410))
}
on_day 1
check "a day without changes needs no base" has_bases 1
ctl put day 1
eventually "a change after a day causes one" 10 has_bases 2
ctl put day 1.5
save noon
on_day 2
eventually "and so does the next day" 10 has_bases 3
on_day 4
eventually "the first base expires when no kept moment needs it" 10 has_bases 2
check "the oldest kept day is whole" rebuilds noon -revision "$revision"
end_archiver TERM
finish
