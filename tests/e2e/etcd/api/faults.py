"""Members that hang, stop, die and start again. faults.sh prepares each case."""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import signal
import sys
import time

from cases import (PIDS, PORTS, TIMEOUT, await_ready, case, connect, follower, followers, frozen, leader, noise, plain,
                   run, same, status, until)
from client import COMPACTED, MIB, Failure, Gateway, Grpc, below, fails, failure, fresh, puts

DIR = pathlib.Path(os.environ["DIR"])
NOT_APPLIED = {"etcdserver: " + text for text in ["no leader", "leader changed", "server stopped", "too many requests"]}
POOL = concurrent.futures.ThreadPoolExecutor(16)


def hand_over():
    until(lambda: plain(leader(), "POST", "/cluster/leader").status == 200)
    await_ready()


def answered(function, *arguments, **fields):
    try:
        return function(*arguments, **fields)
    except Failure:
        return None


@case()
def a_new_leader_gives_a_lease_its_full_time():
    c, key = Grpc(leader()), fresh()
    kept = c.grant(TTL=1000).body
    with c.stream("keepalive") as renewals, c.watch(key=key, filters=["NOPUT"]) as watch:
        same(renewals.ask(ID=kept["ID"]).body, kept)
        c.set(key, lease=c.grant(TTL=6).ID)
        time.sleep(1)
        began = time.monotonic()
        hand_over()
        same(renewals.ask(ID=kept["ID"]).body, kept)
        same(watch.events(1)[0].type, "DELETE")
    assert time.monotonic() - began >= 6


@case()
def a_write_for_a_hanging_leader_is_unknown_and_not_repeated():
    clients, p, others = [Grpc(follower()), Gateway(follower())], fresh(), followers()
    lease = clients[0].grant(TTL=1000).ID
    with frozen(leader()):
        writes = [POOL.submit(failure, c.set, p + b"%d" % i) for i, c in enumerate(clients)]
        for code, text in (write.result() for write in writes):
            assert code == 14 and text.startswith("etcdserver: request timed out"), text
        same(until(lambda: answered(clients[0].keepalive, ID=lease)).TTL, 1000)
        same(Grpc(leader(others)).range(**below(p)).body, {})
    clients[0].set(fresh())
    same(clients[0].range(**below(p)).body, {})


@case()
def a_member_without_a_leader_serves_only_what_needs_none():
    port, key = follower(), fresh()
    c, strict = Grpc(port), Grpc(port, hasleader="true")
    strict.set(key, b"before")
    with c.watch(key=key) as patient, strict.watch(key=key) as impatient:
        with frozen(*set(PORTS) - {port}):
            until(lambda: not c.status().leader)
            calls = [POOL.submit(fails, 14, "no leader", call, key)
                     for one in [c, Gateway(port)] for call in [one.get, one.set]]
            fails(14, "no leader", next, impatient)
            fails(14, "no leader", strict.get, key, serializable=True)
            fails(14, "no leader", strict.watch, key=key)
            same([plain(port, "POST", "/v3/maintenance/status", b"{}", {"Grpc-Metadata-Hasleader": value}).status
                  for value in ["true", "false"]], [503, 200])
            same(c.get(key, serializable=True).value, b"before")
            same(len(c.members().members), 3)
            same(c.raw("/grpc.health.v1.Health/Check", b""), b"\x08\x02")
            health = plain(port, "GET", "/health")
            assert health.status == 503 and b'"health":"false"' in health.body and c.status().errors
            late = c.watch(key=key)
            for call in calls:
                call.result()
        c.set(key, b"after")
        for watch in [patient, late]:
            same([(event.kv.value, event.kv.version) for event in watch.events(1)], [(b"after", 2)])


@case()
def an_orderly_stop_ends_the_streams():
    port = leader()
    c = Grpc(port)
    streams = [c.watch(key=b"quiet"), Gateway(port).watch(key=b"quiet"), c.stream("keepalive", dict(ID=404))]
    next(streams[-1])
    with c.watch(key=b"unread"), Gateway(port).watch(key=b"unread"):
        for _ in range(6):
            c.set(b"unread", bytes(MIB))
        os.kill(PIDS[port], signal.SIGTERM)
        for stream in streams:
            fails(14, "server stopped", next, stream)
        until(lambda: not os.path.exists(f"/proc/{PIDS[port]}/exe"))


