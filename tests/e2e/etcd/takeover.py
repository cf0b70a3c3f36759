"""raftd takes over etcd's data directory, and must have the same data as etcd restarted on a copy."""
import contextlib
import functools
import os
import pathlib
import random
import re
import resource
import shutil
import signal
import subprocess
import zlib

from cases import TIMEOUT, case, plain, run, same, until
from client import MIB, Failure, Gateway, Grpc, below, encode, failure, puts

PORT = int(os.environ["PORT"])
URL, PEER_URL, UNUSED_URL = ("http://127.0.0.1:" + os.environ[name] for name in ("PORT", "PEER_PORT", "UNUSED_PORT"))
HOME = pathlib.Path(os.environ["DIR"], "case")
DATA = HOME / "data"
DB, WAL, OWN, DRAFT = (DATA / name for name in ("member/snap/db", "member/wal", "raftd-data", "raftd-data.import"))
MARKER = DATA / "member/snap/.touch"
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


def checksums():
    files = (path for path in (DATA / "member").rglob("*") if path.is_file() and path.parent != MARKER)
    return {path: zlib.crc32(path.read_bytes()) for path in files}


def remove_marker():
    """Leaves the directory as release 0.5.0 creates it."""
    shutil.rmtree(MARKER)
    (OWN / "scratch.etcd-marker").unlink()


def compare():
    """Returns the number of WAL entries that raftd applied."""
    subprocess.run(["cp", "-a", "--sparse=always", DATA, HOME / "copy"], check=True)
    with etcd(data=HOME / "copy") as client:
        expected = contents()
        revision = (login("root", "root") or client).range(key=b"a").revision
        logins = [(user, password) for user in USERS for password in PASSWORDS if login(user, password)]
    shutil.rmtree(HOME / "copy")
    before = checksums()
    with raftd():
        got = contents()
        assert all(login(*one) for one in logins)
    for name in {*got, *expected}:
        same((got.get(name), name), (expected.get(name), name))
    same(checksums(), before)
    log = RAFTD_LOG.read_text()
    same(int(re.findall(r"imported etcd's data: revision=(\d+)", log)[-1]), revision)
    return int(re.findall(r"wal_entries=(\d+)", log)[-1])


def refused(pattern, *flags, **options):
    had_data = OWN.exists()
    result = subprocess.run(command(RAFTD, *flags), capture_output=True, text=True, timeout=TIMEOUT, **options)
    assert result.returncode > 0 and re.search(pattern, result.stderr), result.stderr[-400:]
    assert "Sanitizer" not in result.stderr, result.stderr
    same((OWN.exists(), DRAFT.exists()), (had_data, False))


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


# ---- cases ----

@case()
def random_requests_before_a_kill():
    for number in range(ROUNDS):
        begin()
        with etcd("--snapshot-count=300") as client:
            add_root(client)
            if number % 2:
                client.auth_enable()
            send_random(500)
        compare()


@case()
def random_requests_in_the_wal_alone():
    """Some requests make etcd commit its database, so this puts an older database back."""
    for number in range(ROUNDS):
        begin()
        with etcd(stop=signal.SIGTERM) as client:
            add_root(client)
            send_random(200)
            client.set(b"last")
        old = DB.read_bytes()
        with etcd() as client:
            send_random(200)
            client.auth_enable()
            send_random(800)
            if number % 2:
                login("root", "root").auth_disable()
                send_random(100)
        DB.write_bytes(old)
        assert compare() > 500


def alarm(action, kind):
    Gateway(PORT).raw("/v3/maintenance/alarm", f'{{"action": "{action}", "memberID": 1, "alarm": "{kind}"}}')


@case()
def alarms():
    begin_with_keys()
    with etcd(stop=signal.SIGTERM) as client:
        alarm("ACTIVATE", "NOSPACE")
        client.delete(key=KEYS[0])
    old = DB.read_bytes()
    with etcd():
        for action in "DEACTIVATE", "ACTIVATE", "GET":
            send_random(60, nested=False)
            alarm(action, "NOSPACE")
    DB.write_bytes(old)
    compare()
    begin()
    with etcd():
        alarm("ACTIVATE", "CORRUPT")
    refused("CORRUPT alarm")
    begin()
    with etcd() as client:
        alarm("ACTIVATE", "NOSPACE")
        with contextlib.suppress(Failure):  # depending on the patch release
            client.txn(success=[{"request_txn": {"success": puts(b"a")}}])
    refused("write any key")


@case()
def an_unknown_effect_and_its_remedy():
    begin()
    with etcd() as client:
        failure(client.txn, success=[*puts(b"a"), {"request_range": {"key": b"b", "revision": 1000}}])
    refused("start etcd, write any key, and stop etcd with SIGTERM")
    with etcd(stop=signal.SIGTERM) as client:
        client.set(b"any")
    compare()


