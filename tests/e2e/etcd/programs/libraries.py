"""Debian's python3-etcd3 (gRPC) and python3-etcd3gw (gateway), through a follower."""
import io

import etcd3
import etcd3gw

from cases import PORTS, TIMEOUT, case, follower, leader, run, same, status


@case()
def etcd3_has_keys_transactions_and_watches():
    c = etcd3.client("127.0.0.1", follower(), timeout=TIMEOUT)
    events, cancel = c.watch_prefix("/py/")
    revision = c.put("/py/a", "one").header.revision
    value, meta = c.get("/py/a")
    same((value, meta.version, meta.create_revision, meta.mod_revision), (b"one", 1, revision, revision))
    same(c.get("/py/none"), (None, None))
    same([c.put_if_not_exists(key, b"\0\xff") for key in ["/py/a", "/py/b"]], [False, True])
    same([meta.key for _, meta in c.get_prefix("/py/", sort_order="descend")], [b"/py/b", b"/py/a"])
    same([c.replace("/py/a", "one", new) for new in ["two", "three"]], [True, False])
    t = c.transactions
    succeeded, answers = c.transaction([t.value("/py/a") == "two", t.version("/py/a") > 1],
                                       [t.get("/py/b"), t.delete("/py/a")], [])
    same((succeeded, answers[0][0][0]), (True, b"\0\xff"))
    same([(type(event).__name__, event.value) for _, event in zip(range(4), events)],
         [("PutEvent", b"one"), ("PutEvent", b"\0\xff"), ("PutEvent", b"two"), ("DeleteEvent", b"")])
    cancel()
    c.compact(revision)
    same(c.delete_prefix("/py/").deleted, 1)


@case()
def etcd3_has_leases_locks_and_members():
    c = etcd3.client("127.0.0.1", follower(), timeout=TIMEOUT)
    lease = c.lease(1000)
    c.put("/py/leased", "x", lease)
    same((lease.granted_ttl, list(lease.keys), lease.refresh()[0].TTL), (1000, [b"/py/leased"], 1000))
    lease.revoke()
    same(c.get("/py/leased"), (None, None))
    # Version 0.12.0 cannot wait for a lock with Debian's tenacity, with any server.
    with c.lock("py", ttl=1000) as lock:
        assert lock.is_acquired()
    assert not lock.is_acquired()
    same(c.status().leader.id, status(leader())["id"])
    same(sorted(member.client_urls[0] for member in c.members), [f"http://localhost:{port}" for port in PORTS])
    same(c.hash(), etcd3.client("127.0.0.1", leader(), timeout=TIMEOUT).hash())
    same(list(c.list_alarms()), [])
    c.snapshot(file := io.BytesIO())
    same(file.tell() % 512, 32)


@case()
def etcd3gw_has_keys_transactions_and_watches():
    c = etcd3gw.client("127.0.0.1", follower(), timeout=TIMEOUT)
    events, cancel = c.watch_prefix("/gw/")
    c.put("/gw/a", "one")
    same((c.get("/gw/a"), c.get("/gw/none"), c.get("/gw/a", metadata=True)[0][1]["version"]), ([b"one"], [], "1"))
    same([c.create(key, "x" * 200_000) for key in ["/gw/a", "/gw/b"]], [False, True])
    same([c.replace("/gw/a", "one", new) for new in ["two", "three"]], [True, False])
    same([meta["key"] for _, meta in c.get_prefix("/gw/", sort_order="descend")], [b"/gw/b", b"/gw/a"])
    same([c.delete("/gw/a"), c.delete("/gw/a")], [True, False])
    same([(event.get("type"), event["kv"].get("value")) for _, event in zip(range(4), events)],
         [(None, b"one"), (None, b"x" * 200_000), (None, b"two"), ("DELETE", None)])
    cancel()


@case()
def etcd3gw_has_leases_locks_and_members():
    c = etcd3gw.client("127.0.0.1", follower(), timeout=TIMEOUT)
    lease = c.lease(ttl=1000)
    c.put("/gw/leased", "x", lease=lease)
    same((500 < lease.ttl() <= 1000, lease.keys(), lease.refresh()), (True, [b"/gw/leased"], 1000))
    lease.revoke()
    same(c.get("/gw/leased"), [])
    with c.lock("gw", ttl=1000) as lock:
        assert lock.is_acquired() and not c.lock("gw", ttl=1000).acquire()
    assert c.lock("gw", ttl=1000).acquire()
    same((int(c.status()["leader"]), len(c.members())), (status(leader())["id"], 3))


run()
