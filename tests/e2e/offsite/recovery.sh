#!/usr/bin/env bash
# raftd-offsite fetch and check, on good and bad days. A directory stands for the bucket.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/operations/lib.sh"
PATH=$(realpath "$build"):$programs/usr/bin:$PATH
need_programs rclone age zstd script
begin 2
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
. "$top/tests/e2e/offsite/lib.sh"
export OFFSITE_REMOTE=$dir/bucket TMPDIR=$dir/scratch RAFTCTL_SERVERS
RAFTCTL_SERVERS=$(at 1)
mkdir bucket scratch
touch rclone.conf
age-keygen -o offsite.key 2>/dev/null
age-keygen -y offsite.key >recipients

has_copy() { # PATTERN
    compgen -G "bucket/$1.zst.age" >/dev/null
}

# change VALUE: sets `revision`, and waits for the upload.
change() {
    ctl put app/colour "$1"
    revision=$(ctl get app/colour -json | grep -oP '"etag":\K\d+')
    eventually "$1 is uploaded" 20 has_copy "*-r*0$revision-2*.jsonl"
}

# afresh: the bucket is as it was after the uploads.
afresh() {
    rm -r bucket
    cp -a intact bucket
}

# fetches VALUE EXTENDED-REGEX [OPTION...]
fetches() {
    rm -f got.dump
    offsite 0 "$2" fetch -identity offsite.key "${@:3}" got.dump
    equals "the backup has $1" "$1" "$(ctl get -from got.dump app/colour)"
}

seal() { # OBJECT, and its content on standard input
    zstd -q | age -R recipients >"$1"
}

# seal_scheduled FILE TIME [KEYS]: as a member would have at that time. The name is `scheduled`.
seal_scheduled() {
    scheduled=bucket/raftd-$(date -u -d "$2" +%Y%m%dT%H%M%SZ)-c$cluster-n1-r$revision-k${3:-3}-kv1.dump.zst.age
    seal "$scheduled" <"$1"
}

start 1
eventually "a member is ready" 10 ctl ready
cluster=$(ctl info -json | grep -oP '"cluster":\K\d+' | head -n 1)
offsite 1 'has no backups' check -identity offsite.key
save empty
seal_scheduled empty.dump now 0
offsite 0 ' 0 keys.*same keys now.*has passed' check -identity offsite.key
RAFTCTL_SERVERS=$(at 2) RAFTCTL_TIMEOUT=0.1s offsite 1 'the copy has no keys' check -identity offsite.key
rm "$scheduled"
gateway lease/grant '{"ID": 7, "TTL": 3600}'
gateway kv/put '{"key": "bGVhc2Vk", "value": "dg==", "lease": 7}'
printf '\0\377' | ctl put $'odd "\n,"ttl":1'
start_archiver -command "$program"
eventually "the first base is uploaded" 20 has_copy '*.dump'
change red
red=$revision
change green
green=$revision
ctl user add web read >/dev/null 2>&1
restart_for_base -command "$program"
eventually "and a second one" 20 has_copy "*-r*0$green-r*.dump"
change blue
end_archiver TERM
save blue
cp -a bucket intact
bases=(bucket/*.dump.zst.age)
last=$(echo bucket/*"0$revision"-2*.jsonl.zst.age)

# ---- fetch ----

fetches blue '^saved the backup'
offsite 0 '^saved the backup' fetch -identity offsite.key -keys-only keys.dump
equals "-keys-only leaves out the users" 0 "$("$raftd" verify keys.dump | grep -c 'has 1 user')"
offsite 64 'needs a name' fetch -identity offsite.key -force none.dump
truncate -s -20 "${bases[1]}"
fetches blue 'cannot decrypt.*other files were used'
offsite 1 'same keys now.*passing over an unusable copy' check -identity offsite.key
head -c -9 blue.dump | seal "${bases[1]}"
fetches blue 'is invalid.*other files were used'
age-keygen -o other.key 2>/dev/null
zstd -q <blue.dump | age -r "$(age-keygen -y other.key)" >"${bases[1]}"
fetches blue 'not the private key.*other files were used'
rm "$last"
fetches green 'other files were used'
truncate -s 0 bucket/*"0$green"-2*.jsonl.zst.age
offsite 64 'not the private key' fetch -identity offsite.key none.dump

afresh
truncate -s -20 "$last"
offsite 3 'cannot decrypt.*usable files end at revision [0-9]+: for that state, add -before' \
    fetch -identity offsite.key none.dump
fetches green 'saved the backup' -before "${said##* }"
seal_scheduled blue.dump '1 hour ago'
offsite 3 'perhaps older users.*-force=incomplete' fetch -identity offsite.key none.dump
fetches blue 'trying the other copies.*by kv1' -force=incomplete
rm "$scheduled"
cp "intact/${last##*/}" "${last%.zst.age}.again-1.zst.age"
fetches blue 'saved the backup'
rm "$last"
fetches blue '^saved the backup'
offsite 0 $'^Periods[^\n]*\nFROM[^\n]*\n20[^\n]*$' list

