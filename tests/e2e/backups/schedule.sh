#!/usr/bin/env bash
# Backups by schedule: when a member writes one and when not, which it removes, and what it says.
. "$(dirname "$0")/../lib.sh"
begin 3
. "$top/tests/e2e/backups/lib.sh"

# ---- options ----

refused() { # EXTENDED-REGEX OPTION...
    matches "raftd ${*:2} is refused" "$1.* 64$" "$("$raftd" -check "${@:2}" data 2>&1 | tr '\n' ' '; echo "${PIPESTATUS[0]}")"
}

mkdir -p data && ln -s data link
for inside in data data/ ./data/a/b link/backups "$dir/missing/../data/backups"; do
    refused 'is inside DATADIR' -backup-dir "$inside"
done
refused 'need -backup-dir' -backup-command true
refused 'need -backup-dir' -backup-every 1h
refused 'need -backup-dir' -backup-keep 24
refused 'need -backup-dir' -backup-keep-daily 0
refused 'need -backup-dir' -backup-keep-weekly 4
refused 'with its unit' -backup-dir b -backup-every 3600
refused 'from 1 to 10000' -backup-dir b -backup-keep 0
check "a directory whose name only begins so is taken" "$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -backup-dir data-backups data
check "and -check has not made it" [ ! -e data-backups ]

matches "-check rejects a URL" 'is a URL.*-backup-command.*1$' "$("$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -backup-dir s3://b/c data 2>&1; echo $?)"
start 1 -backup-dir s3://b/c -backup-every 1s
eventually "a member reports it" 10 status_has 1 'backup_fails[^}]*is a URL'
check "and creates no directory" [ ! -e s3: ]
stop 1

start 1 -backup-dir defaults
eventually "by default there is one each hour" 10 status_has 1 '"every_ms":3600000,"count":1,'
stop 1
rm -r node.1

# ---- one member ----

start_saving 1 -backup-keep 3
eventually "the first backup is written at once" 10 has 1:0
equals "for the member's user alone" "700 600" "$(stat -c %a "$directory" "$directory"/*.dump | xargs)"
check "it looks again" has_checked_again 1
equals "and writes none, since nothing has changed" 1:0 "$(summary)"
gives 0 'backups: kv1 has 1, the newest from [0-9ms]+ ago; nothing had changed [0-9]+s ago' status

other_files=(notes.txt "$(files).gz" "$(files | sed 's/-c[0-9]*-/-c7-/')" "$(files | sed 's/kv1/kv1.copy/')"
    "$(files | sed 's/-n1-/-n01-/')")
