#!/usr/bin/env bash
# raftd restore and raftd recover, used more than once on the same data: no revision is given out
# twice (raftd-recovery(7), REVISION BUMPS). Used by root, they leave files that the
# owner of the directory can use.
. "$(dirname "$0")/../lib.sh"
begin 11
small_address_space
use_memory

# first_revision N: starts member N, sets $revision to the ETag of its first write, and stops it.
first_revision() {
    start "$1"
    eventually "member $1 is ready" 10 ready "$1"
    answers PUT "$1" /db/lock 201 -d 1
    revision=$(etag)
    stop "$1"
}

start 1
eventually "a member is ready" 10 ready 1
answers PUT 1 /db/kept 201 -d 1
check "it gives a backup" curl -sf -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"
stop 1

# make_cluster COMMAND N [OPTION...]: the directory of member N, from the data of member 1.
make_cluster() {
    rm -rf "$dir/node.$2"
    if [ "$1" = restore ]; then
        "$raftd" restore "${@:3}" "$dir/backup" "$dir/node.$2"
    else
        cp -a "$dir/node.1" "$dir/node.$2"
        "$raftd" recover -force-new-cluster "${@:3}" "$dir/node.$2"
    fi >"$dir/said" 2>&1
}

for command in restore recover; do
    check "$command makes a cluster" make_cluster $command 2
    first_revision 2
    first=$revision
    sleep 0.1 # more milliseconds than that cluster has entries
    check "and another of the same data" make_cluster $command 2
    first_revision 2
    check "whose revisions are higher" test "$revision" -gt "$first"

    above=$((10 ** 15))
    check "$command takes -above" make_cluster $command 2 -above $above
    first_revision 2
    check "and jumps from there" test "$revision" -gt $((above + 10 ** 12))

    for wrong in '' -1 1e3 '"7"' $((2 ** 52 + 1)); do
        make_cluster $command 2 -above "$wrong"
        matches "-above '$wrong' is refused" '^64 raftd: -above must be a decimal revision' "$? $(cat "$dir/said")"
    done
done
"$raftd" recover -above 7 "$dir/node.1" 2>"$dir/said"
matches "-above alone is refused" '^64 .*-force-new-cluster' "$? $(cat "$dir/said")"

# ---- keys with leases ----

# candidates N: prints the keys of that member with their revisions and leases.
candidates() {
    http POST "$1" /v3/kv/range -d '{"key":"AA==","range_end":"AA=="}'
    grep -o '"kvs":.*' "$dir/body"
}

start 4
eventually "a member for leases is ready" 10 ready 4
# A client may choose any id, also a negative one.
leases=(7 -7 -9223372036854775808) keys=(Yw== Yg== YQ==)
for i in 0 1 2; do answers POST 4 /v3/lease/grant 200 -d "{\"ID\":\"${leases[i]}\",\"TTL\":3600}"; done
for i in 0 1 2 0; do answers POST 4 /v3/kv/put 200 -d "{\"key\":\"${keys[i]}\",\"lease\":\"${leases[i]}\"}"; done
before=$(candidates 4)
for form in octet-stream x-ndjson; do
    answers GET 4 /backup 200 -H "Accept: application/$form"
    mv "$dir/body" "$dir/leased"
    check "a backup with leases is sound ($form)" "$raftd" verify "$dir/leased"
    rm -rf "$dir/node.2"
    check "raftd restore takes it" "$raftd" restore "$dir/leased" "$dir/node.2"
    start 2
    eventually "the new cluster is ready" 10 ready 2
    equals "the candidates of an election keep their order and their leases" "$before" "$(candidates 2)"
    stop 2
done
# A restore changes only the revision of the last change.
without_mod_revision() { sed 's/"mod_revision":"[0-9]*",//g'; }
put_backup 4 "$dir/leased"
equals "PUT /backup takes it" 200 "$status"
matches "and does not count its leases as keys" '"keys":3,' "$body"
equals "the candidates keep creation, version and lease" "$(without_mod_revision <<<"$before")" \
    "$(candidates 4 | without_mod_revision)"
