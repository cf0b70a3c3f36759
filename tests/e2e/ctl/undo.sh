#!/usr/bin/env bash
# The search of the history, the undo of several prefixes and of a user, its differences, and that
# each undo which raftctl offers works.
. "$(dirname "$0")/../lib.sh"
begin 38
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null

for name in alice web; do ctl token $name >$name.token; done
sed -n 's|^alice -|alice admin|p; s|^web -|web write:web/|p' alice.token web.token >users
(umask 077 && openssl rand -hex 32 >secret)
export RAFTCTL_TOKEN_FILE=alice.token
start_named -users users -secret secret
as_alice=(--location-trusted -H "Authorization: Bearer $(head -n 1 alice.token)")

web() {
    RAFTCTL_TOKEN_FILE=web.token "$@"
}
finds() { # ROWS ARGUMENT...: the column WHAT of that history
    equals "history ${*:2} finds what it should" "$1" \
        "$(ctl history "${@:2}" 2>&1 | awk 'NR > 1 { print $6, $7 }' | paste -sd ,)"
}
fill() { # PREFIX COUNT VALUE
    seq -f "{\"key\":\"$1%06g\",\"value\":\"$3\"}" "$2" | ctl import - >/dev/null
}

# ---- the search ----

set_key web/a $'port 80\nworkers 4\n'
set_key web/b old
set_key secret old
then=$revision
web set_key web/a $'port 80\nworkers 8\n'
web ctl del web/b
web set_key web/c new
middle=$revision
set_key web/c mended
set_key secret new