@case()
def calls_during_a_stop_fail_with_the_error_of_etcd():
    def read(connection):
        with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
            while time.monotonic() < end:
                connection.request("POST", "/v3/kv/range", b'{"key":"YQ=="}')
                answer = connection.getresponse()
                answers.add((answer.status, (body := json.load(answer)).get("code"), body.get("error")))

    port, answers, end = leader(), set(), time.monotonic() + TIMEOUT
    readers = POOL.map(read, [connect(port) for _ in range(8)])
    until(lambda: answers)
    os.kill(PIDS[port], signal.SIGTERM)
    list(readers)
    same(answers - {(503, 14, text) for text in NOT_APPLIED}, {(200, None, None)})


def write_until_told(client, port, prefix):
    """Puts each key once. Returns by key its revision, "refused" or "unknown"."""
    c, outcomes, end = client(port), {}, time.monotonic() + 6 * TIMEOUT
    for i in itertools.count():
        if (DIR / "enough").exists() or time.monotonic() > end:
            return outcomes
        key = prefix + b"%d" % i
        try:
            outcomes[key] = c.set(key) if i % 2 else c.txn(success=puts(key)).revision
            with open(DIR / "acked.etcd", "a") as acked:
                print(key, file=acked)
        except (Failure, OSError, http.client.HTTPException) as error:
            refused = isinstance(error, ConnectionRefusedError) or NOT_APPLIED & set(error.args)
            outcomes[key] = "refused" if refused else "unknown"
            time.sleep(0.05)


@case()
def writes_through_any_member_are_applied_at_most_once():
    p, outcomes = fresh(), {}
    for writer in [POOL.submit(write_until_told, client, port, p + fresh())
                   for client in [Grpc, Gateway] for port in PORTS]:
        outcomes.update(writer.result())
    print(collections.Counter(one if isinstance(one, str) else "acknowledged" for one in outcomes.values()),
          file=sys.stderr)
    kvs = Grpc(leader()).range(**below(p)).kvs
    same([kv for kv in kvs if kv.version != 1 or outcomes[kv.key] not in (kv.mod_revision, "unknown")], [])
    same({key for key, outcome in outcomes.items() if isinstance(outcome, int)} - {kv.key for kv in kvs}, set())
    until(lambda: len({Grpc(port).hashkv().hash for port in PORTS}) == 1)


@case()
def keys_are_written_before_a_restart():
    c = Grpc(follower())
    c.txn(success=puts(b"kept", b"changed", b"deleted", value=b"x"))
    c.txn(success=puts(b"changed") + [dict(request_delete_range=dict(key=b"deleted"))])
    c.set(b"leased", b"x", lease=c.grant(TTL=1000, ID=77).ID)


@case()
def a_restart_keeps_leases_and_the_latest_change():
    c = Gateway(follower())
    same(c.timetolive(ID=77, keys=True)["keys"], [b"leased"])
    before = c.range(key=b"leased")
    same(before.revision, before.kvs[0].mod_revision)
    with c.watch(**below(b"leased"), start_revision=before.revision + 1) as resumed:
        with c.watch(**below(b"leased"), start_revision=before.revision) as watch:  # as Patroni does
            same(watch.events(1), [dict(kv=before.kvs[0])])
            revision = c.revoke(ID=77).revision
            same([one.events(1)[0].kv.mod_revision for one in [watch, resumed]], [revision] * 2)


@case()
def a_restart_keeps_the_changes_of_single_keys():
    c = Grpc(follower())
    kv = c.get(b"kept")
    for key, kind in (b"changed", None), (b"deleted", "DELETE"):
        with c.watch(key=key, start_revision=kv.mod_revision, prev_kv=True) as watch:
            first, second = watch.events(2)
        same((first.kv.value, second.get("type"), second.prev_kv), (b"x", kind, first.kv))
    at, behind = (c.watch(key=b"kept", start_revision=kv.mod_revision + i) for i in [0, 1])
    deletion = dict(type="DELETE", kv=dict(key=b"kept", mod_revision=c.delete(key=b"kept").revision))
    same((at.events(2), behind.events(1)), ([dict(kv=kv), deletion], [deletion]))


