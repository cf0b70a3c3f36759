"""The permissions of the users of permissions.sh, through a follower."""
import hashlib
import json
import os
import pathlib
import re
import signal

from cases import PIDS, PORTS, case, follower, plain, run, same, until
from client import Gateway, Grpc, below, fails, puts


def token(name):
    return hashlib.sha256(name.encode()).hexdigest()


def login(client, *names):
    return [client(follower(), token=client(follower()).authenticate(name=name, password=token(name)).token)
            for name in names]


def denied(function, *arguments, **fields):
    fails(7, "permission denied", function, *arguments, **fields)


@case(Grpc, Gateway)
def the_history_names_the_user_of_a_lock(client):
    web, = login(client, "web")
    name = "own/lock-" + client.__name__
    lease = web.grant(TTL=1000).ID
    web.unlock(key=web.lock(name=name.encode(), lease=lease).key)
    web.revoke(ID=lease)
    lines = plain(follower(), "GET", f"/history/?prefix={name}/", headers={"Authorization": "Bearer " + token("web")})
    same([json.loads(line)["user"] for line in lines.body.splitlines()], ["web"] * 2)


@case(Grpc)
def a_watch_without_the_permission_counts_as_refused(client):
    web, = login(client, "web")
    with web.stream("watch", dict(create_request=dict(key=b"denied/k"))) as watch:
        same(next(watch).body["canceled"], True)
    prefixes = json.loads(plain(follower(), "GET", "/activity",
                                headers={"Authorization": "Bearer " + token("admin")}).body)["prefixes"]
    same([(row["refused"], row["failed"]) for row in prefixes if row["prefix"] == "denied/"], [(1, 0)])


@case(Grpc, Gateway)
def calls_need_a_token(client):
    nobody, unknown = client(follower()), client(follower(), token=token("unknown"))
    for name, password in [("web", token("admin")), ("web", ""), ("", ""), ("", token("web")), ("x", token("x"))]:
        fails(3, "authentication failed, invalid user ID or password",
              nobody.authenticate, name=name, password=password)
    for c, code, text in [(nobody, 3, "user name is empty"), (unknown, 16, "invalid auth token")]:
        for call in [c.range, c.put, c.delete, c.watch]:
            fails(code, text, call, key=b"own/a")
        for call in [c.txn, c.compact, c.grant, c.revoke, c.keepalive, c.timetolive, c.leases, c.status, c.alarm,
                     c.hashkv, c.snapshot, c.lock, c.unlock, c.leader, c.defragment, c.remove, c.promote, c.move]:
            fails(code, text, call)
        same(len(c.members().members), 3)
    same([plain(follower(), "GET", path).status for path in ["/version", "/health"]], [200, 200])
    assert client(follower(), token="Bearer " + token("monitor")).status().leader


@case()
def the_gateway_takes_a_token_as_metadata():
    for name in ["Grpc-Metadata-Token", "grpc-metadata-authorization"]:
        same([plain(follower(), "POST", "/v3/maintenance/status", b"{}", {name: token(user)}).status
              for user in ["monitor", "unknown"]], [200, 401])


@case(Grpc, Gateway)
def permissions_cover_each_key_and_range(client):
    admin, web, reader, monitor = login(client, "admin", "web", "reader", "monitor")
    admin.txn(success=puts(b"config/a", b"secret"))
    web.txn(compare=[below(b"config/")], failure=puts(b"own/a"))
    same((web.range(**below(b"config/")).count, web.delete(**below(b"own/"), prev_kv=True).deleted), (1, 1))
    before = admin.hashkv().body
    for keys in [dict(key=b"secret"), below(b"own"), dict(key=b"own/", range_end=b"\0"),
                 dict(key=b"own/", range_end=b"own0\0"), dict(key=b"config/", range_end=b"own0")]:
        denied(web.range, **keys, count_only=True)
        denied(web.delete, **keys)
        denied(web.txn, compare=[keys])
        denied(web.txn, success=puts(b"own/a"), failure=[dict(request_txn=dict(failure=[dict(request_range=keys)]))])
        with web.stream("watch", dict(create_request=keys)) as watch:
            same(next(watch).body,
                 dict(created=True, canceled=True, watch_id=-1, cancel_reason="etcdserver: permission denied"))
    for c in [web, reader, monitor]:
        denied(c.set, b"config/a")
        denied(c.delete, key=b"config/a")
        denied(c.txn, failure=puts(b"config/a"))
    denied(monitor.get, b"config/a")
    denied(web.snapshot)
    assert list(reader.stream("snapshot", {}))
    same(admin.hashkv().body, before)


