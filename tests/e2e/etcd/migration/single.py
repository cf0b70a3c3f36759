"""One member that runs as etcd or as raftd in the same data directory, and random requests for it."""
import contextlib
import functools
import os
import pathlib
import random
import shutil
import signal
import subprocess
import zlib

from cases import TIMEOUT, plain, until
from client import Failure, Grpc, below, encode, puts

PORT = int(os.environ["PORT"])
URL, PEER_URL, UNUSED_URL = ("http://127.0.0.1:" + os.environ[name] for name in ("PORT", "PEER_PORT", "UNUSED_PORT"))
HOME = pathlib.Path(os.environ["DIR"], "case")
DATA = HOME / "data"
DB, WAL, OWN, DRAFT = (DATA / name for name in ("member/snap/db", "member/wal", "raftd-data", "raftd-data.import"))
MARKER = DATA / "member/snap/raftd-marker"
RAFTD_LOG, ETCD_LOG = HOME.parent / "node.1.log", HOME.parent / "etcd.out"
RAFTD = [os.environ["PROGRAM"], "etcd"]
ETCD = [os.environ.get("TAKEOVER_ETCD", "etcd"), "--backend-batch-interval=1h", "--bcrypt-cost=4",
        "--heartbeat-interval=10", "--election-timeout=50"]
CLUSTER = ["--name=one", "--initial-advertise-peer-urls=" + PEER_URL, "--initial-cluster=one=" + PEER_URL]
ROUNDS = 1 if os.environ["SHORT"] else 3

KEYS = [prefix + suffix for prefix in (b"a", b"b", b"c", b"\xff" * 600) for suffix in (b"", b"\0", b"1", b"2", b"3")]
LEASES = [1, 2, 256, 1 << 56, (1 << 62) + 1]
USERS, ROLES, PASSWORDS = ["ann", "bob", "eve"], ["red", "green", "blue"], ["first", "second"]
EVERYTHING = {"key": b"\0", "range_end": b"\0"}


# ---- servers ----

def command(program, *flags, data=DATA):
    return [*program, *CLUSTER, f"--data-dir={data}", "--listen-client-urls=" + URL, "--advertise-client-urls=" + URL,
            "--listen-peer-urls=" + PEER_URL, *flags]


