"""After a takeover, watches and reads of the past must give what etcd gives on a copy of the directory."""
import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import time
import zlib

from cases import TIMEOUT, case, noise, plain, run, same, until
from client import COMPACTED, MIB, Failure, Grpc, below, fails, puts
from single import (CLUSTER, DATA, DB, ETCD, EVERYTHING, HOME, OWN, PEER_URL, PORT, RAFTD, RAFTD_LOG, ROUNDS,
                    UNUSED_URL, URL, begin, etcd, etcdctl, raftd, send_random, started)

SECOND_PORT = int(os.environ["SECOND_PORT"])
END = b"end"  # the key whose write ends a watch
HISTORY_SIZE = 1 << 16


def events_from(client, revision, **options):
    """Returns the events before the write of END, or the compact revision that cancels the watch."""
    events = []
    with client.watch(**EVERYTHING, start_revision=revision, **options) as stream:
        while not events or events[-1].kv.key != END:
            response = next(stream)
            if response.canceled:
                return response.compact_revision
            events += response.events
    return events[:-1]


def read_at(client, revision):
    try:
        return zlib.crc32(repr(client.range(**EVERYTHING, revision=revision).kvs).encode())
    except Failure as error:
        return error.args


class Past:
    """Everything that etcd, restarted on a copy, tells about its revisions."""

    def __init__(self, data=DATA):
        subprocess.run(["cp", "-a", "--sparse=always", data, HOME / "copy"], check=True)
        with etcd(data=HOME / "copy") as client:
            self.last = client.set(END) - 1
            self.compacted = first if isinstance(first := events_from(client, 1), int) else 1
            self.events = events_from(client, self.compacted, prev_kv=True)
            self.reads = {at: read_at(client, at) for at in range(max(self.compacted - 2, 1), self.last + 1)}
        shutil.rmtree(HOME / "copy")
        names = [(event.kv.mod_revision, event.kv.key) for event in self.events]
        self.first = max([self.compacted, *(name[0] + 1 for name in names if names.count(name) > 1)])

    def check(self, client, first=None):
        """END must have been written. `first` is the oldest revision that raftd must have imported."""
        first = first or self.first
        for start in {first, min(first + 1, self.last), random.randint(first, self.last + 1), self.last + 1}:
            if start < first:
                continue
            expected = [event for event in self.events if event.kv.mod_revision >= start]
            same(self.as_in_any_release(events_from(client, start, prev_kv=True)), expected)
            same(self.as_in_any_release(events_from(client, start)),
                 [{name: event[name] for name in event if name != "prev_kv"} for event in expected])
        if first > 1:
            same(events_from(client, first - 1), first)
        oldest = max(first - 1, self.compacted)
        for at, expected in self.reads.items():
            same((at, read_at(client, at)), (at, expected if at >= oldest else (11, "etcdserver: " + COMPACTED)))

    def as_in_any_release(self, events):
        """Before 3.5.16, etcd's compaction also removes the deletions of the compact revision."""
        kept = [event.kv for event in self.events]
        return [event for event in events
                if event.kv.mod_revision != self.compacted or event.type != "DELETE" or event.kv in kept]


@contextlib.contextmanager
def taken_over(*flags, **options):
    with raftd(*flags, **options) as client:
        client.set(END)
        yield client


@contextlib.contextmanager
def environment(**variables):
    os.environ.update(variables)
    try:
        yield
    finally:
        for name in variables:
            del os.environ[name]


@contextlib.contextmanager
def writing(place, *flags):
    """Starts etcd. Its writes end up in the database, or only in the WAL."""
    with etcd(*flags, stop=signal.SIGTERM) as client:
        client.set(b"first")
    old = DB.read_bytes()
    with etcd(*flags, stop=signal.SIGTERM) as client:
        yield client
    if place is Wal:
        DB.write_bytes(old)


class Database:
    pass


class Wal:
    pass


def write_all_kinds(client):
    """Returns the revision of a Txn that creates, replaces and deletes keys."""
    client.grant(ID=7, TTL=3600)
    for key in b"l/2", b"l/4", b"l/1", b"l/3":
        client.set(key, key, lease=7)
    for key in b"a", b"b", b"d/1", b"d/2", b"a":
        client.set(key, b"old")
    revision = client.txn(success=[*puts(b"new", b"a", value=b"in a Txn"),
                                   {"request_delete_range": {"key": b"b"}}]).revision
    client.delete(**below(b"d/"))
    client.set(b"d/1", b"again")
    client.set(b"a", ignore_value=True)
    client.revoke(ID=7)
    return revision


