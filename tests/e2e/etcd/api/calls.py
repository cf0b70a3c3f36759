"""The services KV, Lease, Cluster and Maintenance in a healthy cluster, mostly through a follower."""
import concurrent.futures
import hashlib
import json
import os
import random
import time

from cases import PORTS, case, follower, leader, plain, run, same, status, until
from client import COMPACTED, FUTURE, MIB, Gateway, Grpc, below, fails, failure, fresh, puts


@case(Grpc, Gateway)
def only_changes_raise_the_revision(client):
    c, key = client(follower()), fresh()
    assert c.range(key=key).revision >= 1
    first, second = c.set(key, b"1"), c.put(key=key, value=b"\0\xff", prev_kv=True)
    same(second.prev_kv, dict(key=key, value=b"1", version=1, create_revision=first, mod_revision=first))
    same(c.get(key), dict(key=key, value=b"\0\xff", version=2, create_revision=first, mod_revision=second.revision))
    lease = c.grant(TTL=1000)
    answers = [lease, c.revoke(ID=lease.ID), c.delete(key=key + b"none"),
               c.txn(compare=[dict(key=key, target="CREATE")], success=puts(key))]
    answers += [client(port).range(key=key) for port in PORTS]
    same([answer.revision for answer in answers], [second.revision] * len(answers))
    same(second.header.member_id, status(follower())["id"])


@case(Grpc, Gateway)
def the_http_api_has_the_same_keys(client):
    c, key = client(follower()), b"/" + fresh() + b"k"
    revision = c.set(key, b"one")
    answer = plain(leader(), "GET", "/db/" + key.decode())
    same((answer.body, answer.headers["ETag"]), (b"one", f'"{revision}"'))
    plain(leader(), "PUT", f"/db/{key.decode()}?ttl=3600", b"two")
    kv = c.get(key)
    same((kv.value, kv.version, kv.create_revision, kv.lease), (b"two", 2, revision, kv.mod_revision))
    same(plain(follower(), "PUT", "/db/" + key.decode(), b"three").status, 307)


@case(Grpc, Gateway)
def ranges_filter_then_sort_then_cut(client):
    c, p = client(follower()), fresh()
    at = [c.set(p + key, value) for key, value in [(b"b", b"0"), (b"c", b"1"), (b"a", b"2"), (b"b", b"3")]]
    for request, keys, more in [
            ({}, b"abc", None), (dict(limit=2), b"ab", True), (dict(limit=3), b"abc", None),
            (dict(sort_order="DESCEND", limit=1), b"c", True), (dict(sort_target="CREATE"), b"bca", None),
            (dict(sort_target="MOD", sort_order="DESCEND"), b"bac", None),
            (dict(sort_target="VALUE", keys_only=True), b"cab", None),
            (dict(sort_target="VERSION", sort_order="DESCEND", limit=1), b"b", True),
            (dict(min_mod_revision=at[3], limit=1), b"b", None), (dict(max_mod_revision=at[2]), b"ac", None),
            (dict(min_create_revision=at[1], max_create_revision=at[1]), b"c", None),
            (dict(count_only=True, limit=1), b"", None)]:
        answer = c.range(**below(p), **request)
        same((request, bytes(kv.key[-1] for kv in answer.kvs or []), answer.more, answer.count),
             (request, keys, more, 3))
    same(c.get(p + b"a", keys_only=True).value, None)
    same(c.range(key=p + b"c", range_end=p + b"a").body, {})
    same(c.get(p + b"bb", range_end=b"\0", limit=1).key, p + b"c")
    before = c.range(**below(p)).kvs
    same(c.delete(**below(p), prev_kv=True).body, dict(deleted=3, prev_kvs=before))


