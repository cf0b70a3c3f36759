#!/usr/bin/env bash
# Backups and the directory of release 0.2.0, with leases, in this version; and the way back through
# lines of JSON.
. "$(dirname "$0")/lib.sh"
has_release 0.2.0 || skip "the history of git has no release 0.2.0 here"
begin 24
build_release 0.2.0
old=$build/released/0.2.0/raftd new=$raftd

# candidate N NAME LEASE: a new lease, and a key that has it.
candidate() {
    answers POST "$1" /v3/lease/grant 200 -d "{\"ID\":$3,\"TTL\":3600}"
    answers POST "$1" /v3/kv/put 200 -d "{\"key\":\"$(printf %s "$2" | base64)\",\"lease\":$3}"
}

# candidates N: "KEY:LEASE" of each key, in the order of creation; "=" joins those of one revision.
candidates() {
    http POST "$1" /v3/kv/range -d '{"key":"AA==","range_end":"AA=="}'
    python3 -c 'if True:
        import base64, itertools, json, sys
        kvs = sorted((int(kv["create_revision"]), base64.b64decode(kv["key"]).decode(), kv.get("lease"))
                     for kv in json.load(sys.stdin).get("kvs", []))
        print(*("=".join("%s:%s" % kv[1:] for kv in same) for _, same in itertools.groupby(kvs, lambda kv: kv[0])))
        ' <"$dir/body"
}

leases() {
    http POST "$1" /v3/lease/leases -d '{}'
    grep -o '"ID":"[-0-9]*"' "$dir/body" | cut -d'"' -f4 | xargs
}

# backups N NAME: in both forms.
backups() {
    answers GET "$1" /backup 200
    mv "$dir/body" "$dir/$2.dump"
    answers GET "$1" /backup 200 -H 'Accept: application/x-ndjson'
    mv "$dir/body" "$dir/$2.ndjson"
}

run "$old" 1
candidate 1 c 7
candidate 1 b 8
candidate 1 a 9
backups 1 old
stop 1

# ---- old backups in a new cluster ----

run "$new" 3
for form in dump ndjson; do
    put_backup 3 "$dir/old.$form"
    matches "PUT /backup takes one of the old release ($form)" '^200 .*"keys":3,' "$status $body"
    equals "with the order of its keys" "c:7 b:8 a:9" "$(candidates 3)"
    answers POST 3 /v3/lease/revoke 200 -d '{"ID":8}'
    equals "and with leases that work" "c:7 a:9, 7 9" "$(candidates 3), $(leases 3)"

    rm -rf "$dir/node.4"
    check "raftd restore takes it, too" "$new" restore -name n4 "$dir/old.$form" "$dir/node.4"
    run "$new" 4
    equals "with the same result" "c:7 b:8 a:9, 7 8 9" "$(candidates 4), $(leases 4)"
    look 4 /status
    equals "and its leases are no keys" 3 "$(number keys)"
    stop 4
done

# ---- the way back ----

answers PUT 3 /db/plain 201 -d 1
candidate 3 d 256
long_key=$(printf 'k%.0s' {1..481})
answers PUT 3 "/db/$long_key" 201 -d 1
backups 3 long
rm -rf "$dir/node.4"
matches "the old release refuses lines with a long key" 'line 1: its format' \
    "$("$old" restore "$dir/long.ndjson" "$dir/node.4" 2>&1)"
check "this one reads them" "$new" verify "$dir/long.ndjson"
answers DELETE 3 "/db/$long_key" 204
backups 3 new
check "the old release takes all other lines" "$old" restore -name n4 "$dir/new.ndjson" "$dir/node.4"
run "$old" 4
equals "with their leases" "256 7 9" "$(leases 4)"
equals "and the keys of those" "a:9 c:7 d:256 plain:None" "$(candidates 4 | tr '= ' '\n' | sort | xargs)"
stop 3
stop 4

# ---- its directory ----

check "raftd recover takes it" "$new" recover -force-new-cluster "$dir/node.1"
run "$new" 1
check "the member upgrades its format before it is ready" shows 1 '"format":8'
equals "it has the keys and the leases" "c:7 b:8 a:9, 7 8 9" "$(candidates 1), $(leases 1)"
answers POST 1 /v3/lease/keepalive 200 -d '{"ID":7}'
matches "a lease of the old release is renewed" '"TTL":"3600"' "$body"
finish