def is_ready(port):
    with contextlib.suppress(OSError):
        return plain(port, "GET", "/readyz").status == 200


def raftctl(*arguments):
    result = subprocess.run([os.environ["RAFTCTL"], "-servers", URL, *arguments], capture_output=True, text=True)
    assert result.returncode == 0, result.stderr
    return result.stdout


# ---- cases ----

@case(Database, Wal)
def random_requests(place):
    for _ in range(ROUNDS):
        begin()
        with etcd(stop=signal.SIGTERM):
            send_random(100)
        with writing(place) as client:
            send_random(300)
            client.set(b"last")
        past = Past()
        with taken_over() as client:
            past.check(client)


@case(Database, Wal)
def the_changes_of_the_compact_revision(place):
    begin()
    with writing(place) as client:
        compacted = write_all_kinds(client)
        client.compact(revision=compacted)
        client.set(b"last")
    past = Past()
    with taken_over() as client:
        past.check(client)
        lines = plain(PORT, "GET", f"/history?revision={compacted}&previous").body.splitlines()
        same({tuple(json.loads(line).keys() & {"key", "previous"}) for line in lines}, {("key",)})
        fails(11, COMPACTED, client.compact, revision=compacted)
        client.compact(revision=compacted + 2)
        same(events_from(client, compacted + 1), compacted + 2)
        same(events_from(client, compacted + 3, prev_kv=True),
             [event for event in past.events if event.kv.mod_revision >= compacted + 3])


@case()
def old_records_that_etcd_has_compacted():
    begin()
    with etcd() as client:
        client.set(b"a", b"1")
        compacted = client.txn(success=puts(b"a", b"b", value=b"2")).revision
        client.compact(revision=compacted)
    with raftd() as client:
        changes = raftctl("history", "-revision", str(compacted), "-diff")
        assert 'changed a: "2"' in changes and "created b" in changes, changes
        raftctl("undo", "-yes", "-skip-ttl", str(compacted))
        same((client.get(b"a").value, client.get(b"b")), (b"2", None))
        until(lambda: b"\nraftd_map_scrubs_total 1\n" in plain(PORT, "GET", "/metrics").body)
        assert is_ready(PORT) and json.loads(plain(PORT, "GET", "/status").body)["map_trusted"]
    subprocess.run([RAFTD[0], "verify", OWN], check=True, capture_output=True)


@case(Database, Wal)
def changes_that_raftd_cannot_represent(place):
    def delete_and_put(client):
        return client.txn(success=[{"request_delete_range": {"key": b"y", "range_end": b"\0"}}, *puts(b"z")]).revision

    def delete_long_key(client):
        client.set(b"y" * 5000)
        return client.delete(key=b"y" * 5000).revision

    for change in delete_and_put, delete_long_key:
        begin()
        with writing(place) as client:
            client.set(b"z")
            revision = change(client)
            write_all_kinds(client)
        past = Past()
        with taken_over() as client:
            past.check(client, revision + 1)


@case()
def restarts_other_members_and_tools():
    begin()
    with writing(Database) as client:
        write_all_kinds(client)
        changed = client.set(b"a", b"a mistake")
    past, began = Past(), time.time()
    with taken_over():
        line = json.loads(plain(PORT, "GET", "/history?limit=2&summary").body.splitlines()[1])
        same((line["revision"], line["client"]), (changed, "etcd"))
        assert line["time"] >= time.strftime("%FT%T", time.gmtime(began)), "the retention begins at the import"
    subprocess.run([RAFTD[0], "verify", OWN], check=True, capture_output=True)
    with raftd() as client:
        past.check(client)
        etcdctl("member", "add", "two", "--learner", "--peer-urls", UNUSED_URL)
        url = f"http://127.0.0.1:{SECOND_PORT}"
        with started(RAFTD, "--name=two", "--initial-cluster-state=existing", "--listen-client-urls=" + url,
                     "--advertise-client-urls=" + url, "--listen-peer-urls=" + UNUSED_URL,
                     "--initial-advertise-peer-urls=" + UNUSED_URL,
                     f"--initial-cluster=one={PEER_URL},two={UNUSED_URL}", data=HOME / "two"):
            until(lambda: is_ready(SECOND_PORT))
            past.check(Grpc(SECOND_PORT))
        assert "etcd" in raftctl("history", "a")
        raftctl("undo", "-yes", str(changed))
        same(client.get(b"a").value, b"in a Txn")
        etcdctl("snapshot", "save", HOME / "saved")
        expected = client.range(**EVERYTHING).kvs
    etcdctl("snapshot", "restore", HOME / "saved", f"--data-dir={HOME}/back", *CLUSTER)
    with etcd(data=HOME / "back") as client:
        same(client.range(**EVERYTHING).kvs, expected)


