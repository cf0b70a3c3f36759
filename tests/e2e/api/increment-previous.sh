#!/usr/bin/env bash
# A cluster that still has a member of release 0.9.0 refuses increments, whichever member leads, and
# stores nothing for them.
. "$(dirname "$0")/../lib.sh"
[ "$last_release" = 0.9.0 ] || skip "the last release has increments"
has_release "$last_release" || skip "the git history has no release $last_release"
begin 30
build_release "$last_release" || abort "the raftd of $last_release is built"
use_memory
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1),$(at 2)

raftd=$build/released/$last_release/raftd start 1 -name old
eventually "the old member is ready" 10 ready 1
start 2 -name new -join "localhost:$(port 1)"
eventually "both have a vote" 10 has_voters "$(port 1)" 2
gives 0 '' put n 5

answers POST 2 '/db/n?increment=1' 400 -L
gives 2 'the leader cannot increment.*upgrade all members' increment n
gives 2 'the leader cannot increment' increment absent -ttl 1m

gives 0 '' members lead new -yes
eventually "the new member leads" 10 leads "$(port 2)"
answers POST 2 '/db/n?increment=1' 409
equals "the cause is the format" old_format "$(header Raftd-Cause)"
gives 2 'needs store format 9: upgrade all members' increment absent

gives 0 '^5$' get n
gives 1 'no such key' get absent
finish