@case()
def a_range_stream_needs_permission_for_its_whole_range():
    web, = login(Grpc, "web")
    web.merged_range(**below(b"config/"))
    denied(web.merged_range, key=b"secret")
    denied(web.merged_range, key=b"own/", range_end=b"own0\0")
    fails(3, "user name is empty", Grpc(follower()).merged_range, key=b"own/a")


@case()
def health_checks_need_no_credentials():
    same(plain(follower(), "GET", "/readyz/linearizable_read").body, b"ok\n")


def hashes(user, port, revision):
    """Hash and HashKV, and the hashes of /status and /metrics with their indexes."""
    headers = {"Authorization": "Bearer " + token(user)}
    calls = [json.loads(plain(port, "POST", "/v3/maintenance/" + call, json.dumps(body), headers).body)["hash"]
             for call, body in [("hash", {}), ("hashkv", {"revision": revision})]]
    status = json.loads(plain(port, "GET", "/status", headers=headers).body)
    text = plain(port, "GET", "/metrics", headers=headers).body
    metrics = re.findall(rb"^raftd_map_hash(?:_index)? (.*)", text, re.M)
    return calls + [status["map_hash"], metrics[0]], (status["map_index"], int(metrics[1]))


@case()
def a_user_that_may_not_read_all_keys_gets_an_hmac_for_a_hash():
    admin, = login(Grpc, "admin")
    revision = admin.put(key=b"secret", value=b"4711").header.revision
    seen = {}

    def all_are_at_one_index():
        seen.update({user: [hashes(user, port, revision) for port in PORTS]
                     for user in ["admin", "reader", "web", "monitor"]})
        return len({indexes for answers in seen.values() for _, indexes in answers}) == 1
    until(all_are_at_one_index)
    (plain_hashes, _), (hmacs, _) = seen["admin"][0], seen["monitor"][0]
    same([answer for answer, _ in seen["admin"] + seen["reader"]], [plain_hashes] * 6)
    same([answer for answer, _ in seen["web"] + seen["monitor"]], [hmacs] * 6)
    assert all(a != b for a, b in zip(plain_hashes, hmacs)), (plain_hashes, hmacs)

    # The same keys at another revision: else a guess could be tested by a write that cancels it.
    admin.put(key=b"own/passing")
    later = admin.delete(key=b"own/passing").header.revision
    for user, are_equal in [("admin", True), ("monitor", False)]:
        same(hashes(user, follower(), revision)[0][1] == hashes(user, follower(), later)[0][1], are_equal)


@case(Grpc, Gateway)
def a_lease_is_revoked_by_its_user_or_by_a_writer_of_all_keys(client):
    admin, web, monitor = login(client, "admin", "web", "monitor")
    for revoker in [web, admin]:
        lease = web.grant(TTL=1000).ID
        web.set(b"own/leased", lease=lease)
        denied(monitor.revoke, ID=lease)
        denied(monitor.timetolive, ID=lease, keys=True)
        denied(monitor.keepalive, ID=lease)
        same(web.keepalive(ID=lease).TTL, 1000)
        same(web.timetolive(ID=lease, keys=True)["keys"], [b"own/leased"])
        revoker.revoke(ID=lease)
        same(web.get(b"own/leased"), None)


@case()
def a_user_who_is_removed_loses_open_streams():
    clients, users = login(Grpc, "web") + login(Gateway, "web"), pathlib.Path(os.environ["DIR"], "users")
    watches = [c.watch(**below(b"own/")) for c in clients]
    renewals = clients[0].stream("keepalive", dict(ID=404))
    next(renewals)
    users.write_text(users.read_text().replace("web ", "# "))
    os.kill(PIDS[follower()], signal.SIGHUP)
    for c, watch in zip(clients, watches):
        same(next(watch).body, dict(canceled=True, cancel_reason="etcdserver: permission denied"))
        fails(16, "invalid auth token", c.set, b"own/a")
    fails(16, "invalid auth token", renewals.ask, ID=404)


run()