@case()
def streams_that_need_a_leader_survive_a_short_election():
    c, key, others = Grpc(follower(), hasleader="true"), fresh(), followers()
    lease = c.grant(TTL=1000).body
    with c.watch(key=key) as watch, c.stream("keepalive") as renewals:
        same(renewals.ask(ID=lease["ID"]).body, lease)
        os.kill(PIDS[leader()], signal.SIGKILL)
        elected = POOL.submit(leader, others)
        sent = 0
        while not elected.done():
            watch.send(cancel_request=dict(watch_id=404))
            renewals.send(ID=lease["ID"])
            sent += 1
            time.sleep(0.01)
        same([next(renewals).body for _ in range(sent)], [lease] * sent)
        same(Grpc(elected.result()).set(key), watch.events(1)[0].kv.mod_revision)


@case(Grpc, Gateway)
def a_watch_is_cancelled_below_the_compact_revision_and_not_below_the_log(client):
    c, key = client(leader()), fresh()
    old, compacted = c.set(key, b"old"), c.set(key, b"new")
    until(lambda: [c.set(fresh()) for _ in range(50)] and status(leader())["log_first"] > compacted + 1)
    with c.watch(key=key, start_revision=old) as watch:
        same([event.kv.value for event in watch.events(2)], [b"old", b"new"])
    c.compact(revision=compacted)
    fails(11, COMPACTED, c.range, key=key, revision=old)
    with c.watch(key=key, start_revision=old) as watch:
        same(next(watch).body, dict(canceled=True, compact_revision=compacted))
    with c.watch(key=key, start_revision=compacted, prev_kv=True) as watch:
        same([(event.kv.value, event.prev_kv.value) for event in watch.events(1)], [(b"new", b"old")])


@case()
def streams_outlast_the_idle_timeout():
    c, idle, key = Grpc(leader()), Grpc(leader()), fresh()
    idle.set(key)
    with c.watch(key=key) as first, Gateway(leader()).watch(key=key) as second:
        time.sleep(4)
        same(until(lambda: answered(idle.get, key)).version, 1)
        same([c.set(key)] * 2, [watch.events(1)[0].kv.mod_revision for watch in [first, second]])


@case(Grpc, Gateway)
def a_restore_brings_leases_back_and_cancels_watches(client):
    c, key = client(follower()), fresh()
    lease = c.grant(TTL=1000).ID
    c.set(key, lease=lease)
    kv, backup = c.get(key), plain(leader(), "GET", "/backup").body
    header = c.revoke(ID=lease).header
    with c.watch(key=key) as watch:
        same(plain(leader(), "PUT", "/backup", backup, {"If-Match": f'"{header.cluster_id}"'}).status, 200)
        assert next(watch).compact_revision > header.revision
    answer = until(lambda: answered(c.range, key=key))
    assert answer.revision > header.revision
    same([(one.key, one.lease, one.version) for one in answer.kvs], [(key, lease, kv.version)])
    fails(11, COMPACTED, c.range, key=key, revision=header.revision)
    with c.watch(key=key, start_revision=answer.revision + 1) as watch:
        same(c.revoke(ID=lease).revision, watch.events(1)[0].kv.mod_revision)
    await_ready()


@case()
def a_new_cluster_is_watched_from_its_first_revision():
    clients = [Grpc(port) for port in PORTS]
    watches = [c.watch(key=b"first", start_revision=start)
               for c in clients for start in [1, c.range(key=b"first").revision]]
    revision = clients[0].set(b"first")
    same([watch.events(1)[0].kv.mod_revision for watch in watches], [revision] * 6)


@case()
def a_full_store_raises_an_alarm_until_keys_are_deleted():
    c, p = Grpc(leader()), fresh()
    fails(8, "mvcc: database space exceeded", lambda: [c.set(p + b"%d" % i, noise(MIB // 4)) for i in range(500)])
    same(until(lambda: c.alarm().alarms), [dict(memberID=status(leader())["id"], alarm="NOSPACE")])
    assert c.delete(**below(p)).deleted > 0
    until(lambda: answered(c.set, p, noise(MIB // 4)) and not c.alarm().alarms)


run()
