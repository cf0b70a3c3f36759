#!/usr/bin/env bash
# A quiet member defers the commit of its store. Readers do not notice that, even after kill -9 and
# without a quorum.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 21
cd "$dir" || exit 1

recorded() { cksum m"$1"/raftd-data/log.applied 2>/dev/null; }
has_recorded() { [ "$(recorded "$1")" != "$2" ]; }
# A member that has just started, or has served a read of the history, commits promptly.
put_deferred() { # N KEY
    local before
    before=$(recorded "$1")
    at 1 put "$2" x >/dev/null && wait_for 1 has_recorded "$1" "$before"
}
lists() { look "$1" "/db/?stale" && [[ $body == *"$2"* ]]; }
has_in_history() { look "$1" "/history/?stale" && [[ $body == *"$2"* ]]; }
serve() { RAFTD_AUDIT_LOG=audit$1 as_etcd "$1" "$(listing_of 1 2 3)"; }

for n in 1 2 3; do serve $n; done
await 1 2 3
eventually "the cluster has three voters" 20 has_voters "$(port 1)" 3
for n in 1 2; do
    eventually "member $n defers a commit" 20 put_deferred $n key$n
    check "a stale listing has that write" lists $n key$n
    check "a stale read of the history has that write" has_in_history $n key$n
done

cp -a m1/raftd-data/log old-log
eventually "another commit is deferred" 20 put_deferred 1 last
look 1 /metrics
matches "the metrics count its key" 'mvcc_keys_total 3' "$body"
eventually "the audit log has it" 20 grep -q last audit1
for n in 1 2 3; do kill9 $n; done
audited=$(grep -c last audit1)
matches "recover knows that it was committed" 'lacks the committed entries' "$("$raftd" recover m1)"
mv m1/raftd-data/log new-log && mv old-log m1/raftd-data/log
matches "verify notices a log that has lost it" 'outdated or corrupt' "$("$raftd" verify m1)"
serve 1
eventually "and a start refuses that log" 20 ended 1
check "with the same cause" logs 1 'outdated or corrupt'
rm -r m1/raftd-data/log && mv new-log m1/raftd-data/log
serve 1
eventually "a member without a quorum has it after kill -9" 20 lists 1 last
at 1 snapshot save saved.db >/dev/null 2>&1
matches "and so has its snapshot" ' 3 keys' "$("$raftd" verify saved.db)"
serve 2
await 1 2
stop 1
equals "it is not audited again" "$audited" "$(grep -c last audit1)"

# A power failure loses the file, which is not flushed, but keeps the journal.
serve 1
await 1 2
eventually "a commit is deferred after the restart" 20 put_deferred 1 early
at 1 put late x >/dev/null
for n in 1 2; do kill9 $n; done
rm m1/raftd-data/log.applied
serve 1
eventually "the next write has recorded it durably" 20 lists 1 early
wipe 1 2 3
finish