@case(Grpc, Gateway)
def an_old_revision_is_answered_until_it_is_compacted(client):
    c, p = client(follower()), fresh()
    c.txn(success=puts(p + b"same/1", p + b"changed/1", p + b"deleted/1"))
    old = c.set(p)
    ranges = [keys(p + name) for keys in [below, lambda prefix: dict(key=prefix + b"1")]
              for name in [b"same/", b"never/", b"changed/", b"deleted/", b"created/"]]
    then, old_hash = [c.range(**keys).kvs for keys in ranges], c.hashkv(revision=old).hash
    c.set(p + b"changed/1", b"new")
    c.delete(key=p + b"deleted/1")
    present = c.set(p + b"created/1")
    for member in [c, client(leader())]:
        same([member.range(**keys, revision=old).kvs for keys in ranges], then)
        same(member.hashkv(revision=old).hash, old_hash)
    for writes in [[], puts(p)]:
        answer = c.txn(success=[dict(request_range=dict(keys, revision=old)) for keys in ranges] + writes)
        same([one.response_range.kvs for one in answer.responses[:len(ranges)]], then)

    c.compact(revision=present)
    for revision, text in [(old, COMPACTED), (present + 1000, FUTURE)]:
        for keys in ranges:
            fails(11, text, c.range, **keys, revision=revision)
        fails(11, text, c.txn, success=puts(p) + [dict(request_range=dict(key=p + b"changed/1", revision=revision))])
        fails(11, text, c.hashkv, revision=revision)
        fails(11, text, c.compact, revision=revision)
    for keys in ranges:
        same(c.range(**keys, revision=present), c.range(**keys, revision=-1))
    same(c.hashkv().compact_revision, present)


@case(Grpc, Gateway)
def a_txn_compares_first_and_its_ops_see_each_other(client):
    c, p = client(follower()), fresh()
    lease = c.grant(TTL=1000).ID
    at = c.set(p + b"a", b"1", lease=lease)
    for target, field, value in [("VERSION", "version", 1), ("CREATE", "create_revision", at), ("VALUE", "value", b"1"),
                                 ("MOD", "mod_revision", at), ("LEASE", "lease", lease)]:
        same([c.txn(compare=[{**below(p), "target": target, field: value, "result": result}]).succeeded
              for result in range(4)], [True, None, None, None])
    assert not c.txn(compare=[dict(key=p, target="VALUE", result="NOT_EQUAL", value=b"x")]).succeeded
    answer = c.txn(compare=[dict(key=p + b"a")], success=puts(p + b"b"), failure=puts(p + b"b") + [
        dict(request_txn=dict(compare=[dict(key=p + b"b", target="CREATE")], success=puts(p + b"c"))),
        dict(request_delete_range=dict(key=p + b"a")), dict(request_range=below(p)), dict(request_txn={})])
    _, nested, deleted, read, empty = answer.responses
    assert not answer.succeeded and nested.response_txn.succeeded and empty.response_txn.succeeded
    same(deleted.response_delete_range.deleted, 1)
    same([(kv.key, kv.mod_revision) for kv in read.response_range.kvs],
         [(p + b"b", answer.revision), (p + b"c", answer.revision)])


@case()
def ops_see_each_other_while_the_store_commits():
    def work(port):
        c, key = Grpc(port), fresh()
        reads = [dict(request_range=dict(key=key))]  # a range of keys would wait for the commit
        while True:
            for version in [1, 2]:
                value = random.randbytes(2000)
                answer = c.txn(success=puts(key, value=value) + reads)
                same([(kv.value, kv.version, kv.mod_revision) for one in answer.responses[1:]
                      for kv in one.response_range.kvs], [(value, version, answer.revision)])
            answer = c.txn(success=[dict(request_delete_range=dict(key=key))] * 2 + reads)
            same([part.body for one in answer.responses for part in one.values()], [dict(deleted=1), {}, {}])
            if time.monotonic() > end:
                return

    end = time.monotonic() + 4
    with concurrent.futures.ThreadPoolExecutor(9) as pool:
        list(pool.map(work, PORTS * 3))


