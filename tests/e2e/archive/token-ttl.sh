#!/usr/bin/env bash
# The lifetime of a token survives a backup, and a rebuild from the archive. An archiver whose token
# has expired says so, and continues without a gap when its file has a new token.
. "$(dirname "$0")/../lib.sh"
begin 13
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
RAFTCTL_SERVERS=$(at 1)

expiries() {
    ctl user list -json | grep -oE '"(name|expires|new_token_expires)":"[^"]*"|"expired":true' | xargs
}

# is_rebuilt WHAT FORMAT: the rebuild of this moment equals real.dump, and has that dump format.
is_rebuilt() {
    ctl put moment "$1"
    save real
    eventually "the changes are archived" 20 has_archived "$revision"
    check "a backup $1 is rebuilt" rebuilds real -revision "$revision"
    equals "in format $2" "$2" "$(od -An -tu4 -j8 -N4 rebuilt.dump | tr -d ' ')"
}

start 1
eventually "the member is ready" 10 ctl ready
ctl user add ops admin -out ops.token 2>/dev/null
export RAFTCTL_TOKEN_FILE=ops.token
gives 0 '' auth enable -yes
ctl put compressible "$(sample repetitive)"
start_archiver
eventually "the archive has a base" 10 has_bases 1
gives 0 '' user add based read -ttl 30d
is_rebuilt "with a lifetime that the base lacks" 8

end_archiver TERM
gives 0 '' user add archiver admin -ttl $((2 * slow)) -out archiver.token
start_archiver -token-file archiver.token
eventually "a new archiver takes a base after changes of users" 10 has_bases 2

# ---- the archiver's own token ----

eventually "the archiver reports that its token has expired" 20 archiver_said 'will keep trying: .*expired.*user rotate'
gives 0 '^$' put missed 1
gives 0 '' user rotate archiver -ttl 1h -out archiver.new
mv archiver.new archiver.token

# ---- lifetimes that only the files of changes have ----

gives 0 '' user add ci read -ttl 1h -out ci.token
gives 0 '' user rotate based -ttl 7d
gives 0 '' user add gone read -ttl 1s -out gone.token
eventually "a token expires" 10 says expired -token-file gone.token get missed
expected=$(expiries)
matches "the list has the lifetimes" 'based expires:[^ ]+ new_token_expires:.*ci expires:.*expired:true' "$expected"
is_rebuilt "with lifetimes from the base and from the changes" 8
mv real.dump taken.dump
mv rebuilt.dump derived.dump

# ---- without lifetimes, earlier releases can read the backup again ----

gives 0 '' user rotate archiver -ttl 0 -out archiver.new
mv archiver.new archiver.token
gives 0 '^$' user rotate archiver -finish -force=in-use
for name in based ci gone; do gives 0 '^$' user remove $name; done
is_rebuilt "without the lifetimes of its base" 5
check "no other base was needed" has_bases 2
end_archiver TERM
greps_nothing "the archive has no gap" gap node.archiver.log
stop 1

# ---- restores ----

n=1
for name in taken derived; do
    n=$((n + 1))
    check "the $name backup is restored" "$raftd" restore $name.dump "node.$n"
    start $n
    RAFTCTL_SERVERS=$(at $n)
    eventually "its member is ready" 10 ctl ready
    equals "it has the same expiry times" "$expected" "$(expiries)"
    gives 0 '^1$' -token-file ci.token get missed
    gives 2 expired -token-file gone.token get missed
done
finish
