#!/usr/bin/env bash
# raftctl cp and mv, and what put and the previews do about broken values.
. "$(dirname "$0")/../lib.sh"
begin 31
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
RAFTCTL_SERVERS=$(at 1)

for name in admin web; do ctl token $name >$name.token; done
sed -n 's|^admin -|admin admin|p; s|^web -|web read:staging/,write:web/|p' admin.token web.token >users
(umask 077 && openssl rand -hex 32 >secret)
export RAFTCTL_TOKEN_FILE=admin.token
start 1 -users users -secret secret
eventually "the member is ready" 10 ready 1

# pairs PREFIX: its keys and values in one line, without the prefix.
pairs() {
    ctl get -prefix "$1" | cut -c $((${#1} + 1))- | paste -sd ' '
}

# undoes: runs the undo that the last command has printed.
undoes() {
    gives 0 Done undo "${said##* }" -yes
}

ctl put staging/db $'host = a\nport = 1\n'
ctl put staging/same 1
printf '\xff\0' | ctl put 'staging/%00 %25'
ctl put prod/db $'host = b\nport = 1\n'
ctl put prod/same 1
ctl put prod/old 1
staging=$(pairs staging/) prod=$(pairs prod/)

# ---- promoting and renaming ----

gives 0 $'change prod/db\n +-host = b\n +\\+host = a.*create 1 key, change 1 and delete 0: 1 unchanged.*1 key without an original' \
    cp -prefix staging/ prod/ -dry-run -diff
gives 1 'differs from staging/ in 3 keys' cp -prefix staging/ prod/ -prune -check
gives 3 'give -yes' cp -prefix staging/ prod/
equals "a preview changes nothing" "$prod" "$(pairs prod/)"
TMPDIR=/nonexistent gives 0 'raftctl undo [0-9]+$' cp -prefix staging/ prod/ -prune -yes
equals "cp needs no temporary file, and makes the prefixes equal" "$staging $staging" "$(pairs staging/) $(pairs prod/)"
undoes
equals "one undo reverts cp" "$prod" "$(pairs prod/)"

TMPDIR=/nonexistent gives 0 'delete staging/same: it is moved.*raftctl undo [0-9]+$' mv -prefix staging/ prod/ -prune -yes
equals "mv leaves the keys under the new prefix" "$staging" "$(pairs prod/)"
prints_nothing "and none under the old prefix" ctl ls staging/
undoes
equals "one undo reverts mv" "$staging $prod" "$(pairs staging/) $(pairs prod/)"

gives 0 '"created":3.*"revision":[0-9]+' cp -prefix staging/ copy/ -yes -json
gives 0 '^Nothing to change: 3 unchanged' cp -prefix staging/ copy/
gives 0 'create 1 key, change 0 and delete 0' cp prod/same prod/sam -yes
gives 0 'create 0 keys, change 1 and delete 1' mv prod/sam prod/db -yes
equals "a single key is no prefix" 'db "1" old "1" same "1"' "$(pairs prod/)"
gives 0 Done mv 'copy/%00 %25' .. -yes
equals "a key and its value keep their bytes" ' ff 00' "$(ctl get .. | od -An -tx1)"

# ---- changes after the preview ----

# Each row is: the exit status, the arguments, and the command that runs before the answer y.
while IFS='|' read -r status arguments meanwhile; do
    ctl del -prefix race/ -yes >/dev/null 2>&1
    for key in from/new from/same to/same to/other; do ctl put race/$key 1; done
    rm -f shown
    # shellcheck disable=SC2086 # a list of words
    { wait_for $((30 * slow)) grep -qsF '[y/N]' shown && ctl $meanwhile && pairs race/ >before && echo y; } |
        timeout $((30 * slow)) script -qfec "$raftctl $arguments" shown >/dev/null
    equals "$arguments, after $meanwhile" "$status" $?
    [ "$status" = 0 ] || equals "and nothing is changed" "$(cat before)" "$(pairs race/)"
done <<'END'
1|cp -prefix race/from/ race/to/|put race/from/new 2
1|cp -prefix race/from/ race/to/|del race/from/same
1|cp -prefix race/from/ race/to/|put race/from/later 2
1|cp -prefix race/from/ race/to/|put race/to/new 2
0|cp -prefix race/from/ race/to/|put race/to/other 2
1|cp -prefix race/from/ race/to/ -prune|put race/from/same 2
1|cp -prefix race/from/ race/to/ -prune|put race/to/later 2
1|mv -prefix race/from/ race/to/|put race/to/same 2
1|mv -prefix race/from/ race/to/ -prune|put race/from/new 2
1|cp race/from/new race/to/new|put race/from/new 1 -ttl 1h
1|mv race/from/new race/to/other|del race/to/other
0|mv race/from/new race/to/new|put race/from/newer 2
END

# ---- TTLs ----

ctl put timed/from/lock 1 -ttl 1h
ctl put timed/from/plain 1
ctl put timed/from/blocked 1
ctl put timed/to/blocked 2 -ttl 1h
gives 2 'TTL or a lease: timed/to/blocked. Add -skip-ttl' mv -prefix timed/from/ timed/to/ -yes
gives 2 'TTL or a lease: timed/to/blocked' cp timed/from/plain timed/to/blocked -yes
gives 1 'differs from timed/from/ in 3 keys' cp -prefix timed/from/ timed/to/ -check
before=$(pairs timed/)
gives 0 'it no longer expires.*it expires in.*undo [0-9]+ -include-ttl$' mv -prefix timed/from/ timed/to/ -yes -include-ttl
equals "-include-ttl moves all keys" 'to/blocked "1" to/lock "1" to/plain "1"' "$(pairs timed/)"
# shellcheck disable=SC2086 # a list of words
gives 0 Done undo ${said##* undo } -yes
equals "and the undo moves them back" "$before" "$(pairs timed/)"
gives 0 'skip timed/to/blocked: it has a TTL.*skip timed/from/lock: ' mv -prefix timed/from/ timed/to/ -yes -skip-ttl
equals "mv keeps what it has skipped" 'from/blocked "1" from/lock "1" to/blocked "2" to/plain "1"' "$(pairs timed/)"

eventually "the TTL runs" 10 says '^59m5[0-7]s left' ttl timed/from/lock
gives 0 Done cp timed/from/lock timed/copy -yes
gives 0 'left of 59m' ttl timed/copy
gives 0 Done mv timed/from/lock timed/copy -yes
gives 0 'left of 59m' ttl timed/copy

as_admin=(-H "Authorization: Bearer $(head -n 1 admin.token)")
answers POST 1 /v3/lease/grant 200 -d '{"ID":7,"TTL":600}' "${as_admin[@]}"
answers POST 1 /v3/kv/put 200 -d "{\"key\":\"$(printf leased/a | base64)\",\"lease\":7}" "${as_admin[@]}"
gives 2 'TTL or a lease: leased/a' cp leased/a unleased/a -yes
gives 2 'TTL or a lease: leased/a' cp -prefix leased/ unleased/ -yes
gives 0 Done cp -prefix leased/ unleased/ -yes -include-ttl
gives 0 'left of (10m|9m[0-9]+s)$' ttl unleased/a

seq -f '{"key":"sessions/%g","ttl":3600,"value":""}' 10001 | ctl import - >/dev/null
gives 2 '10000 with a TTL.*longer prefixes' cp -prefix sessions/ copies/ -yes

# ---- -exclude ----

for key in dev/{app,db/host,debug} live/{app,db/host,own/key,stale}; do ctl put "$key" "${key%%/*}"; done
gives 64 'relative to the prefix: did you mean the pattern /db/' cp -prefix dev/ live/ -exclude live/db/ -yes
gives 0 'skip dev/db/host: it matches -exclude' cp -prefix dev/ live/ -prune -exclude db/ -exclude /own -exclude 'de*' -yes
equals "a promotion leaves the excluded keys alone" 'app "dev" db/host "live" own/key "live"' "$(pairs live/)"
ctl put 'dev/my db' dev
for pattern in 'my db' my%20db; do gives 0 'skip dev/my%20db' cp -prefix dev/ live/ -exclude "$pattern" -dry-run; done
ctl del 'dev/my db'
ctl put dev/debug newest
gives 0 Done mv -prefix dev/ live/ -exclude host -exclude debug -yes
equals "mv leaves them where they are" 'db/host "dev" debug "newest"' "$(pairs dev/)"

# ---- mistakes ----

while IFS='|' read -r status regex arguments; do
    # shellcheck disable=SC2086 # a list of words
    gives "$status" "$regex" $arguments -yes
done <<'END'
64|overlap|cp -prefix staging/ staging/x/
64|overlap|mv -prefix staging/x/ staging/ -force
64|overlap|mv -prefix staging/ %73taging/
64|did you mean prod/\?|cp -prefix staging/ prod
64|did you mean staging/\?|cp -prefix staging prod/
64|did you mean cp -prefix staging/ prod/\?|cp staging/ prod/
64|prod/ is not a directory|cp staging/db prod/
64|both arguments are the key|mv staging/db staging/db
64|does not take -prune|cp staging/db prod/db -prune
64|missing TO|cp staging/db
64|write mv -prefix FROM TO|mv staging/ -prefix prod/
1|no such key: staging/d;|cp staging/d prod/d
1|no key begins with stage/|cp -prefix stage/ prod/ -prune
2|staging/ contains none of the existing keys|mv -prefix staging/ timed/ -prune
END
gives 64 'prefix is empty' cp -prefix '' prod/
gives 64 'missing TO' cp -prefix staging/ ''
gives 64 'argument is empty' mv staging/db ''
gives 2 'longer than 4096 bytes' cp -prefix staging/ "$(printf %04094d 0)/" -yes
RAFTCTL_TOKEN_FILE=web.token gives 2 'web may not' mv -prefix staging/ web/ -yes
prints_nothing "mv copies nothing unless it may also delete" ctl ls web/
RAFTCTL_TOKEN_FILE=web.token gives 0 Done cp -prefix staging/ web/ -yes
equals "no mistake has changed the originals" "$staging" "$(pairs staging/)"

# Long keys make the conditions exceed one transaction, although the only change is small.
for prefix in from to; do
    seq -f "{\"key\":\"long/$prefix/%04000.0f\",\"value\":\"\"}" 8500 | ctl import - >/dev/null
done
gives 0 '^Nothing to change: 8500 unchanged' cp -prefix long/from/ long/to/ -yes
ctl put long/from/new 1
gives 1 'differs from long/from/ in 1 key' cp -prefix long/from/ long/to/ -check
gives 2 'one revision is limited.*longer prefixes' cp -prefix long/from/ long/to/ -yes

# ---- broken values ----

gives 0 '^$' put app/a
gives 0 '^$' put app/a -
ctl put app/a value
gives 2 "input is empty or blank.*app/a: .*give the value '', or add -force=empty" put app/a
gives 2 'input is empty' put app/a - -force=syntax <<<''
equals "the value is kept" value "$(ctl get app/a)"
gives 1 'does not hold' put app/a -if-absent
gives 1 'does not hold' put app/a -if-etag 1
gives 0 '^$' put app/a -force=empty
set_key app/a value
gives 2 'input is empty' put app/a -if-etag "$revision"
gives 0 '^$' put app/a ''

gives 0 '^$' put app/a.json '{"a": 1}'
gives 2 'app/a.json is not valid JSON, at line 2: .*-force=syntax' put app/a.json $'{\n"a": }'
gives 2 'not valid JSON.*here -force=empty' put app/a.json -force
equals "the valid value is kept" '{"a": 1}' "$(ctl get app/a.json)"
gives 0 '^$' put app/a.json $'{\n"a": }' -force=syntax
ctl put app/b $'a: 1\n b: 2'
gives 2 'b.yml is not valid YAML, at line 2: ' cp app/b app/b.yml -dry-run
mkdir files
for n in {10..39}; do echo '[' >"files/$n.yaml"; done
gives 2 '29.yaml is not valid YAML.*further values do not parse.*-force=syntax' apply -prefix files/ files -yes
gives 2 '-force=syntax.*here -force=prefix' apply -prefix files files -yes -force
prints_nothing "nothing is written" ctl ls files
gives 0 '"revision"' apply -prefix files/ files -yes -json -force=syntax
gives 0 '^Nothing to change[^!]*skipped.$' apply -prefix files/ files
finish
