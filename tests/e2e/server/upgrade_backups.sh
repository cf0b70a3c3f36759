#!/usr/bin/env bash
# The stored backups of each format (tests/assets), or of the releases in the arguments: both forms
# in a running cluster and in a new one. Then raftd recover on a killed member of that release.
. "$(dirname "$0")/lib.sh"
. "$top/tests/assets/lib.sh"
begin 24
use_memory

has_keys() { # N
    has_expected "$1" value status hours
    has_working_leases "$1"
}

restores_into_running_cluster() { # FILE
    put_backup 1 "$1"
    matches "PUT /backup takes ${1##*/}" '^200 .*"keys":' "$status $body"
    keys=$(number keys)
    has_keys 1
}

restores_into_new_cluster() { # FILE
    rm -rf "$dir/node.2"
    check "raftd restore takes it, too" "$raftd" restore -name n2 "$1" "$dir/node.2"
    run "$raftd" 2
    equals "and its leases are no keys" "$keys $keys" "$(number_of 2 keys) $(curl -s "localhost:$(port 2)/db/" | wc -l)"
    has_expected 2 etag
    has_keys 2
}

# The way back: a release takes JSON Lines of this version if they have a format that it writes.
lines_format() { # FILE
    head -n 1 "$1" | grep -oP '^\{"raftd_backup":\K[0-9]+'
}

writes_lines_of_the_release() { # N
    answers GET "$1" /backup 200 -H 'Accept: application/x-ndjson'
    equals "its JSON Lines have the release's format" "$(lines_format "$asset/backup.ndjson" || echo none)" \
        "$(lines_format "$dir/body")"
    check "and are sound" "$raftd" verify "$dir/body"
}

recovers() {
    rm -rf "$dir/node.2" && mv "$asset/node.2" "$dir"
    check "raftd recover takes a directory of the release" "$raftd" recover -force-new-cluster "$dir/node.2"
    run "$raftd" 2
    [ "$format" -ge $window_format ] ||
        check "the member upgrades its format before it is ready" shows 2 "\"format\":$newest_format"
    cp "$asset/acked.load" "$dir"
    check "it has all acknowledged writes" every_acked_is_found 2
    has_keys 2
    has_working_users 2
    stop 2
}

run "$raftd" 1
# shellcheck disable=SC2046 # versions have no spaces
[ $# -gt 0 ] || set -- $(stored_releases)
for version; do
    unpack_asset "$version"
    restores_into_running_cluster "$asset/backup.ndjson"
    restores_into_new_cluster "$asset/backup.ndjson"
    writes_lines_of_the_release 2
    stop 2
    restores_into_running_cluster "$asset/backup.dump"
    restores_into_new_cluster "$asset/backup.dump"
    has_working_users 2
    stop 2
    if has_stored_lmdb; then recovers; else skip_part "the directory of $version needs LMDB 0.9"; fi
done
finish