@case()
def locks_and_later_starts():
    begin_with_keys()
    with etcd():
        refused("etcd is running")
    with raftd() as client:
        client.set(b"from raftd")
        same(subprocess.run(["flock", "-n", DB, "true"]).returncode, 1)
    assert "going back to etcd loses" in RAFTD_LOG.read_text()
    subprocess.run(["cp", "-r", DATA, HOME / "moved"], check=True)
    with raftd(data=HOME / "moved") as client:
        assert client.get(b"from raftd")
    remove_marker()
    with etcd() as client:
        client.set(b"from etcd")
    refused("have changed.*/member/snap/db away.*/raftd-data away")
    (DATA / "member").rename(HOME / "member")
    with raftd(f"--initial-cluster=one={PEER_URL},gone={UNUSED_URL}") as client:
        assert client.get(b"from raftd") and not client.get(b"from etcd")
    (HOME / "member").rename(DATA / "member")
    shutil.rmtree(OWN)
    compare()


@case()
def a_separate_wal_directory():
    flag = f"--wal-dir={HOME}/wal"
    begin_with_keys(flag)
    refused("WAL is missing.*--wal-dir")
    with raftd(flag):
        pass
    refused("set --wal-dir as at the import")
    remove_marker()
    for _ in range(2):
        with raftd(flag) as client:
            same(client.range(**EVERYTHING).count, len(KEYS))
        shutil.rmtree(DATA / "member", ignore_errors=True)
    shutil.rmtree(OWN)
    refused("db is missing", flag)
    (DATA / "member").symlink_to("unmounted")
    refused("contains no etcd database")


@case()
def corruption_and_a_torn_tail():
    begin_with_keys()
    [segment] = WAL.glob("*.wal")
    intact = segment.read_bytes()[:MIB]
    for at, patch in (intact.index(b"x" * 2000), b"y"), (8192, bytes(512)):
        segment.write_bytes(intact[:at] + patch + intact[at + len(patch):])
        refused(f"WAL is corrupt: .*{segment.name}: the record at byte")
    segment.write_bytes(intact[:intact.rindex(b"x" * 1000) // 512 * 512] + bytes(MIB))
    compare()
    assert "torn_tail=yes" in RAFTD_LOG.read_text()


@case()
def several_segments_and_interrupted_imports():
    begin()
    with etcd() as client:
        for number in range(70):
            client.set(b"%d" % (number % 20), bytes([number]) * MIB)
    first, second = sorted(WAL.glob("*.wal"))
    for segment, name, message in ((first, "hidden", "entries before index"),
                                   (second, f"{2:016x}{second.name[16:]}", "previous segment is missing")):
        segment.rename(WAL / name)
        refused(message)
        (WAL / name).rename(segment)
    refused("cannot", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (4 * MIB, 4 * MIB)))
    with started(RAFTD):
        until(lambda: DRAFT.exists() or OWN.exists())
    if OWN.exists():  # the kill came too late; recreate the state before the rename
        OWN.rename(DRAFT)
    assert compare() >= 70
    assert not DRAFT.exists()


def add_learner():
    return etcdctl("member", "add", "two", "--learner", "--peer-urls", UNUSED_URL).stdout.split()[1]


@case()
def membership():
    for flag in "--snapshot-count=1000", "--snapshot-count=3":
        begin()
        with etcd(flag) as client:
            learner = add_learner()
            for key in KEYS:
                client.set(key)
        refused("cluster of 2 members.*MIGRATING FROM ETCD")
        with etcd(flag, stop=signal.SIGTERM) as client:
            etcdctl("member", "remove", learner)
            assert "already exists" in etcdctl("member", "add", "two", "--peer-urls", PEER_URL, check=False).stderr
            client.set(b"any")
        compare()


@case()
def a_directory_restored_from_a_larger_cluster():
    begin()
    with etcd(data=HOME / "old") as client:
        add_learner()
        client.set(b"a")
        etcdctl("snapshot", "save", HOME / "saved")
    etcdctl("snapshot", "restore", HOME / "saved", f"--data-dir={DATA}", *CLUSTER)
    with raftd() as client:
        assert client.get(b"a")


@case()
def v2_keys():
    usage = subprocess.run([ETCD[0], "--help"], capture_output=True)
    if b"--enable-v2" not in usage.stdout + usage.stderr:
        return  # removed in etcd 3.6
    for flag in "--snapshot-count=1000", "--snapshot-count=3":
        begin()
        with etcd("--enable-v2", flag) as client:
            same(plain(PORT, "PUT", "/v2/keys/old?value=1").status, 201)
            for key in KEYS:
                client.set(key)
        refused("v2 API")


run()
