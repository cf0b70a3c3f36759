"""raftd takes over etcd's data directory, and must have the same data as etcd restarted on a copy."""
import contextlib
import re
import resource
import shutil
import signal
import subprocess
import zlib

from cases import TIMEOUT, case, noise, plain, run, same, until
from client import MIB, Failure, Gateway, failure, puts
from single import (CLUSTER, DATA, DB, DRAFT, ETCD, EVERYTHING, HOME, KEYS, MARKER, OWN, PASSWORDS, PEER_URL, PORT,
                    RAFTD, RAFTD_LOG, ROUNDS, UNUSED_URL, USERS, WAL, add_root, begin, begin_with_keys, command,
                    contents, etcd, etcdctl, login, raftd, send_random, started)


def checksums():
    files = (path for path in (DATA / "member").rglob("*") if path.is_file() and path != MARKER)
    return {path: zlib.crc32(path.read_bytes()) for path in files}


def remove_marker():
    """Leaves the directory as release 0.5.0 creates it."""
    MARKER.unlink()
    (MARKER.parent / ".touch").rmdir()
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
            client.set(b"%d" % (number % 20), noise(MIB))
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
        MARKER.unlink(missing_ok=True)
        shutil.rmtree(MARKER.parent / ".touch", ignore_errors=True)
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
        subprocess.run(["cp", "-r", DATA, HOME / "pair"], check=True)
        with raftd(data=HOME / "pair") as client:
            same([(m.peerURLs, m.isLearner) for m in client.members().members], [([PEER_URL], None), ([UNUSED_URL], 1)])
            client.set(b"the only voter needs no other member")
        with etcd(flag, stop=signal.SIGTERM) as client:
            etcdctl("member", "remove", learner)
            assert "already exists" in etcdctl("member", "add", "two", "--peer-urls", PEER_URL, check=False).stderr
            client.set(b"any")
        subprocess.run(["cp", "-r", DATA, HOME / "alone"], check=True)
        with raftd(data=HOME / "alone") as client:
            same(len(client.members().members), 1)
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