@contextlib.contextmanager
def started(program, *flags, data=DATA, stop=signal.SIGKILL):
    with open(RAFTD_LOG if program is RAFTD else ETCD_LOG, "a") as log:
        process = subprocess.Popen(command(program, *flags, data=data), stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.send_signal(stop)
        process.wait(TIMEOUT)


@contextlib.contextmanager
def serving(program, *flags, **options):
    def is_ready():
        assert process.poll() is None, (RAFTD_LOG if program is RAFTD else ETCD_LOG).read_text()[-400:]
        with contextlib.suppress(OSError):
            return plain(PORT, "GET", "/readyz" if program is RAFTD else "/version").status == 200

    with started(program, *flags, **options) as process:
        until(is_ready)
        client = Grpc(PORT)
        with client.channel:  # an open connection delays the shutdown of etcd
            yield client


etcd = functools.partial(serving, ETCD)
raftd = functools.partial(serving, RAFTD, stop=signal.SIGTERM)


def etcdctl(*arguments, check=True):
    return subprocess.run(["etcdctl", "--endpoints", URL, *arguments], check=check, capture_output=True, text=True)


def begin():
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir()


def begin_with_keys(*flags):
    begin()
    with etcd(*flags) as client:
        for key in KEYS:
            client.set(key, b"x" * 2000)


# ---- comparison ----

def login(name, password):
    with contextlib.suppress(Failure):
        return Grpc(PORT, token=Grpc(PORT).authenticate(name=name, password=password).token)


def contents():
    root = login("root", "root")
    client = root or Grpc(PORT)
    result = {kv.key: {**kv, "value": zlib.crc32(kv.value or b"")} for kv in client.range(**EVERYTHING).kvs or []}
    result["authentication"] = root is not None
    for lease in client.leases().leases or []:
        details = client.timetolive(ID=lease.ID, keys=True)
        result["lease", lease.ID] = details.grantedTTL, sorted(details.get("keys", []))
    for user in client.user_list().users or []:
        result["user", user] = client.user_get(name=user).roles
    for role in client.role_list().roles or []:
        result["role", role] = {encode("Permission", one) for one in client.role_get(role=role).perm or []}
    return result


# ---- random requests, many of which etcd rejects ----

def chance(probability):
    return random.random() < probability


def random_range():
    at = random.randrange(len(KEYS))
    ends = [*KEYS, b"\0"][at + 1:at + 4]
    return {"key": KEYS[at], "range_end": random.choice(ends) if chance(0.3) else b""}


def random_put():
    value = {"ignore_value": True} if chance(0.2) else {"value": b"v" * random.randrange(4)}
    lease = random.choice([{}, {}, {"ignore_lease": True}, {"lease": random.choice(LEASES)}])
    return {"key": random.choice(KEYS), "prev_kv": chance(0.2), **value, **lease}


def random_compare(revision):
    recent = revision - random.randrange(30)
    target, field, operand = random.choice([
        ("VERSION", "version", random.randrange(4)), ("CREATE", "create_revision", random.choice([0, recent])),
        ("MOD", "mod_revision", recent), ("VALUE", "value", b"v"), ("LEASE", "lease", random.choice([0, *LEASES]))])
    return {"result": random.randrange(4), "target": target, field: operand, **random_range()}


def random_txn(revision, is_root, depth=0):
    """Other users send only operations that all releases of etcd authorize in the same way."""
    def operation():
        if chance(0.2):  # etcd crashes if an open-ended range deletes the key of a later ignore_value
            return {"request_delete_range": until(lambda: (one := random_range())["range_end"] != b"\0" and one)}
        if not is_root:
            return puts(random.choice(KEYS))[0]
        if depth < 2 and chance(0.3):
            return {"request_txn": random_txn(revision, is_root, depth + 1)}
        return {"request_range": random_range()} if chance(0.2) else {"request_put": random_put()}

    return {"compare": [random_compare(revision) for _ in range(random.randrange(3))],
            **{branch: [operation() for _ in range(random.randrange(3))] for branch in ("success", "failure")}}


def random_requests(revision, is_root):
    """Weights, methods and requests."""
    user, role, password, lease = map(random.choice, (USERS, ROLES, PASSWORDS, LEASES))
    keys = random.choice([below(b"a"), below(b"b"), {"key": b"c"}, {"key": b"c\0", "range_end": b"\0"}])
    return [
        (60, "put", random_put()),
        (10, "delete", {**random_range(), "prev_kv": chance(0.5)}),
        (60, "txn", random_txn(revision, is_root)),
        (8, "grant", {"ID": lease, "TTL": random.choice([3600, 7200, 1 << 40])}),
        (3, "revoke", {"ID": lease}),
        (1, "compact", {"revision": revision + random.choice([-5, 1000])}),
        (6, "user_add", {"name": user, "password": password, "options": {"no_password": chance(0.1)}}),
        (1, "user_delete", {"name": user}),
        (1, "user_password", {"name": user, "password": password}),
        (12, "user_grant", {"user": user, "role": role}),
        (2, "user_revoke", {"name": user, "role": role}),
        (6, "role_add", {"name": role}),
        (1, "role_delete", {"role": role}),
        (16, "role_grant", {"name": role, "perm": {"permType": random.randrange(3), **keys}}),
        (2, "role_revoke", {"role": role, **keys}),
    ]


def send_random(count, nested=True):
    for _ in range(count // 10):
        root = login("root", "root") or Grpc(PORT)
        client = login(random.choice(USERS), random.choice(PASSWORDS)) or root
        revision = root.range(key=b"a").revision
        for _ in range(10):
            requests = random_requests(revision, nested and client is root)
            _, method, request = random.choices(requests, [one[0] for one in requests])[0]
            with contextlib.suppress(Failure):
                client.call(method, request)


def add_root(client):
    client.user_add(name="root", password="root")
    client.user_grant(user="root", role="root")
