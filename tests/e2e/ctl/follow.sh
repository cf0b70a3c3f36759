#!/usr/bin/env bash
# raftctl export -follow: when the command runs, what -prune removes, and local errors.
# shellcheck disable=SC2016,SC2119 # the commands expand their variables; no options are needed
. "$(dirname "$0")/../lib.sh"
begin 35
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named

ctl put hung/key 1
in_background hung export -prefix hung/ hung-files -follow -- sh -c 'mkdir hangs 2>/dev/null && exec sleep 600; awk 1 hung-files/key'

publish() { # VERSION
    echo "$1" >source/version
    ctl apply -prefix app/ source -prune -yes >>raftctl.log
}
follow() { # DIRECTORY OPTION...
    : >reloads
    in_background out export -prefix app/ -follow "$@" -- sh -c 'cat "$0/version" >>reloads' "$1"
}
unfollow() {
    kill -TERM "$job"
    ends "SIGTERM stops the export" 143
}
reports() {
    eventually "the export reports: $1" 5 grep -q "$1" out.log
}

mkdir -p source/many files outside
echo value | tee source/{node,edited,linked,offline,equal,.raftctl-manifest.txt} files/{foreign,equal} >outside/target
publish 1
gives 0 'Exported 7 keys' export -prefix app/ -- -plain
gives 64 'only with -follow' export -prefix app/ files -prune
gives 64 'cannot be combined' export -prefix app/ files -follow -at 1
gives 1 'no key begins with typo/' export -prefix typo/ files -follow
gives 1 'no key begins with typo/' export -prefix typo/ files -follow -force=prefix,unusable
gives 1 'no key begins with typo$' export -prefix typo files -follow -force
gives 127 'No such file' export -prefix app/ unused -follow -- ./none

follow files -prune
eventually "the command runs after the first export" 5 holds reloads 1
ctl put app/version <source/version
ctl put app/session 1 -ttl 1h
reports 'app/session is skipped'
for n in {10..39}; do ctl put "app/session$n" 1 -ttl 1h; done
reports 'app/session39 is skipped'
equals "a key with a TTL is logged once" 1 "$(grep -c 'app/session is skipped' out.log)"
gives 2 'app/session cannot be exported.*31 keys.*-include-ttl or -skip-ttl' export -prefix app/ refused -follow -force
check "only a running export goes on" test ! -e refused
ctl del -prefix app/session -yes -force >/dev/null
for ((n = 0; n < ${RAFTD_TEST_KEYS:-3000}; n++)); do echo $n >source/many/$n; done
publish 2
eventually "it runs once for an apply, and not for unchanged files" 10 holds reloads '1 2'
check "all files are exported" diff -r source/many files/many

rm -r source/{many,node}
mkdir -p source/node/deep
echo swapped | tee source/many >source/node/deep/leaf
publish 3
eventually "a file and a directory swap types" 10 holds reloads '1 2 3'
check "and match the keys" diff -r -x foreign -x '.raftctl-*' source files
gives 0 'Nothing to change' apply -prefix app/ files -exclude foreign -yes
equals "a warning is not repeated" 1 "$(grep -c foreign out.log)"

ln -s ../outside files/link
ctl put app/link/target overwritten
reports 'files/link conflicts'
check "a symbolic link is not followed" holds outside/target value
ctl put "app/$(basename files/.raftctl-manifest.[0-9a-f]*)" '{}'
reports 'name is reserved'
ctl del -prefix app/ -yes >/dev/null
reports 'no key begins with'
check "an empty prefix prunes nothing" test -e files/offline
unfollow
check "failed updates do not run the command" holds reloads '1 2 3'