afresh
seal_scheduled blue.dump '1 minute'
fetches blue '^saved the backup.* by kv1' # for its newer users
truncate -s -20 "$scheduled"
fetches blue 'cannot decrypt raftd-.*trying the other copies.*3 keys$' -force=incomplete
rm "${bases[@]}"
seal_scheduled blue.dump '2 minutes'
fetches blue '^saved the backup.* by kv1'
mv "$last" "${last/0$revision-2/0$((revision + 1))-2}" # as if an election had followed the change
fetches blue '^saved the backup.* by kv1'

afresh
truncate -s -20 "${bases[@]}"
cp "intact/${bases[0]##*/}" bucket/20200101T000000Z-c7-r0000000000000900-r0000000000000900-20200101T000000.000Z-k2.dump.zst.age
offsite 3 'no other base' fetch -identity offsite.key none.dump
prints_nothing "failures leave no file" find . -maxdepth 1 -name 'none.dump*'

# ---- unencrypted copies ----

afresh
planted=bucket/raftd-21000101T000000Z-c$cluster-n9-r$((revision + 9))-k3-kv1.dump
cp blue.dump "$planted"
offsite 64 'is not encrypted.*-unencrypted use.*-unencrypted ignore' fetch -identity offsite.key none.dump
offsite 64 'is not encrypted' check -identity offsite.key
fetches blue '^saved the backup.* by kv1' -unencrypted use
fetches blue '^saved the backup.*3 keys$' -unencrypted ignore
mv "$planted" "bucket/raftd-20200101T000000Z-c$cluster-n1-r1-k3-kv1.dump"
fetches blue '^saved the backup.*3 keys$' # an old one is not needed
age -d -i offsite.key "$last" | unzstd >"${last%.zst.age}"
fetches blue '^saved the backup'
truncate -s -20 "$last"
offsite 3 'cannot decrypt.*usable files end' fetch -identity offsite.key none.dump
rm "$last"
offsite 64 'jsonl is not encrypted' fetch -identity offsite.key none.dump
offsite 64 'jsonl is not encrypted' fetch -identity offsite.key -period none
fetches blue '^saved the backup' -unencrypted use
fetches green '^saved the backup' -unencrypted ignore
sed -i s/Ymx1ZQ/Ymx1YQ/\;s/blue/blua/ "${last%.zst.age}"
offsite 1 'jsonl' fetch -identity offsite.key -unencrypted use none.dump
check "an altered unencrypted copy is not saved" test ! -e none.dump

# ---- the key, and the programs ----

afresh
offsite 64 'other.key is not the private key' fetch -identity other.key none.dump
offsite 64 'recipients is not a private key' fetch -identity recipients none.dump
sed '1s/^/\xef\xbb\xbf/; s/$/\r/' offsite.key >notepad.key
fetches blue '^saved' -identity notepad.key
iconv -t UTF-16 offsite.key >powershell.key
fetches blue '^saved' -identity powershell.key

# on_terminal LINE COMMAND: types LINE for each question.
on_terminal() {
    for _ in 1 2 3 4; do echo "$1"; done | timeout $((30 * slow)) script -qec "$2" /dev/null
}
on_terminal sesame 'age -p -o locked.key offsite.key' >/dev/null
said=$(on_terminal sesame "$program fetch -identity locked.key unlocked.dump")
matches "a key with a passphrase opens the copies" 'saved the backup' "$said"
equals "after one question" 1 "$(grep -o 'Enter passphrase' <<<"$said" | wc -l)"

mkdir beside older
cp "$program" beside
ln -s "$(command -v raftctl)" beside
ln -s "$(type -P false)" older/raftctl
PATH=$dir/older:$PATH program=beside/raftd-offsite offsite 0 '^saved' fetch -identity offsite.key got.dump

# ---- a period ----

values_in() { # DIRECTORY [OPTION...]
    ctl history -archive "$1" app/colour "${@:2}" 2>/dev/null | grep -owE 'red|green|blue' | sort -u | xargs
}

