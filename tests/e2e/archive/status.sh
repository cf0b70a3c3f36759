#!/usr/bin/env bash
# What the members and raftctl status say about an archive, as in raftd-recovery(7), Watching the
# archive. Members 1 and 2 expect an archive, and member 3 does not. The archiver is given only
# member 1, and may only read. tests/server/test_archives has the time limits.
. "$(dirname "$0")/../etcd/lib.sh"
need_programs jq
begin 14
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"

umask 077
openssl rand -hex 32 >secret
for user in 'root admin' 'reader read' 'web write:app/'; do
    token=$(openssl rand -hex 32 | tee "${user%% *}.token")
    echo "$user sha256:$(printf %s "$token" | sha256sum | cut -c 1-64)"
done >users
openssl rand -hex 32 >nobody.token
export RAFTD_USERS=users RAFTD_SECRET=secret RAFTCTL_TOKEN_FILE=root.token
cat >upload <<'END'
#!/bin/sh
[ ! -e "rejects.${1##*.}" ]
END
chmod +x upload

# holds N JQ-FILTER [USER]: about that member's /status.
holds() {
    pause 0.1
    http GET "$1" /status -u ":$(<"${3:-root}.token")"
    [ "$status" = 200 ] && jq -e "def first: .archive.reports[0]; def codes: [.conditions[].code]; $2" body >/dev/null
}

# report USER STATUS JQ-FILTER: sends member 2 a report that the filter has changed.
report() {
    jq -n "{cluster: $cluster, id: 1, location: \"vault:/a\"} | $3" >report.json
    http POST 2 /archive/reports -u ":$(<"$1.token")" --data-binary @report.json
    equals "a report of $1 with ${3:0:50} answers $2" "$2" "$status"
}

# hurry RATE: sets the rate of the members' monotonic clocks. Their wall clocks are a week slow.
hurry() {
    echo "$1 -604800" >clock.new && mv clock.new clock
}

start_member() { # N OPTION...
    with_clock start "$@" -name "kv$1"
    eventually "member $1 is ready" 10 ready "$1"
}

hurry 1
start_member 1 -expect-archive -audit-log audit.log -audit-reads '*'
RAFTD_EXPECT_ARCHIVE=1 start_member 2 -learner -forward -join "$(at 1)"
start_member 3 -learner -join "$(at 1)"
holds 1 . && cluster=$(jq .cluster body)

# ---- no archiver ----

gives 0 'archive: expected, but no archiver has reported' status
hurry 10
eventually "a missing archive is a condition" 10 holds 2 'codes == ["archive_missing"]'
hurry 1
check "but not without the option" holds 3 'codes == [] and .archive == {expected: false, reports: []}'
answers GET 2 /readyz 200
answers GET 2 /health 200
gives 0 'warning: kv2: raftctl archive is not reporting' status

# ---- an archiver whose base cannot be uploaded ----

touch rejects.dump
RAFTCTL_SERVERS=$(at 1) RAFTCTL_TOKEN_FILE=reader.token start_archiver -command ./upload
for n in 1 2 3; do
    eventually "member $n hears the archiver" 10 holds $n 'first.newest != null and codes == []'
done
equals "it is counted" 1 "$(ctl metrics "$(at 3)" | sed -n 's/^raftd_archives_reported //p')"
set_key app/a 1
eventually "the archive reaches a write" 10 holds 1 "first.newest.revision >= $revision"
eventually "its file is uploaded" 10 grep -qs jsonl "$archive/archive.uploaded"
check "only administrators see the location" holds 1 'first | has("newest") and (has("location") | not)' web
hurry 5
eventually "failing uploads are a condition" 20 holds 1 \
    '.conditions[] | .code == "archive_late" and (.message | test("uploads"))'
hurry 1
gives 0 "archive: reaches 20[^;]*; no moment is uploaded, 1 waiting file, uploads fail; .*; in .*:$archive" status
check "member 3 has none" holds 3 'codes == []'
rm rejects.dump
eventually "the upload succeeds" 20 holds 1 "first.uploads.newest.revision >= $revision and codes == []"
gives 0 'archive: reaches [^;]*; uploaded up to 20' status
greps_nothing "reports are not audited" /archive/reports audit.log
greps_nothing "nor logged" 'request.*/archive/reports' node.1.log

# ---- members that hang and restart ----

kill -STOP "${pids[2]}"
for value in 2 3; do
    set_key app/a $value
    eventually "a member that hangs does not stop the reports" 10 holds 3 "first.newest.revision >= $revision"
done
kill -CONT "${pids[2]}"
stop 2
start_member 2 -expect-archive -forward
eventually "a restarted member hears the archiver" 10 holds 2 'first.silent == false'
http GET 2 /events -u ":$(<root.token)"
lacks "and has raised nothing meanwhile" archive_ cat body

# ---- the archiver dies ----

end_archiver KILL
hurry 10
eventually "member 3 notices" 10 holds 3 'first.silent and codes == []'
eventually "member 2 has a condition" 10 holds 2 'codes == ["archive_missing"]'
eventually "and so has member 1" 10 holds 1 'codes == ["archive_missing"]'
hurry 1
gives 0 'archive: its archiver has been silent for [0-9ms]+; reaches' status

# ---- other reports ----

report web 403 .
report nobody 401 .
report reader 409 '.cluster += 1'
for change in 'del(.cluster)' '.id = 0' '.gaps = -1' '.gaps = 0.5' '.newest = 5' '.newest.time = "now"' \
    '.following = 1' '.uploads.waiting = "1"' '.location = 1' '.location = "a\u0000"' '.location = "a" * 256' '[.]'; do
    report reader 400 "$change"
done
report reader 413 '.later = "a" * 70000'
check "none of them counts" holds 2 '(.archive.reports | length) == 1 and first.silent'

report reader 204 '.later = 1 | .proven = {revision: 5, time: "2027-01-01T00:00:00Z"} |
    .proof_time = "2027-01-02T03:04:05Z"'
TZ=UTC gives 0 'last proven 2027-01-02 03:04:05 \(revision 5\); in vault:/a' status
check "a follower with -forward has kept the report" holds 1 '(.archive.reports | length) == 1'
report reader 204 '.id = 2 | .disproved_revision = 9 | .location = "\u001b[2J\nx"'
report reader 204 .
check "a disproved archive is a condition" holds 2 'codes | index("archive_disproved")'
gives 0 'archive: DISPROVED at revision 9; .*; in \\x1b\[2J\\x0ax' status
finish
