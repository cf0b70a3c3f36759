"""Members that run as etcd or as raftd in the same data directories, and clients that check them."""
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import time

from cases import TIMEOUT, plain, same, status, until
from client import Failure, Grpc, below, failure

HOME = pathlib.Path(os.environ["DIR"], "case")
RAFTD = [os.environ["PROGRAM"], "etcd"]
ETCD = [os.environ.get("TAKEOVER_ETCD", "etcd"), "--heartbeat-interval=20", "--election-timeout=200",
        "--strict-reconfig-check=false"]


class Member:
    def __init__(self, number):
        self.name, self.data, self.log = f"m{number}", HOME / f"m{number}", HOME.parent / f"node.{number}.log"
        self.port = int(os.environ["BASE_PORT"]) + number
        self.url, self.peer_url = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{self.port + 20}"
        self.own, self.guard = self.data / "raftd-data", self.data / "member/snap/.touch"
        self.process, self.program, self.flags, self.logged = None, None, [], 0

    def identity(self):
        return [f"--name={self.name}", f"--data-dir={self.data}", "--initial-advertise-peer-urls=" + self.peer_url]

    def start(self, program, *flags, **options):
        self.stop()
        command = [*program, *self.identity(), "--listen-client-urls=" + self.url,
                   "--advertise-client-urls=" + self.url, "--listen-peer-urls=" + self.peer_url,
                   *self.flags, *flags]
        with open(self.log, "a") as log:
            self.program, self.logged = program, log.tell()
            self.process = subprocess.Popen(command, stdout=log, stderr=log, **options)

    def stop(self, how=signal.SIGKILL):
        process, self.process, self.program = self.process, None, None
        if process is not None:
            process.send_signal(how)
            return process.wait(TIMEOUT)

    def output(self):
        """Since the last start."""
        return self.log.read_bytes()[self.logged:].decode(errors="replace")

    def get(self, path):
        assert self.process.poll() is None, self.output()[-400:]
        with contextlib.suppress(OSError):
            return plain(self.port, "GET", path)

    def is_ready(self):
        response = self.get("/readyz" if self.program is RAFTD else "/health")
        return response is not None and response.status == 200

    def says(self, text):
        response = self.get("/readyz?verbose")
        return response is not None and text.encode() in response.body

    def conditions(self):
        return {one["code"] for one in status(self.port)["conditions"]}

    def call(self, method, **request):
        client = Grpc(self.port)
        with client.channel:
            return client.call(method, request)

    def rejects(self, method, **request):
        client = Grpc(self.port)
        with client.channel:
            failure(client.hasty, method, **request)

    def files(self):
        return {path: path.is_file() and path.read_bytes()[:1 << 20] for path in self.data.rglob("*")}

    def abandon(self):
        self.stop()
        subprocess.run(["sh", "-ec", os.environ["ABANDON"]], cwd=self.data, check=True)


def listing(members):
    return "--initial-cluster=" + ",".join(f"{m.name}={m.peer_url}" for m in members)


def await_ready(members):
    for member in members:
        until(member.is_ready)


def succeeds(function, *arguments, **fields):
    """Retries while the cluster has no leader, or finds itself unhealthy."""
    def attempt():
        with contextlib.suppress(Failure):
            return [function(*arguments, **fields)]
    return until(attempt)[0]


def etcdctl(member, *arguments):
    return subprocess.run(["etcdctl", "--endpoints", member.url, *arguments], capture_output=True, text=True)


class Cluster(list):
    def __init__(self, size, *flags):
        super().__init__(map(Member, range(1, size + 1)))
        shutil.rmtree(HOME, ignore_errors=True)
        HOME.mkdir()
        for member in self:
            member.flags = [listing(self), *flags]

    def __enter__(self):
        for member in self:
            member.start(ETCD)
        with contextlib.ExitStack() as stack:
            stack.push(self)
            await_ready(self)
            stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        for member in self:
            member.stop()

    def add(self, through, others, *flags):
        """Adds a member to etcd's cluster. `others` are all of its present members."""
        member = Member(len(self) + 1)
        until(lambda: etcdctl(through, "member", "add", member.name, "--peer-urls", member.peer_url,
                              *flags).returncode == 0)
        member.flags = [listing([*others, member]), "--initial-cluster-state=existing"]
        self.append(member)
        return member


def member_list(member):
    members = succeeds(member.call, "members").members
    return sorted((m.name or "", m.peerURLs, m.clientURLs or [], bool(m.isLearner)) for m in members)


class Clients:
    """A writer, a watcher and a lock holder, which try all members in turn."""
    PREFIX = b"written/"

    def __init__(self, members, ttl=3 * TIMEOUT):
        self.members, self.acknowledged, self.events, self.errors = members, {}, [], []
        self.has_ended, self.stream = threading.Event(), None
        self.lease = succeeds(members[0].call, "grant", TTL=ttl).ID
        self.lock = succeeds(members[0].call, "lock", name=b"lock", lease=self.lease)
        self.threads = [threading.Thread(target=self.repeat, args=[work], daemon=True)
                        for work in (self.write, self.watch, self.renew)]
        self.numbers = itertools.count()

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.await_writes()
        return self

    def __exit__(self, error, *_):
        try:
            if error is None:
                self.check()
        finally:
            self.has_ended.set()

    def repeat(self, work):
        for turn in itertools.count():
            client = Grpc(self.members[turn % len(self.members)].port)
            try:
                with client.channel, contextlib.suppress(Failure, StopIteration):
                    while not self.has_ended.is_set():
                        work(client)
            except Exception as error:
                self.errors.append(error)
            if self.has_ended.wait(0.02):
                return

    def write(self, client):
        key = self.PREFIX + b"%d" % next(self.numbers)
        self.acknowledged[key] = client.hasty("put", key=key).revision
        time.sleep(0.005)

    def watch(self, client):
        client.metadata = [("hasleader", "true")]
        start = self.events[-1][1] + 1 if self.events else self.lock.revision + 1
        with client.stream("watch", {"create_request": {"start_revision": start, **below(self.PREFIX)}}) as stream:
            for response in stream:
                assert not response.compact_revision, response
                self.events += [(event.kv.key, event.kv.mod_revision) for event in response.events or []]
                if response.canceled or self.has_ended.is_set():
                    raise StopIteration

    def renew(self, client):
        assert client.keepalive(ID=self.lease).TTL, "the lease has expired"
        time.sleep(0.2)

    def await_writes(self, count=5):
        goal = len(self.acknowledged) + count
        until(lambda: len(self.acknowledged) >= goal)

    def check(self):
        self.await_writes()
        acknowledged = dict(self.acknowledged)
        last = max(acknowledged.values())
        until(lambda: self.errors or (self.events and self.events[-1][1] >= last))
        same(self.errors, [])
        for member in (one for one in self.members if one.program is RAFTD and one.is_ready()):
            kvs = succeeds(member.call, "range", **below(self.PREFIX)).kvs
            stored = sorted(((kv.key, kv.mod_revision) for kv in kvs if kv.mod_revision <= last), key=lambda kv: kv[1])
            same(set(acknowledged.items()) - set(stored), set())
            same([event for event in self.events if event[1] <= last], stored)
            same(succeeds(member.call, "range", key=self.lock.key).kvs[0].lease, self.lease)
