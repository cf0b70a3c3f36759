#!/usr/bin/env bash
# The tab Backups in Chromium. Members a and b have their own backup directories, and c has none.
# Only b uploads.
. "$(dirname "$0")/../lib.sh"
begin 10
. "$top/tests/e2e/console/lib.sh"
cd "$dir" || exit 1
umask 077

openssl rand -hex 32 >secret
for user in 'root admin' 'web read'; do
    echo "$user sha256:$(printf %s "token-of-${user%% *}" | sha256sum | cut -c 1-64)"
done >users

export RAFTD_USERS=users RAFTD_SECRET=secret
start 1 -name a -backup-dir backups/a -backup-every 1s
eventually "a is ready" 10 ready 1
start 2 -name b -backup-dir backups/b -backup-every 1s -backup-command /bin/true -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 ready 2
start 3 -name c -learner -join "localhost:$(port 1)"
eventually "c is ready" 10 ready 3
in_browser "the console lists and downloads scheduled backups" backups.py
finish