equals "the leader has no warning" 0 "$(grep -c create_revision "$dir/node.4.log" || true)"

# ---- a backup with more revisions than the cluster has had ----

# by_creation N: the keys in the order of their creation; those of one revision are on one line.
by_creation() {
    http POST "$1" /v3/kv/range -d '{"key":"AA==","range_end":"AA==","keys_only":true}'
    python3 -c 'if True:
        import base64, itertools, json, sys
        kvs = sorted((int(kv["create_revision"]), base64.b64decode(kv["key"]).decode(), kv["version"])
                     for kv in json.load(sys.stdin)["kvs"])
        for _, same in itertools.groupby(kvs, lambda kv: kv[0]):
            print(*("%s:%s" % kv[1:] for kv in same))' <"$dir/body"
}

# Two keys for each of 5000 revisions; the later a key sorts, the earlier it was created.
awk 'BEGIN {
    print "{\"raftd_backup\":1,\"index\":900000000}"
    for (i = 0; i < 10000; i++)
        printf "{\"key\":\"k%04d\",\"etag\":900000000,\"created\":%d,\"version\":%d,\"value\":\"\"}\n",
            i, 800000000 - int(i / 2) * 1000, 100000 + i
    print "{\"count\":10000}"
}' >"$dir/ahead"
put_backup 4 "$dir/ahead"
equals "a backup from far ahead is restored" 200 "$status"
answers PUT 4 /db/a-later-key 201 -d 1
answers PUT 4 /db/k9999 204 -d 1
by_creation 4 >"$dir/order"
awk 'BEGIN {
    for (i = 9998; i >= 0; i -= 2)
        printf "k%04d:%d k%04d:%d\n", i, 100000 + i, i + 1, 100001 + i + (i == 9998)
    print "a-later-key:1"
}' >"$dir/expected"
check "its keys keep their order and versions, and come before a later key" cmp "$dir/expected" "$dir/order"
stop 4

# ---- as root ----

# other_files N: the files of member N that do not belong to the user and group of the service.
other_files() {
    find "$dir/node.$1" \( ! -uid 4711 -o ! -gid 4712 \) -printf '%P\n' | sort | xargs
}

mkdir -m 700 "$dir/node.3" "$dir/node.3/lost+found"
if [ "$(id -u)" = 0 ] && chown 4711:4712 "$dir/node.3"; then
    check "root restores into the directory of a service" "$raftd" restore "$dir/backup" "$dir/node.3"
    equals "which owns the files" lost+found "$(other_files 3)"

    mkdir "$dir/elsewhere"
    touch "$dir/elsewhere/"{a,b}
    ln -s "$dir/elsewhere" "$dir/node.3/soft"
    ln "$dir/elsewhere/b" "$dir/node.3/hard"
    check "root recovers it" "$raftd" recover -force-new-cluster "$dir/node.3"
    equals "the service owns those files, too" "hard lost+found soft" "$(other_files 3)"
    prints_nothing "but none that a link leads to" find "$dir/elsewhere" ! -uid 0

    rm -r "$dir/node.3/kv"
    "$raftd" recover "$dir/node.3" >"$dir/said"
    equals "a look leaves no file of root either" "hard lost+found soft" "$(other_files 3)"

    make_cluster restore 2
    matches "a directory that root has made comes with advice" 'belong to root.*chown -R' "$(cat "$dir/said")"

    # Kubernetes leaves a volume to root, and lets the pod's group write to it.
    mkdir -m 755 "$dir/pod"
    install -m 755 "$raftd" "$dir/pod/raftd"
    install -d -g 4712 -m 2775 "$dir/pod/volume"
    env -C "$dir/pod" setpriv --reuid 4711 --regid 4712 --clear-groups ./raftd restore - volume \
        <"$dir/backup" >"$dir/said" 2>&1
    equals "the service restores into a directory of root" 0 $?
    equals "and owns the files" 4711 "$(find "$dir/pod/volume" -mindepth 1 -printf '%U\n' | sort -u)"
    matches "so no advice follows the next step" '^Start it: ' "$(tail -n 1 "$dir/said")"
else
    skip_part "the owners of files, which need root"
fi
finish
