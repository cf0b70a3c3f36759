#!/usr/bin/env bash
# Release 0.9.0 ignores the lifetime of a token, so raftctl must not ask it for such a token.
. "$(dirname "$0")/../lib.sh"
[ "$last_release" = 0.9.0 ] || skip "the last release has tokens with a lifetime"
has_release "$last_release" || skip "the git history has no release $last_release"
begin 30
build_release "$last_release" || abort "the raftd of $last_release is built"
use_memory
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1)

raftd=$build/released/$last_release/raftd start 1
eventually "the member is ready" 10 ready 1
gives 0 '' user add web read
gives 2 'cannot issue a token with -ttl: upgrade all members$' user add ci read -ttl 1h -out ci.token
gives 2 'cannot issue a token with -ttl: upgrade all members$' user rotate web -ttl 1h
check "no file is left" [ ! -e ci.token ]
lacks "and nothing has changed" '^ci |2 tokens' ctl user list
gives 0 'old token is valid until you run' user rotate web -ttl 0
finish