echo mine >files/edited
ln -sf ../outside/target files/linked
rm -r source/* source/.raftctl-manifest.txt
publish 4
follow files -prune -force
eventually "the export is restarted" 5 holds reloads 4
equals "it prunes only its own files" 'edited equal foreign link linked version' "$(cd files && echo *)"
ctl del app/version
reports 'sh exited with status 1'
check "-force prunes the last file" test ! -e files/version
unfollow

touch source/kept
publish 5
truncate -s 1 files/.raftctl-manifest.[0-9a-f]*
gives 2 'manifest in files is corrupt.*-force=incomplete' export -prefix app/ files -follow -prune -force=empty,unusable
check "a corrupt manifest stops the export before it writes" test ! -e files/version
follow files -prune -force=incomplete
eventually "unless that is accepted" 5 holds reloads 5
unfollow
rm files/version
follow files
eventually "an export without -prune starts" 5 holds reloads 5
rm source/kept
publish 5
reports 'kept matches no exported key'
publish 6
eventually "a deletion then runs no command" 5 holds reloads '5 6'
unfollow

# ---- keys with a TTL ----

in_background out export -prefix web/ web -follow -prune -include-ttl -- sh -c 'echo "[$(ls web)]" >>instances'
eventually "a service may have no instances" 5 holds instances '[]'
ctl put web/a 10.0.0.1 -ttl 1h
eventually "an instance appears" 5 holds instances '[] [a]'
ctl put web/a 10.0.0.1 -ttl 1s
eventually "its renewal runs no command, and its expiry removes the file" 10 holds instances '[] [a] []'
unfollow

# ---- changes are applied without a listing ----

listings() {
    for n in 1 2 3; do metric_of $n 'raftd_calls_total{.*call="list".*}'; done | awk '{ sum += $1 } END { print sum }'
}
mirrored() { # WHAT VALUES
    eventually "$1" 5 holds values "$2"
}
for key in b d f; do ctl put mirror/$key $key; done
in_background out export -prefix mirror/ mirror -follow -prune -- sh -c 'awk 1 mirror/* >values'
mirrored "the first export has listed the keys" 'b d f'
for value in 1 2; do
    ctl put mirror/d $value
    mirrored "the watch begins" "b $value f"
done
before=$(listings)
check "listings are counted" test "$before" -gt 0
for key in g a c; do ctl put mirror/$key $key; done
mirrored "new keys are merged" 'a b c 2 f g'
for key in b g; do ctl del mirror/$key; done
mirrored "listed and new keys are deleted" 'a c 2 f'
answers POST 1 /v3/lease/grant 200 -d '{"ID":"7","TTL":600}'
answers POST 1 /v3/kv/put 200 -d "{\"key\":\"$(printf mirror/f | base64)\",\"lease\":\"7\"}"
reports 'mirror/f is skipped'
printf 'zero\0\377' | tee binary | ctl put mirror/b
eventually "a deleted key returns with a binary value" 5 cmp -s binary mirror/b
check "the key with a lease has no file" test ! -e mirror/f
equals "no change has caused a listing" "$before" "$(listings)"

for n in {1..5}; do head -c 1000000 /dev/zero | tr '\0' "$n" | tee large | ctl put mirror/b; done
eventually "large changes are exported" 5 cmp -s large mirror/b
ctl del mirror/b
mirrored "and so are those after them" 'a c 2'
check "a new listing has replaced them" test "$(listings)" -gt "$before"
unfollow

# ---- a command that hangs ----

eventually "a hung command is reported" 15 grep -q 'still running after 10 seconds' hung.log
ctl put hung/key 2
kill -TERM "$(grep -m 1 -oP 'process \K[0-9]+' hung.log)"
eventually "the export continues when that process is killed" 5 grep -qx 2 hung

if may_mount; then
    small_disk "$dir/small" 1
    echo old >source/zone
    publish 6
    follow small/files -prune
    eventually "an export to a small disk starts" 5 holds reloads 6
    head -c 800K /dev/zero >small/filler
    head -c 500K /dev/zero >source/zone
    publish 7
    reports 'No space left'
    check "the old file is intact" holds small/files/zone old
    check "the command has not run" holds reloads 6
    rm small/filler
    eventually "the update is retried without another change" 10 holds reloads '6 7'
    unfollow
else
    skip_part "a full disk needs a mount"
fi

# ---- a command that fails ----

echo 'echo >>attempts; test -e healthy' >reload
chmod +x reload
has_attempts() {
    [ "$(wc -l <attempts)" -ge "$1" ]
}
: >attempts
in_background out export -prefix hung/ retried -follow -timeout "$((slow / 2))" -- ./reload
eventually "a failed command is retried without a change" 10 has_attempts 3
equals "and reported once" 1 "$(grep -c 'status 1;' out.log)"
mv reload away
ctl put hung/key 3
reports 'status 127'
for n in 1 2 3; do kill9 $n; done
touch healthy
mv away reload
eventually "it is also retried during an outage" 20 grep -q 'has succeeded' out.log
unfollow
finish