for name in "${other_files[@]}"; do echo mine >"$directory/$name"; done
ln -s "$dir/link" "$directory/$(files 'c*[0-9][0-9]-n1-*kv1' | sed 's/-n1-/-n0-/')"
own="c$(number_of 1 cluster)-n[1-9]*-kv1"
put 1 a && eventually "a change brings the second" 10 has "1:0 2:1" "$own"
put 1 b && eventually "and the third" 10 has "1:0 2:1 3:2" "$own"
put 1 c && eventually "the fourth displaces the first" 10 has "2:1 3:2 4:3" "$own"
equals "other people's files stay" "mine mine mine mine mine" "$(cd "$directory" && cat "${other_files[@]}" | xargs)"
check "and a link with such a name" [ -L "$(echo "$directory"/*-n0-*)" ]
(cd "$directory" && rm "${other_files[@]}" ./*-n0-*)
matches "raftd verify checks the directory" '^(.*: a whole dump of cluster [0-9]+: [123] keys? .*){3}$' "$("$raftd" verify "$directory")"

http POST 1 /v3/lease/grant -d '{"TTL":3600}'
eventually "a lease is a change, though it has no revision" 10 has "3:2 4:3 5:3"

flip_bit "$directory/$(files '-n5-*')" 250
eventually "a corrupt backup does not count as current" 10 has "4:3 5:3 6:3"
"$raftd" verify "$directory" >verify.out
equals "raftd verify finds it" "1 2" "$? $(grep -c 'a whole dump' verify.out)"

gives 0 '' del -all -yes
eventually "a backup without keys displaces none" 10 has "4:3 5:3 6:3 7:0"
put 1 d && eventually "the next with keys does" 10 has "6:3 7:0 8:1"
eventually "the status has the newest" 10 status_has 1 \
    '"backups":\{"every_ms":1000,"count":3,"newest":\{"time":"20[^"]*","revision":[0-9]+,"age_ms":[0-9]+\},"checked_ms":[0-9]+,"failures":0,"command_failures":0,"oldest":\{"time":"20[^"]*","revision":[0-9]+\}\}'
equals "and the metrics" "3 1 0" "$(for m in s _interval_seconds _failures_total; do metric_of 1 raftd_backup$m; done | xargs)"

gives 0 '' user add web-shop read
eventually "a new user is a change" 10 has "7:0 8:1 9:1"
check "and is in the backup" grep -q web-shop "$directory/$(files '-n9-*')"
check "it looks again" has_checked_again 1
equals "and finds the users unchanged" "7:0 8:1 9:1" "$(summary)"

# ---- restarts and clocks ----

# redate WHEN: gives the newest backup another time.
redate() {
    local old
    old=$(files | tail -n 1)
    mv "$directory/$old" "$directory/raftd-$(date -u -d "$1" +%Y%m%dT%H%M%SZ)-${old#raftd-*-}"
}

stop 1
redate '30 minutes ago'
start_saving 1 -backup-keep 3 -backup-every 1h
put 1 e
eventually "after a restart the newest has its age" 10 status_has 1 '"age_ms":(18|19|2[0-9])[0-9]{5}\}'
check "also in the metric" [ "$(metric_of 1 raftd_backup_age_seconds)" -ge 1800 ]
equals "and the start has made none" "7:0 8:1 9:1" "$(summary)"
kill9 1
redate '3597 seconds ago'
start_saving 1 -backup-keep 3 -backup-every 1h
eventually "the next comes an hour after the last, not after the start" 10 has "8:1 9:1 10:2"
put 1 f
stop 1
redate '10 years'
start_saving 1 -backup-keep 1 -backup-every 1h
eventually "one from the future neither delays the next nor outlasts it" 10 has 11:3
stop 1

echo '1 0' >clock
with_clock start_saving 1 -backup-keep 2
echo '1 -86400' >clock
is_yesterday() {
    put 1 g "$SRANDOM" && pause 0.2 && [[ $(files | tail -n 1) == raftd-$(date -u -d yesterday +%Y%m%d)T* ]]
}
displaces_today() {
    is_yesterday && ! has_any '-n11-*'
}
eventually "backups go on when the clock is set back by a day" 10 is_yesterday
eventually "and displace those with later times" 10 displaces_today
stop 1

# ---- old files that are copied back ----

mv "$directory" aside
start_saving 1 -backup-keep 2
eventually "serial numbers begin again in a new directory" 10 has 1:4
put 1 h && eventually "and go on" 10 has "1:4 2:5"
stop 1
cp aside/*.dump "$directory"
start_saving 1 -backup-keep 1
eventually "old files with higher numbers do not displace the newest" 10 has 2:5
stop 1

for option in -backup-keep-daily -backup-keep-weekly; do
    redate '20 days ago'
    old=$(files | tail -n 1)
    start_saving 1 -backup-keep 1 $option 2
    put 1 h $option
    check "it checks again" has_checked_again 1
    check "and again" has_checked_again 1
    check "$option keeps an older one" [ -e "$directory/$old" ]
    stop 1
    rm "$directory/$old"
done

# ---- extra backups ----

request() { # VALUE
    put 1 h "$1"
    RAFTCTL_SERVERS=$(at 1) gives 0 'kv1: revision' backup -now
}
marks() {
    find "$directory" -name '.raftd-*.extra' -printf '%f\n' | grep -oP -- '-n\K[0-9]+(?=-r)' | sort -n | xargs
}

rm -r "$directory"
start_saving 1 -backup-keep 2
eventually "there is a scheduled backup" 10 has 1:5
put 1 h second && eventually "and a second one" 10 has "1:5 2:5"
for round in 1 2; do
    stop 1
    start_saving 1 -backup-keep 2 -backup-every 1h
    for value in a b c; do request $round$value; done
done
equals "requests displace only each other, also after a restart" "1:5 2:5 7:5 8:5" "$(summary)"
equals "and no mark outlasts its backup" "7 8" "$(marks)"
stop 1
start_saving 1 -backup-keep 2
eventually "the last one serves as the next scheduled backup" 10 has "2:5 7:5 8:5"
put 1 h third && eventually "extra backups expire too" 10 has "8:5 9:5"
stop 1

redate '50 minutes ago'
echo '1 0' >clock
with_clock start_saving 1 -backup-keep 2 -backup-every 1h
request fourth
put 1 h fifth
stop 1
echo '1 900' >clock
with_clock start_saving 1 -backup-keep 2 -backup-every 1h
eventually "a request does not delay the schedule" 10 has "9:5 10:5 11:5"
stop 1

# ---- compressed values ----

# The store's hash covers the compressed bytes, and that of a backup the plain ones.
start_saving 1 -backup-keep 2
check "values of all kinds are written" put_samples 1 kinds first
eventually "and are in a backup" 10 has_any '-k9-*'
check "it looks again" has_checked_again 1
before=$(files)
check "and again" has_checked_again 1
check "and a third time" has_checked_again 1
equals "an unchanged store with compressed values gets no further backup" "$before" "$(files)"
serial=$(summary | sed 's/.* //; s/:.*//')
http POST 1 /v3/lease/grant -d '{"TTL":3600}'
eventually "but it gets one after a change without a revision" 10 has_any "-n$((serial + 1))-*"
stop 1

# ---- a cluster that has formed again, under the same name ----

before=$(files)
rm -r node.1
start_saving 1 -backup-keep 1
put 1 new
eventually "the new cluster has its own" 10 has_any "c$(number_of 1 cluster)-*-k1-kv1"
check "it looks again" has_checked_again 1
equals "those of the old one stay" "$before" "$(files | grep -v "c$(number_of 1 cluster)-")"
gives 0 'also contains backups of other or earlier clusters' backup -list
answers GET 1 "/backups/${before##*$'\n'}" 404
stop 1

# ---- members that share a directory, and do not know the present ----

rm -r "$directory" node.1
start_saving 1 -backup-keep 1
put 1 first
start_saving 2 -backup-keep 1 -join "$(at 1)"
start_saving 3 -backup-keep 1 -join "$(at 1)" -learner
eventually "both have a vote" 10 has_voters "$(port 1)" 2
each_has() { # KEYS
    pause 0.1
    [ "$(files | sed 's/.*-k\([0-9]\)/\1/' | sort | xargs)" = "$1-kv1.dump $1-kv2.dump $1-kv3.dump" ]
}
put 1 second
eventually "each member keeps its own" 10 each_has 2
stop 1
for n in 2 3; do
    eventually "member $n says that it makes none without a leader" 20 status_has $n \
        '"code":"backup_overdue","severity":"warning","stops_writes":false,"message":"a backup is overdue, because no leader'
done
rm "$directory"/*-kv2.dump
start_saving 1 -backup-keep 1
eventually "and makes one when there is a leader again" 10 each_has 2
eventually "which ends the condition" 10 status_has 2 '"conditions":\[\]'

stop 2
stop 1
check "a record of member 2 is corrupt" "$build/tests/e2e/tools/corrupt_store" bit node.2/kv first 70
rm "$directory"/*-kv2.dump
start 2 -backup-dir "$directory" -backup-every 1s
eventually "it quarantines its store" 20 status_has 2 '"map_trusted":false'
prints_nothing "and has made no backup of it" files kv2
start_saving 1 -backup-keep 1
eventually "it makes one of the leader's snapshot" 30 each_has 2
check "all are sound" "$raftd" verify "$directory"
finish
