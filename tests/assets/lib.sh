# lib.sh -- unpacks the data that a release has written, and compares a member with it (README).
# Source tests/e2e/lib.sh first.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables for the tests, and of tests/e2e/lib.sh

newest_format=9
window_format=8 # a member serves on this format or a later one until all members support the newest

# stored_releases: prints their versions.
stored_releases() {
    basename -s .tar.xz "$top"/tests/assets/*.tar.xz | sort -V
}

# has_stored_lmdb: whether raftd is built with a version of LMDB that opens the stored directories.
has_stored_lmdb() {
    ! pkg-config --atleast-version=1 lmdb
}

# begin_on_stored_ports: `begin`, for the stored clusters, whose members know each other's ports.
begin_on_stored_ports() {
    first_port_of_all=21000 slots=1
    begin 0
}

# unpack_asset VERSION: replaces the directory $asset, and sets the variables of its file "facts".
unpack_asset() {
    asset=$dir/asset
    rm -rf "$asset" && mkdir "$asset"
    tar -xf "$top/tests/assets/$1.tar.xz" -C "$asset" || abort "the data of $1 is unpacked"
    # shellcheck source=/dev/null
    . "$asset/facts"
    echo "# release $1, format $format"
}

# expected KIND: prints the rows of that kind, without the first column.
expected() {
    sed -n "s/^$1 //p" "$asset/expected"
}

# results N KIND: prints a line for each row of that kind, with the last column as member N has it.
results() {
    local url name argument request requests=()
    url=localhost:$(port "$1")
    while read -r name argument _; do
        case $2 in
        value) request=("$url/db/$name" -w '\n') ;;
        history) request=("$url/db/$name?at=$argument" -w '\n') ;;
        status) request=("$url/db/$name" -o /dev/null -w '%{http_code}\n') ;;
        etag) request=("$url/db/$name" -o /dev/null -w '%header{etag}\n') ;;
        user) request=("$url/db/$name" -o /dev/null -w '%{http_code}\n' -H "Authorization: Bearer $argument") ;;
        hours) request=("$url/ttl/$name" -L) ;;
        esac
        requests+=(--next -s -m "$patience" "${request[@]}")
    done < <(expected "$2")
    case $2 in
    etag) curl "${requests[@]:1}" | tr -d '"' ;;
    hours) curl "${requests[@]:1}" | grep -oP '"left_ms":\K[0-9]+' | awk '{ printf "%.0f\n", $1 / 3600000 }' ;;
    *) curl "${requests[@]:1}" ;;
    esac
}

# has_expected N KIND...: states for each kind that member N has all such rows of the release.
has_expected() {
    local kind rows
    for kind in "${@:2}"; do
        rows=$(expected "$kind")
        [ -n "$rows" ] || continue
        equals "member $1 has each $kind" "$rows" \
            "$(expected "$kind" | sed 's/ [^ ]*$//' | paste -d ' ' - <(results "$1" "$kind"))"
    done
}

# leased_keys N: prints "KEY LEASE" for each key with a lease, in the order of creation.
leased_keys() {
    http POST "$1" /v3/kv/range -d '{"key":"bGVhc2VkLw==","range_end":"bGVhc2VkMA=="}' # leased/
    /usr/bin/python3 -IS -c 'if True:
        import base64, json, sys
        kvs = json.load(sys.stdin).get("kvs", [])
        assert len({kv["create_revision"] for kv in kvs}) == len(kvs)
        for kv in sorted(kvs, key=lambda kv: int(kv["create_revision"])):
            print(base64.b64decode(kv["key"]).decode(), kv.get("lease"))
        ' <"$dir/body"
}

leases() { # N
    http POST "$1" /v3/lease/leases -d '{}'
    grep -o '"ID":"[-0-9]*"' "$dir/body" | cut -d'"' -f4 | sort -n
}

# has_working_leases N: compares the leases, renews the first, and revokes the second.
has_working_leases() {
    local ids
    mapfile -t ids < <(expected lease | cut -d ' ' -f 2)
    [ ${#ids[@]} -gt 0 ] || return 0
    equals "member $1 has the leased keys, in their order" "$(expected lease)" "$(leased_keys "$1")"
    equals "and their leases" "${ids[*]}" "$(leases "$1" | xargs)"
    answers POST "$1" /v3/lease/keepalive 200 -d "{\"ID\":${ids[0]}}"
    matches "a lease is renewed" '"TTL":"3600"' "$body"
    answers POST "$1" /v3/lease/revoke 200 -d "{\"ID\":${ids[1]}}"
    equals "a revoked lease takes its key along" "$(expected lease | sed 2d)" "$(leased_keys "$1")"
    equals "and is gone" "${ids[0]} ${ids[*]:2}" "$(leases "$1" | xargs)"
}

# has_working_users N: enables authentication, and tries the users' tokens.
has_working_users() {
    [ -n "$(expected user)" ] || return 0
    answers POST "$1" /users/checks 200 --location-trusted -H "Authorization: Bearer $admin_token" -d '{"on":true}'
    answers GET "$1" /db/early/plain 401
    has_expected "$1" user
}