@case(Grpc, Gateway)
def errors_have_the_texts_of_etcd(client):
    for c in [client(leader()), client(follower())]:
        p = fresh()
        many = puts(*(p + b"%d" % i for i in range(129)))
        for call in [c.range, c.put, c.delete]:
            fails(3, "key is not provided", call)
        fails(3, "key is not provided", c.txn, failure=puts(b""))
        fails(3, "key not found", c.put, key=p, ignore_value=True)
        fails(3, "key not found", c.put, key=p, ignore_lease=True)
        fails(3, "key not found", c.txn, success=[{}])
        fails(3, "value is provided", c.put, key=p, value=b"x", ignore_value=True)
        fails(3, "lease is provided", c.put, key=p, lease=1, ignore_lease=True)
        fails(3, "invalid sort option", c.range, key=p, sort_target=9)
        fails(3, "too many operations in txn request", c.txn, success=many)
        fails(3, "too many operations in txn request", c.txn, success=[dict(request_txn=dict(success=many[1:]))])
        for second in [many[0], dict(request_delete_range=below(p)), dict(request_txn=dict(failure=many[:1]))]:
            fails(3, "duplicate key given in txn request", c.txn, failure=[many[0], second])
        fails(5, "requested lease not found", c.txn, success=[many[0], dict(request_put=dict(key=p, lease=404))])
        fails(5, "requested lease not found", c.revoke, ID=404)
        fails(9, "lease already exists", c.grant, TTL=5, ID=c.grant(TTL=1000).ID)
        fails(9, "authentication is not enabled", c.authenticate, name="a", password="b")
        fails(11, "too large lease TTL", c.grant, TTL=9_000_000_001)
        same(c.range(**below(p)).body, {})
        same(len(c.txn(success=many[1:]).responses), 128)