offsite 0 '^RESULT' fetch -identity offsite.key -period whole
equals "the whole archive has every change" "blue green red" "$(values_in whole)"
matches "and is proven" proven "$said"
offsite 64 'whole exists' fetch -identity offsite.key -period whole
offsite 0 '^RESULT' fetch -identity offsite.key -period -since "$revision" late/
equals "a late period begins with the second base" 1 "$(find late -name '*.dump' | wc -l)"
matches "and has its change" blue "$(values_in late)"
mkdir early
offsite 0 '^RESULT' fetch -identity offsite.key -period -before "$red" early
equals "an early period ends with the file that reaches it" red "$(values_in early)"
offsite 0 '^RESULT' fetch -identity offsite.key -period -since 2020-01-01 -before 2100-01-01 wide
check "times select files too" diff -r whole wide
offsite 1 'nothing of that period' fetch -identity offsite.key -period -since 2100-01-01 none
truncate -s -20 "$last"
offsite 3 'cannot decrypt.*not the whole period' fetch -identity offsite.key -period part
equals "the other files are kept" "green red" "$(values_in part)"
afresh
rm bucket/*"0$red"-2*.jsonl.zst.age
offsite 3 'not the whole period' fetch -identity offsite.key -period gap

# ---- check ----

afresh
report=$'^copy: +revision [0-9]+ of cluster '$cluster$', 3 keys\nage: +[0-9]+[sm] \\(20.*Z\\)\nrecovery: +[0-9.]+s .*\ncluster: +'

# The applied index would not do, because it also counts the leader's own entries.
cluster_contents() {
    ctl history -json
    ctl user list -json
    curl -fsS -m "$patience" "$(at 1)/v3/lease/leases" -d '{}' | grep -oP '"leases":.*'
}
contents=$(cluster_contents)
matches "the cluster has a history, a user and a lease" '"revision":.*"web".*"ID":"7"' "$contents"
offsite 0 "${report}has the same keys now.The check has passed" check -identity offsite.key -max-age 1h30m
check "it writes nothing to the bucket" diff -r intact bucket
equals "or to the cluster" "$contents" "$(cluster_contents)"
offsite 64 'takes a time' check -identity offsite.key -max-age 2

mkdir raftd-cluster
cp offsite.key raftd-cluster
echo "$OFFSITE_REMOTE" >raftd-cluster/offsite.remote
OFFSITE_REMOTE='' offsite 0 'has passed' check
mkdir ./-a:b
OFFSITE_REMOTE=$dir/bucket/ TMPDIR=-a:b offsite 0 'has passed' check
read -r _ _ _ _ _ timer < <(named_example offsite-timer "$top/man/raftd-offsite.1")
timer=${timer/ -dir raftd-cluster/} # which is the default, and then keeps RAFTCTL_SERVERS
PATH=${program%/*}:$PATH prints_nothing "the manual's timer is silent" sh -c "$timer 2>&1"
OFFSITE_REMOTE=$dir/intact offsite 64 'give the private key' check
OFFSITE_REMOTE=/elsewhere RAFTCTL_TIMEOUT=1s offsite 0 '^Periods' list -dir raftd-cluster
offsite 64 'run raftctl init offsite' list -dir whole
rm -r raftd-cluster

rm bucket/*
seal_scheduled blue.dump '3 hours ago'
offsite 0 'age: +3h0m.*same keys now' check -identity offsite.key -max-age 2h
mv "$scheduled" aside
seal_scheduled blue.dump '9 days ago'
offsite 1 'weekly renewal is overdue' check -identity offsite.key -max-age 2h
offsite 1 'older than 8d' check -identity offsite.key
offsite 0 'has passed' check -identity offsite.key -max-age 10d
rm "$scheduled"
seal_scheduled blue.dump tomorrow
offsite 1 'time is in the future' check -identity offsite.key -max-age 2h
rm "$scheduled"
seal_scheduled blue.dump '3 hours ago'
gateway lease/revoke '{"ID": 7}'
ctl put app/colour black
offsite 0 'had the same keys at that revision' check -identity offsite.key -max-age 4h
offsite 1 'copy is older than 2h' check -identity offsite.key -max-age 2h

# A raftctl that alters a value stands for a cluster that disagrees with its copy.
mkdir lying
printf '#!/bin/bash\n[[ $* == get*-at* ]] || exec %q "$@"\n%q "$@" | sed s/blue/pink/\n' "$raftctl" "$raftctl" >lying/raftctl
chmod +x lying/raftctl
PATH=$dir/lying:$PATH offsite 1 'differs from the cluster in 1 of its keys, such as "app/colour"' check -identity offsite.key

ctl compact "$(ctl get app/colour -json | grep -oP '"etag":\K\d+')" -yes >/dev/null
offsite 1 'not compared: the history has been compacted.*add -allow-uncompared' check -identity offsite.key
lose_disk 1
RAFTCTL_TIMEOUT=1s offsite 1 'cluster: +not compared' check -identity offsite.key
RAFTCTL_TIMEOUT=1s offsite 0 'cluster: +not compared' check -identity offsite.key -allow-uncompared
start 1
eventually "a new cluster is ready" 10 ctl ready
offsite 1 'not of the running cluster' check -identity offsite.key
offsite 1 'running cluster is another one' check -identity offsite.key -cluster "$cluster"
offsite 0 'running cluster is another one' check -identity offsite.key -cluster "$cluster" -allow-uncompared
prints_nothing "no plain copy is left" ls -A scratch

is_clean() {
    [ -z "$(ls -A scratch)" ]
}
mkdir hanging
printf '#!/bin/sh\necho $$ >hanging/pid\nexec sleep 60\n' >hanging/raftd
chmod +x hanging/raftd
mkdir scratch/raftd-offsite-check.AbCdEf
touch -d yesterday scratch/raftd-offsite-check.AbCdEf
PATH=$dir/hanging:$PATH setsid "$program" check -identity offsite.key >/dev/null 2>&1 &
checker=$!
eventually "a check has decrypted its copy" 20 test -s hanging/pid
check "and has removed what a power failure had left" test ! -e scratch/raftd-offsite-check.AbCdEf
kill -KILL -- "-$checker"
wait "$checker" 2>/dev/null
eventually "kill -9 leaves no plain copy" 10 is_clean
finish