finds 'created web/c,deleted web/b,changed web/a' -user web
finds 'changed secret,changed web/c' -since "$middle"
finds 'created web/c,deleted web/b,changed web/a' -since "$then" -until "$middle"
finds 'created web/c,deleted web/b' -user web -kind Deleted,created
finds 'changed secret,deleted web/b' -prefix secret -prefix web/b -since "$then"
finds 'changed: "mended"' web/c -user alice
finds 'deleted web/b' -since 1h -kind deleted
gives 1 'no matching change in that period' history -until 1h
gives 1 'no matching change' history -user nobody
gives 0 'add -before ([0-9.]+),' history -user web -limit 1
finds 'deleted web/b,changed web/a' -user web -before "${BASH_REMATCH[1]}"
[[ $(ctl history -revision "$middle" -json) =~ \"time\":\"([^\"]*)\" ]]
gives 0 'deleted web/b' history -until "${BASH_REMATCH[1]}" -kind deleted

web finds 'changed web/c,created web/b,created web/a' -user alice
web gives 2 'may not read' history -prefix web/ -prefix secret
gives 2 'kind must be created, changed, deleted or expired' history -kind put
gives 2 'since is later than until' history -since "$middle" -until "$then"
gives 64 '-user takes USER, but the value is empty' history -user ''
gives 64 'did you mean -user' history -by web
gives 0 'created web/a$' history -before "$then" -prefix web/a

# ---- the changes of one user ----

gives 2 'no key begins with /web/, either now or at that revision' undo -prefix /web/ -to "$then"
gives 1 '-to is in the future' undo -prefix web/ -to 2099-01-01 -yes
gives 64 'needs its own -prefix' undo -prefix web/ secret -to "$then"
gives 64 'specify the time or revision' undo -by web
gives 64 'the value is empty' undo -by '' -to "$then"
gives 1 'none of these keys differs because of a change by that user' undo -by nobody -to "$then"
gives 0 "^restore web/a
     port 80
    -workers 8
    \+workers 4
restore web/b
    \+old.*
Taking the changes of web to all keys back to revision $then will
  restore 2 keys: web/a, web/b
  leave 1 key that another user has changed since: web/c$" undo -by web -to "$then" -diff -dry-run -force=incomplete
gives 2 'another user has changed since, such as web/c.*-force=incomplete' undo -by web -to "$then" -yes -force
web gives 2 'may not write' undo -by web -to "$then" -yes
gives 0 'Done: 2 restored, 0 deleted, 0 skipped. To take this back: RAFTCTL_SERVERS=[^ ]+ raftctl undo ([0-9]+)$' undo -by web -to "$then" -yes -force=incomplete
undone=${BASH_REMATCH[1]}
gives 0 $'^secret "new"\nweb/a "port 80.nworkers 4.n"\nweb/b "old"\nweb/c "mended"$' get -all
check "the log names the user" grep -q "changes undone: user=alice .* revision=$undone .* by=\"web\"" node.1.log
gives 1 'leave 3 keys.*does not undo other users. changes' undo -by web -to "$then" -yes
gives 0 $'^restore web/a.*\ndelete web/b\n    -old' undo "$undone" -diff -dry-run
answers POST 1 "/undo?revision=$undone&diff" 400 "${as_alice[@]}"
answers POST 1 "/undo?revision=$undone&dry-run&diff&limit=1" 200 "${as_alice[@]}"
matches "limit= bounds the differences" "\"diff\":\[\{\"key\":\"web/a\",\"previous\":\{\"etag\":$undone,[^]]*8.n\"\}\]" "$body"

# ---- several prefixes ----

kinds=()
for ((i = 0; i < 500; i++)); do
    kinds+=(-prefix "/registry/example.org/kind$i/shop/")
    printf '{"key":"/registry/example.org/kind%s/x","value":"v"}\n' $i/shop $i/other
done >kinds
ctl import kinds >/dev/null
set_key /registry/namespaces/shop v
set_key mark before
ctl del -prefix /registry/ -yes >/dev/null
gives 64 'one of the prefixes is empty' undo -prefix '' -prefix web/ -to "$revision" -yes
answers POST 1 "/undo?prefix=web/&prefix=&to=$revision" 400 "${as_alice[@]}"
web gives 2 'may not write' undo -prefix web/ -prefix secret -to "$then" -yes
for n in 1 2 3; do gives 0 'restore 500 keys' -servers "$(at $n)" undo "${kinds[@]}" -to "$revision" -dry-run; done
gives 2 'restore 1 key[^:]*: [^:]*raftctl: no key begins with /regsitry/, either now or at that revision.*-force=empty' \
    undo -prefix /registry/example.org/kind1/shop/ -prefix web/ -prefix /regsitry/ -to "$revision" -dry-run
recipe=$(sed -n '/^raftctl undo .*namespaces/,/^\.Ed/{ /^\./d; s/\\e/\\/g; p; }' "$top/man/raftd-kubernetes.7")
matches "the manual's undo of a namespace finds them" 'Done: 501 restored' \
    "$(PATH=$build:$PATH timeout "$patience" bash -c "${recipe//10m/$revision} -yes" 2>&1)"
gives 0 'created 501 keys' history -limit 1
equals "only those keys are back" "501 0" "$(ctl ls /registry/ | grep -c shop) $(ctl ls /registry/ | grep -c other)"

# ---- what del offers ----

set_key locks/a me -ttl 1h
set_key locks/b me
gives 0 'Deleted 2 keys. To take this back: RAFTCTL_SERVERS=[^ ]+ raftctl undo ([0-9]+) -include-ttl$' del -prefix locks/ -yes
deletion=${BASH_REMATCH[1]}
gives 2 'skip 1 key.*such as locks/a. Add -skip-ttl.*nothing was changed' undo "$deletion" -yes
prints_nothing "without consent nothing is undone" ctl ls locks/
matches "the answer y accepts the skipped key" 'Undo despite these problems.*Done: 1 restored, 0 deleted, 1 skipped' \
    "$(on_terminal y "$raftctl undo $deletion")"
gives 0 'Nothing to undo' undo -prefix locks/ -to $((deletion - 1)) -yes -skip-ttl
gives 0 'Done: 1 restored, 0 deleted, 0 skipped' undo -prefix locks/ -to $((deletion - 1)) -yes -include-ttl
gives 0 'left of 1h$' ttl locks/a

# ---- a search is bounded ----

if [ -z "$short" ]; then
    fill noise/ 270000 v
    answers GET 1 '/history/?user=web' 200 "${as_alice[@]}"
    matches "a search ends after its share of rows" '^\{"next":"[0-9]+"\}$' "$body"
    finds 'created web/c,deleted web/b,changed web/a' -user web
fi

# ---- below the compact revision ----

set_key mark floor
ctl compact "$revision" -yes >/dev/null
gives 2 'restore -prefix web/ .*restore -prefix secret ' undo -prefix web/ -prefix secret -to "$then" -yes
gives 2 'does not record who changed a key.*restore -prefix' undo -by web -to "$then" -yes
gives 0 'the history begins' history -since 1 -force=incomplete
gives 2 "^REVISION[A-Z ]*. +$revision [0-9:. -]+alice [0-9a-f:. ]+changed mark.raftctl: the history begins with revision $revision " \
    history -since 1
gives 2 'has been compacted' history -until "$then"
for n in 1 2 3; do stop $n; done

# ---- a store that was more than half full ----

unset RAFTCTL_TOKEN_FILE
for n in 1 2 3; do rm -r "node.$n"; done
start_named -max-db-size 16M
for size_and_count in '4000 2200' '900 10000'; do
    read -r size count <<<"$size_and_count"
    fill k/ "$count" "$(text_noise "$size")"
    gives 0 "Deleted $count keys. To take this back: RAFTCTL_SERVERS=[^ ]+ raftctl undo [0-9]+$" del -prefix k/ -yes
    gives 0 "Done: $count restored" undo "${said##* }" -yes
    gives 0 '' put k/more v
    equals "all keys are there" $((count + 1)) "$(ctl ls | wc -l)"
    ctl del -prefix k/ -yes >/dev/null
done
if [ -z "$short" ]; then
    fill k/ 50000 "$(printf %60s '')"
    gives 0 'Deleted 50000 keys. To take this back' del -prefix k/ -yes
    gives 0 'Done: 50000 restored' undo "${said##* }" -yes
    fill l/ 120000 v
    gives 0 'Deleted 170000 keys. This cannot be undone, because the history has no space for it.$' del -all -yes
fi
finish
