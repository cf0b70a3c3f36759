#!/usr/bin/env bash
# raftctl history, get -at, ls -at and undo.
. "$(dirname "$0")/../lib.sh"
begin 33
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null

for name in alice web; do ctl token $name >$name.token; done
sed -n 's|^alice -|alice admin|p; s|^web -|web write:web/|p' alice.token web.token >users
(umask 077 && openssl rand -hex 32 >secret)
export RAFTCTL_TOKEN_FILE=alice.token TZ=EAST-5:30
start_named -users users -secret secret
leader=$(ctl members | awk '$2 == "leader" { print $3 }')
as_alice=(--location-trusted -H "Authorization: Bearer $(head -n 1 alice.token)")
row='  [0-9-]{10} [0-9:]{8}  alice +(127\.0\.0\.1|::1) +'

# fill PREFIX COUNT
fill() {
    seq -f "{\"key\":\"$1%06g\",\"value\":\"v\"}" "$2" >lines
    answers POST 1 /db/ 200 "${as_alice[@]}" -H 'Content-Type: application/x-ndjson' --data-binary @lines
}

# ---- usage ----

gives 64 'a key or -prefix' history a -prefix b
gives 64 '-limit takes a number' history -limit 0
gives 64 '-before takes' history -before '1&keys'
gives 64 '-at takes a revision.*10m.*not "yesterday"' get a -at yesterday
gives 64 'undo takes a revision' undo
gives 64 'undo takes a revision.*not "10m"' undo 10m
gives 64 'does not take -prefix.*usage:' undo 5 -prefix a
gives 64 'specify the time or revision' undo -prefix a
gives 64 'write -all' undo -prefix '' -to 5 -yes
gives 64 'not both' undo -prefix a -all -to 5 -yes

# ---- the history of a key, and its past ----

set_key app/config $'port 80\nworkers 4\n'
first=$revision
set_key app/config $'port 80\nworkers 8\n'
second=$revision
ctl del app/config
gives 0 "^REVISION  TIME +USER +CLIENT +WHAT
 +[0-9]+${row}deleted
 +$second${row}changed: \"port 80.nworkers 8.n\"
 +$first${row}created: \"port 80.nworkers 4.n\"$" history app/config
gives 0 "$second${row}changed
     port 80
    -workers 4
    \+workers 8
 +$first" history app/config -diff
gives 0 "^\{\"key\":\"app/config\",\"etag\":$second,.*\"user\":\"alice\".*\}$" history app/config -json -revision "$second"
gives 0 "deleted.*$second.*there are more: add -before [0-9.]+," history app/config -limit 2
[[ $said =~ -before\ ([0-9.]+) ]]
gives 0 "^REVISION[A-Z ]*. +$first${row}created[^-]*$" history app/config -before "${BASH_REMATCH[1]}"
gives 1 'no matching change.*in the retained history.*-prefix app/$' history app/

gives 0 'workers 4$' get app/config -at "$first"
gives 0 "\"etag\":$second," get app/config -at "$second" -json
gives 1 'no such key' get app/config -at $((first - 1))
gives 0 '^app/config$' ls -at "$first"
gives 0 "^\{\"items\":\[\{\"key\":\"app/config\",\"etag\":$first\}\]\}$" ls app/ -at "$first" -json
gives 0 '^\{"items":\[\]\}$' ls none/ -at "$first" -json
gives 2 'revision' get app/config -at 99999999