@case(Grpc, Gateway)
def large_requests_and_answers_pass_a_follower(client):
    c, p = client(follower()), fresh()
    values = [random.randbytes(3 * MIB // 2) for _ in range(4)]
    for i, value in enumerate(values):
        c.set((p + b"%d" % i).ljust(4096, b"k"), value)
    fails(3, "raftd supports keys of at most 4096 bytes", c.set, p.ljust(4097, b"k"))
    fails(3, "request is too large", c.set, p, bytes(3 * MIB // 2 + 1))
    fails(3, "request is too large", c.txn, success=puts(p + b"a", p + b"b", value=bytes(800_000)))
    same([kv.value for kv in c.range(**below(p)).kvs], values)
    with c.stream("snapshot", {}) as stream:
        parts = list(stream)
    file = b"".join(part.blob for part in parts)
    same((len(file) % 512, file[-32:]), (32, hashlib.sha256(file[:-32]).digest()))
    same(parts[0].remaining_bytes, len(file) - 32 - len(parts[0].blob))
    assert len(file) > 6 * MIB
    same([kv.value for kv in c.delete(**below(p), prev_kv=True).prev_kvs], values)
    c.txn(success=puts(p + b"a", p + b"b", value=bytes(780_000)))
    same(c.delete(**below(p)).deleted, 2)


@case(Grpc, Gateway)
def a_serializable_read_at_a_follower_sees_its_write(client):
    c, p = client(follower()), fresh()
    for i in range(100):
        revision = c.set(p) if i % 3 else c.txn(success=puts(p)).revision
        same(c.range(**below(p) if i % 2 else dict(key=p), serializable=True).kvs[0].mod_revision, revision)


@case(Grpc, Gateway)
def a_revocation_deletes_the_keys_that_still_have_the_lease(client):
    c, p = client(follower()), fresh()
    same(c.grant(TTL=0).TTL, 2)
    same(c.grant(TTL=9_000_000_000).TTL, 9_000_000_000)
    lease, other = c.grant(TTL=1000).ID, c.grant(TTL=1000).ID
    assert lease > 0
    for name in [b"b", b"a", b"freed", b"moved", b"deleted"]:
        c.set(p + name, b"x", lease=lease)
    c.set(p + b"a", b"y", ignore_lease=True)
    c.set(p + b"freed")
    c.set(p + b"moved", ignore_value=True, lease=other)
    c.delete(key=p + b"deleted")
    answer = c.timetolive(ID=lease, keys=True)
    same((answer.grantedTTL, sorted(answer["keys"])), (1000, [p + b"a", p + b"b"]))
    assert 500 < answer.TTL <= 1000 and dict(ID=lease) in c.leases().leases
    same(c.keepalive(ID=lease).body, dict(ID=lease, TTL=1000))
    with c.watch(**below(p)) as watch:
        revision = c.revoke(ID=lease).revision
        same(next(watch).events, [dict(type="DELETE", kv=dict(key=p + k, mod_revision=revision)) for k in [b"a", b"b"]])
    same([(kv.value, kv.lease) for kv in c.range(**below(p)).kvs], [(None, None), (b"x", other)])
    same(c.keepalive(ID=lease).body, dict(ID=lease))
    same(c.timetolive(ID=lease).body, dict(ID=lease, TTL=-1))
    assert dict(ID=lease) not in c.leases().leases


@case()
def renewals_are_answered_in_order():
    c = Grpc(follower())
    leases = ([c.grant(TTL=1000 + i).body for i in range(3)] + [dict(ID=404), {}]) * 20
    with c.stream("keepalive") as stream:
        for lease in leases:
            stream.send(ID=lease.get("ID", 0))
        stream.end_requests()
        same([answer.body for answer in stream], leases)
    with Gateway(follower()).stream("keepalive", dict(ID=leases[0]["ID"])) as stream:
        same([answer.body for answer in stream], leases[:1])


@case()
def a_lease_expires_a_full_time_after_its_renewal():
    c, key = Grpc(follower()), fresh()
    with c.watch(key=key, filters=["NOPUT"], prev_kv=True) as watch:
        lease = c.grant(TTL=5).ID
        c.set(key, b"x", lease=lease)
        time.sleep(1)
        renewed = time.monotonic()
        same(c.keepalive(ID=lease).TTL, 5)
        same(watch.events(1)[0].prev_kv.lease, lease)
    assert time.monotonic() - renewed >= 5
    same((c.get(key), c.timetolive(ID=lease).TTL), (None, -1))


@case(Grpc, Gateway)
def responses_have_the_fields_of_the_reported_version(client):
    c, series = client(follower()), os.environ.get("RAFTD_ETCD_VERSION", "3.5")
    server, storage, downgrade = {"3.5": ("3.5.33", None, None), "3.6": ("3.6.14", "3.6.0", {})}[series]
    revision = c.set(fresh())
    answer = c.status()
    same((answer.version, answer.storageVersion, answer.downgradeInfo), (server, storage, downgrade))
    newer = (False, None) if (client, series) == (Gateway, "3.5") else (True, revision)
    same(("dbSizeQuota" in answer, c.hashkv(revision=revision).hash_revision), newer)
    same({part.version for part in c.stream("snapshot", {})}, {storage})
    versions = dict(etcdserver=server, etcdcluster=series + ".0") | (dict(storage=storage) if storage else {})
    same(json.loads(plain(follower(), "GET", "/version").body), versions)
    metrics = plain(follower(), "GET", "/metrics").body.decode().splitlines()
    assert f'etcd_server_version{{server_version="{server}"}} 1' in metrics
    assert f'etcd_cluster_version{{cluster_version="{series}"}} 1' in metrics


@case(Grpc, Gateway)
def members_agree_on_the_cluster_and_the_hash(client):
    clients = [client(port) for port in PORTS]
    expected = {status(port)["id"]: [f"http://localhost:{port}"] for port in PORTS}
    before = clients[0].hashkv().hash
    revision = clients[0].set(fresh())
    for c in clients:
        same({member.ID: member.clientURLs for member in c.members().members}, expected)
        until(lambda: c.status().raftAppliedIndex >= revision)
        same((c.status().version, c.status().leader, c.status().errors), ("3.5.33", status(leader())["id"], None))
        same(c.alarm().body, {})
        same(failure(c.alarm, action="ACTIVATE")[0], 12)
    hashes = {c.hashkv(revision=revision).hash for c in clients}
    assert len(hashes) == 1 and before not in hashes, hashes


@case()
def grpc_has_the_fields_that_etcd_3_6_added():
    c = Grpc(follower())
    old, present = c.set(fresh()), c.set(fresh())
    same([c.hashkv(revision=revision).hash_revision for revision in [old, 0]], [old, present])
    metrics = plain(follower(), "GET", "/metrics").body.decode().splitlines()
    assert f"etcd_server_quota_backend_bytes {c.status().dbSizeQuota}" in metrics


run()