@case()
def only_the_newest_revisions_fit():
    begin()
    with etcd() as client:
        for _ in range(100):
            client.txn(success=puts(b"a", b"b", value=noise(1000)))
    past = Past()
    with environment(RAFTD_HISTORY_SIZE=str(HISTORY_SIZE)), raftd() as client:
        history = json.loads(plain(PORT, "GET", "/status").body)["history"]
        assert HISTORY_SIZE - 2500 < history["bytes"] <= HISTORY_SIZE, history
        client.set(END)
        past.check(client, events_from(client, 1))
        assert "history_cut_for_size" not in raftctl("status"), "the age of imported changes is unknown"
        until(lambda: client.set(b"a", noise(HISTORY_SIZE // 8)) and "history_cut_for_size" in raftctl("status"))
    assert "were not imported" in RAFTD_LOG.read_text()


@case()
def a_small_disk_shortens_the_history():
    disk = HOME.parent / "small"
    if not disk.exists():
        return
    begin()
    values = [noise(MIB) for _ in range(45)]
    with etcd(f"--wal-dir={HOME}/wal", stop=signal.SIGTERM) as client:
        for value in values:
            last = client.set(b"a", value)
    shutil.copytree(DATA, disk / "data")
    with taken_over(f"--wal-dir={HOME}/wal", data=disk / "data") as client:
        assert 10 < events_from(client, 1) < last
        same(client.get(b"a", revision=last - 1).value, values[-2])


@case()
def files_that_may_lack_writes_have_no_history():
    begin()
    with etcd() as client:
        revision = client.set(b"a")
        etcdctl("snapshot", "save", HOME / "saved")
    etcdctl("snapshot", "restore", HOME / "saved", f"--data-dir={HOME}/restored", *CLUSTER)
    subprocess.run([RAFTD[0], "restore", "-name", "one", HOME / "saved", HOME / "own"], check=True, capture_output=True)
    for data, flags in (DATA, ["--force-new-cluster"]), (HOME / "restored", []), (HOME / "own", []):
        with taken_over(*flags, data=data) as client:
            assert events_from(client, revision + 1) > revision + 1


@contextlib.contextmanager
def running(name, *arguments):
    """Runs etcdctl, and yields a function that returns its output so far."""
    with open(HOME / name, "w") as output:
        process = subprocess.Popen(["etcdctl", "--endpoints", URL, *arguments], stdout=output, stderr=output)
    try:
        yield (HOME / name).read_text
    finally:
        process.kill()
        process.wait(TIMEOUT)


@case()
def a_watcher_and_a_lock_waiter_survive():
    begin()
    with contextlib.ExitStack() as clients:
        with etcd() as client:
            client.set(b"w", b"first")
            watcher = clients.enter_context(running("watcher", "watch", "w", "--rev=1"))
            until(lambda: "first" in watcher())
            client.grant(ID=7, TTL=3600)
            client.lock(name=b"lock", lease=7)
            waiter = clients.enter_context(running("waiter", "lock", "lock", "--ttl=600"))
            until(lambda: b"\netcd_debugging_mvcc_watcher_total 2\n" in plain(PORT, "GET", "/metrics").body)
        elsewhere = f"http://127.0.0.1:{SECOND_PORT}"
        with started(ETCD, "--listen-client-urls=" + elsewhere):  # the watcher cannot receive this write from etcd
            until(lambda: etcdctl("--endpoints", elsewhere, "put", "w", "missed", check=False).returncode == 0)
        with raftd() as client:
            client.set(b"w", b"from raftd")
            until(lambda: "from raftd" in watcher() or "compacted" in watcher())
            same(watcher(), "PUT\nw\nfirst\nPUT\nw\nmissed\nPUT\nw\nfrom raftd\n")
            same(waiter(), "")
            client.revoke(ID=7)
            assert until(waiter).startswith("lock/"), waiter()


run()