set_key clock early
[[ $(ctl history clock -json) =~ \"time\":\"([^\"]*)\" ]]
moment=${BASH_REMATCH[1]}
gives 0 "$(date -d "$moment" '+%F %T')" history clock
has_passed() {
    [ "$(now_ms)" -gt $(($(date -d "$moment" +%s%3N) + 1)) ]
}
eventually "the clock goes on" 5 has_passed
set_key clock late
for when in "$moment" "$(date -d "$moment" '+%F %T.%3N')"; do gives 0 '^early$' get clock -at "$when"; done
gives 0 '^late$' get clock -at '0s ago'
gives 1 'no such key' get clock -at 1h

set_key $'odd/\e[2J' $'\e[2J\r\xc2\x9b'
noise 1000 | ctl put odd/binary
for options in '' -diff "-revision $revision"; do
    # shellcheck disable=SC2086 # a list of words
    gives 0 'created odd/%1B%5B2J' history -prefix odd/ $options
    prints_nothing "with nothing but text" env LC_ALL=C tr -d ' -~\n' <<<"$said"
done
gives 0 'created: 1000 bytes that are not text$' history odd/binary -diff

# ---- a prefix is deleted, and comes back ----

keys=100001 # one more than a page of ls -at
[ -z "$short" ] || keys=2000
fill many/ $keys
ctl ls many/ >before
answers DELETE 1 '/db/?prefix=many/' 200 "${as_alice[@]}"
set_key other newer
deletion=$(newest -prefix many/)
gives 0 "$deletion${row}deleted $keys keys: many/[0-9]+, \.\.\." history -prefix many/
equals "-revision lists its changes, over several pages" 250 \
    "$(ctl history -revision "$deletion" -limit 250 2>/dev/null | sort -u | grep -c ' deleted many/')"
check "ls -at lists all of them" cmp before <(ctl ls many/ -at $((deletion - 1)))
equals "also as JSON" $keys \
    "$(ctl ls many/ -at $((deletion - 1)) -json | python3 -c 'import json, sys; print(len(json.load(sys.stdin)["items"]))')"

gives 3 "deleted $keys keys.*restore $keys keys: many/.*nothing was changed.*-yes" undo "$deletion"
matches "the answer n changes nothing" 'Undo\? .*nothing was changed' "$(on_terminal n "$raftctl undo $deletion")"
RAFTCTL_TOKEN_FILE=web.token gives 2 '^raftctl: ' undo "$deletion" -yes
gives 0 '^$' ls many/
said=$(on_terminal y "$raftctl undo $deletion")
matches "the answer y undoes it" "Done: $keys restored, 0 deleted, 0 skipped.*raftctl undo ([0-9]+)" "$said"
undo=${BASH_REMATCH[1]}
check "all keys are back" cmp before <(ctl ls many/)
gives 0 '^newer$' get other
gives 1 "$keys keys that changed later: many/.*undo -prefix PREFIX -to $((deletion - 1)) " undo "$deletion" -yes
gives 0 "delete $keys keys.*Done: 0 restored, $keys deleted" undo "$undo" -yes
gives 0 '^$' ls many/

# ---- back to a moment ----

set_key web/changed old
set_key web/deleted old
then=$revision
ctl put web/changed new
ctl del web/deleted
ctl put web/created new
set_key web/lock me -ttl 1h
gives 2 'skip 1 key.*web/lock.*-skip-ttl.*nothing was changed' undo "$revision" -yes
gives 1 'skips all of these keys' undo "$revision" -yes -skip-ttl
gives 3 "^Taking web/ back to revision $then will
  restore 2 keys: web/[a-z]+, web/[a-z]+
  delete 1 key: web/created
  skip 1 key with a TTL or a lease: web/lock
" undo -prefix web/ -to "$then" -skip-ttl
gives 3 '^Taking all keys back' undo -all -to "$then" -skip-ttl

# write_at_question OPTION...: somebody writes while the user reads what the undo will do.
write_at_question() {
    : >screen
    # shellcheck disable=SC2094 # the answer waits for the question
    {
        wait_for $((10 * slow)) grep -qF '[y/N]' screen
        ctl put web/meanwhile new
        echo y
    } | timeout $((30 * slow)) script -qec "$raftctl undo -prefix web/ -to $then $*" /dev/null >screen
}
write_at_question
equals "an undo fails if a key changes before the answer" 1 $?
matches "and names it" 'web/meanwhile.*nothing was changed' "$(<screen)"
gives 0 '^new$' get web/changed
RAFTCTL_TOKEN_FILE=web.token write_at_question -force
equals "but not with -force" 0 $?
gives 0 $'^web/changed\nweb/deleted\nweb/lock$' ls web/
gives 0 '^old$' get web/changed
gives 0 ' web +[^ ]+ +created 1 key, changed 1 key, deleted 2 keys: ' history -prefix web/ -limit 1
ctl del web/lock
gives 0 '^Nothing to undo[^/]*$' undo -prefix web/ -to "$then" -yes
set_key web/changed again
gives 0 $'^\\{"revision":[^\n]*"restored_keys":\\["web/changed"\\][^\n]*\n\\{"revision":[0-9]+,[^\n]*"restored":1,' \
    undo "$revision" -yes -json

# ---- an old server, and an answer that is lost ----

# Passes requests on to the leader, and lists them in `relayed`. As `fault` says, it drops the
# parameter "at", or the answer to an undo.
python3 - "$(port 8)" "$leader" <<'EOF' &
import http.client, http.server, pathlib, re, sys

class Relay(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fault = "" if self.path == "/livez" else pathlib.Path("fault").read_text().strip()
        path = self.path
        if fault == "old":
            path = re.sub("&at=[^&]*", "", path)
        member = http.client.HTTPConnection(sys.argv[2])
        member.request(self.command, path, None, self.headers)
        got = member.getresponse()
        status, body = got.status, got.read()
        with open("relayed", "a") as relayed:
            print(self.command, self.path, file=relayed)
        if fault == "drop" and self.command == "POST" and "dry-run" not in path:
            return
        self.send_response_only(status)
        for name in "Raftd-Term", "Raftd-At":
            if got.getheader(name):
                self.send_header(name, got.getheader(name))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Relay).serve_forever()
EOF
helpers+=($!)
eventually "the relay listens" 10 port_is_taken "$(port 8)"
echo old >fault
for words in "get other -at $first" "get app/config -at $first" "ls -at $first"; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 '^raftctl: [^ ]* keeps no history: upgrade' -servers "$(at 8)" $words
done
echo drop >fault
set_key other mistake
gives 4 'outcome is unknown.*raftctl history' -servers "$(at 8),$RAFTCTL_SERVERS" undo -prefix other -to $((revision - 1)) -force -yes
equals "the undo was sent once" 1 "$(grep '^POST /undo?.*prefix=other' relayed | grep -vc dry-run)"
gives 0 '^newer$' get other
stop_writers

# ---- below the compact revision ----

answers POST 1 /v3/kv/compaction 200 "${as_alice[@]}" -d "{\"revision\":$revision}"
for words in "get app/config -at $first" "ls -at 1h" "undo $second -yes" "undo -prefix app/ -to $first -yes"; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 "$revision.*only in backups" $words
done
finish
