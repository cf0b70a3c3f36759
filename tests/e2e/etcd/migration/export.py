"""A real etcd restores raftd's snapshots, and raftd reads them again, before and after etcd has run."""
import contextlib
import hashlib
import json
import os
import random
import re
import shutil
import signal
import subprocess

from cases import TIMEOUT, case, plain, run, same, until
from client import MIB, Grpc, below, failure, puts
from single import (DATA, EVERYTHING, HOME, PASSWORDS, PEER_URL, PORT, RAFTD_LOG, ROUNDS, URL, USERS, add_root, begin,
                    contents, etcd, etcdctl, login, raftd, send_random)

SNAPSHOT = HOME / "snapshot.db"


def shell(script, check=True, **variables):
    environment = {**os.environ, "RAFTCTL_SERVERS": URL, **variables}
    result = subprocess.run(["bash", "-e", "-c", script], cwd=HOME, env=environment, text=True, timeout=3 * TIMEOUT,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert (result.returncode == 0) == check, result.stdout[-600:]
    return result.stdout


def save():
    SNAPSHOT.unlink(missing_ok=True)
    etcdctl(*(["--user=root:root"] if login("root", "root") else []), "snapshot", "save", SNAPSHOT)


def restore_with_etcd(*flags):
    shutil.rmtree(DATA, ignore_errors=True)
    shell(" ".join([os.environ["RETURN_RESTORE"], *flags]), ETCD_DATA_DIR=str(DATA), ETCD_NAME="one",
          ETCD_INITIAL_CLUSTER="one=" + PEER_URL, ETCD_INITIAL_ADVERTISE_PEER_URLS=PEER_URL)


def restore_with_raftd():
    shutil.rmtree(DATA, ignore_errors=True)
    return shell(f"raftd restore -name one {SNAPSHOT} {DATA}")


def administrator():
    return login("root", "root") or Grpc(PORT)


def http(method, path, body=None, token=None):
    headers = {"Accept": "application/x-ndjson", **({"Authorization": "Bearer " + token} if token else {})}
    response = plain(PORT, method, path, body, headers)
    return response.status, response.body


@contextlib.contextmanager
def variable(name, value):
    os.environ[name] = str(value)
    try:
        yield
    finally:
        del os.environ[name]


# ---- there and back ----

def state():
    """Without the role root, which raftd always has."""
    result = {name: value for name, value in contents().items() if name != ("role", "root")}
    if result["authentication"]:
        result["logins"] = [(user, password) for user in USERS for password in PASSWORDS if login(user, password)]
    return result, administrator().range(key=b"a").revision


def continues(before):
    (got, revision), (expected, earlier) = state(), before
    for name in {*got, *expected}:
        same((got.get(name), name), (expected.get(name), name))
    assert revision >= earlier, (revision, earlier)


@case()
def random_data_goes_to_raftd_and_back_twice():
    for number in range(ROUNDS):
        begin()
        with etcd(stop=signal.SIGTERM) as client:
            add_root(client)
            if number % 2 == 0:
                client.auth_enable()
            send_random(200, nested=False)
            latest = state()
        for trip in "Snapshot", "convert":
            with raftd():
                continues(latest)
                send_random(100, nested=False)
                latest = state()
                if trip == "Snapshot":
                    save()
            if trip == "convert":
                shell(f"raftd convert {DATA} {SNAPSHOT}")
            restore_with_etcd()
            with etcd(stop=signal.SIGTERM):
                continues(latest)
                same(state()[1], latest[1])
                send_random(200, nested=False)
                latest = state()
        with raftd():
            continues(latest)


@case()
def etcd_maintains_a_tree_of_several_levels():
    """Sizes around a page, and enough keys for two levels of branches."""
    begin()
    with raftd() as client:
        for number in range(300):
            client.txn(success=puts(*(b"k%03d-%d" % (n, number) for n in range(100)), value=b"v" * 100))
        for size in [0, 1, 2100, 4000, 4096, 4100, 8200, 70000, MIB] * 3:
            client.set(b"sized/%d" % random.randrange(10 ** 9), random.randbytes(size))
        client.set(b"\0raftd-revision", b"the name of the export's own deletion")
        client.set(b"\xff" * 4096, b"the longest key")
        revision = client.delete(key=b"k000-0").revision
        expected = client.range(**EVERYTHING).kvs
        shell(os.environ["RETURN_CONVERT"])
    assert SNAPSHOT.stat().st_size < 1.2 * sum(len(kv.key) + len(kv.value or b"") + 55 for kv in expected)
    status = json.loads(etcdctl("snapshot", "status", SNAPSHOT, "-w", "json").stdout)  # checks every page
    same(status["revision"], revision)
    restore_with_etcd()
    with etcd(stop=signal.SIGTERM) as client:
        same(client.range(**EVERYTHING).kvs, expected)
        assert "compacted" in failure(client.range, key=b"k000-0", revision=revision - 1)[1]
        same(client.delete(**below(b"k")).revision, revision + 1)
        etcdctl("compact", "--physical", str(revision + 1))
        client.defragment()
    with etcd() as client:
        same(client.range(**EVERYTHING).kvs, [kv for kv in expected if not kv.key.startswith(b"k")])


@case()
def an_empty_store_is_restored():
    begin()
    with raftd():
        save()
    restore_with_etcd()
    with etcd() as client:
        same(client.range(**EVERYTHING).kvs, None)
        client.set(b"a")


# ---- what etcd cannot express ----

def fill_with_extras():
    """Returns the token of the user web."""
    begin()
    with raftd() as client:
        add_root(client)
        token = json.loads(http("POST", "/users/add", '{"name":"web","rights":"write:app/"}')[1])["token"]
        same(http("POST", "/users/limit", '{"name":"web","requests":777}')[0], 200)
        same(http("PUT", "/db/app/ttl?ttl=1h", b"x")[0], 201)
        client.auth_enable()
        web = login("web", token)
        web.grant(ID=7, TTL=3600)
        web.set(b"app/leased", lease=7)
        save()
    return token


def users():
    listed = json.loads(http("GET", "/users", token=login("root", "root").metadata[0][1])[1])["users"]
    return {user["name"]: user for user in listed}


def has_extras(token):
    same(http("PUT", "/db/app/new", b"x", token)[0], 201)
    same(http("PUT", "/db/other", b"x", token)[0], 403)
    same((users()["web"]["rights"], users()["web"]["roles"]), (["write:app/"], []))
    same(users()["web"]["limits"]["requests"], 777)
    assert b'"ttl":3600,' in http("GET", "/db/?prefix=app/ttl", token=token)[1]
    same([lease.ID for lease in login("root", "root").leases().leases], [7])
    login("web", token).revoke(ID=7)


@case()
def raftd_gets_everything_back_unless_etcd_has_changed_the_data():
    token = fill_with_extras()
    restore_with_raftd()
    with raftd():
        has_extras(token)
    restore_with_etcd()
    with raftd():
        has_extras(token)
    restore_with_etcd()
    with etcd(stop=signal.SIGTERM):
        login("root", "root").defragment()
    with raftd():
        has_extras(token)
    if "etcdutl" in os.environ["RETURN_RESTORE"]:
        restore_with_etcd("--bump-revision=1000000", "--mark-compacted")
        with etcd():
            save()
        restore_with_raftd()
        with raftd():
            has_extras(token)


@case()
def a_change_in_etcd_outdates_the_extra_bucket():
    def delete_and_compact(root):
        root.delete(key=b"app/leased")
        etcdctl("--user=root:root", "compact", "--physical", str(root.set(b"app/leased")))

    token = fill_with_extras()
    exported = SNAPSHOT.read_bytes()
    changes = [lambda root: root.user_delete(name="web"), lambda root: root.set(b"new"),
               lambda root: root.delete(key=b"app/leased"), delete_and_compact]
    for number, change in enumerate(changes):
        SNAPSHOT.write_bytes(exported)
        restore_with_etcd()
        with etcd():  # it is killed, so the takeover finds some changes only in the WAL
            change(login("root", "root"))
        with raftd():
            same(http("GET", "/db/app/ttl", token=token)[0], 401)
            same("web" in users(), number != 0)
            assert login("root", "root").get(b"app/ttl").lease
        same(RAFTD_LOG.read_text().count("etcd has changed the data since") > number, True)


@case()
def etcd_enforces_permissions_and_expires_keys():
    token = fill_with_extras()
    report = shell("raftd convert snapshot.db again.db")
    assert re.search(r"need a password.*\n    web\n", report), report
    restore_with_etcd()
    with etcd() as client:
        assert "user name is empty" in failure(client.range, key=b"app/ttl")[1]
        same((login("web", token), login("web", "")), (None, None))
        root = login("root", "root")
        same(root.timetolive(ID=root.get(b"app/ttl").lease).grantedTTL, 3600)
        root.user_password(name="web", password="new")
        web = login("web", "new")
        web.set(b"app/new")
        assert web.get(b"app/leased")
        assert "permission denied" in failure(web.set, b"other")[1]
    begin()
    with raftd():
        same(http("PUT", "/db/brief?ttl=2500ms", b"x")[0], 201)
        until(lambda: http("PUT", "/db/brief?ttl=2500ms", b"x") and not save() and b"brief" in SNAPSHOT.read_bytes())
    restore_with_etcd()
    with etcd() as client:
        until(lambda: client.get(b"brief") is None)


@case()
def a_users_file_keeps_etcd_closed():
    begin()
    with etcd(stop=signal.SIGTERM) as client:  # an imported user, who is inactive in raftd
        client.user_add(name="old", password="old")
        client.user_grant(user="old", role="root")
        client.set(b"a")
    (HOME / "users").write_text(f"ops admin sha256:{hashlib.sha256(b'token').hexdigest()}\n")
    with variable("RAFTD_USERS", HOME / "users"), raftd():
        etcdctl("--user=ops:token", "snapshot", "save", SNAPSHOT)
    restore_with_etcd()
    assert "RAFTD_USERS" in shell(
        f"timeout {TIMEOUT} raftd etcd --name one --data-dir {DATA} --listen-client-urls {URL} "
        f"--advertise-client-urls {URL} --listen-peer-urls {PEER_URL}", check=False)
    restore_with_etcd()
    with etcd() as client:
        failure(client.range, key=b"a")
        same(login("old", "old"), None)
    assert "-users FILE" in shell("raftd convert snapshot.db new.db", check=False)
    assert "-root-password" in shell("raftd convert -ignore-backup-auth snapshot.db new.db")
    for wrong in b"", b"one\ntwo\n", b"x" * 73:
        (HOME / "password").write_bytes(wrong)
        assert "one line" in shell("raftd convert -root-password password snapshot.db new.db", check=False)
    (HOME / "password").write_bytes(b"\xef\xbb\xbfroot\r\n")
    shell("raftd convert -ignore-backup-auth -root-password password snapshot.db new.db; mv new.db snapshot.db")
    restore_with_etcd()
    for server in etcd, raftd:
        with server(stop=signal.SIGTERM) as client:
            failure(client.range, key=b"a")
            assert login("root", "root").get(b"a")


@case()
def the_users_of_a_file_are_included_on_request():
    begin()
    with raftd() as client:
        for name in "a", "shadowed", "z":
            client.user_add(name=name, password="stored")
            client.user_grant(user=name, role="root")
        save()
    digest = hashlib.sha256(b"token").hexdigest()
    (HOME / "users").write_text(f"shadowed write:app/ sha256:{digest}\nzz read\n")
    report = shell("raftd convert -users users snapshot.db new.db; mv new.db snapshot.db")
    assert re.search(r"certificate:\n    shadowed\n(?! )", report)
    restore_with_etcd()
    with etcd():
        root = login("a", "stored")
        same(root.user_list().users, ["a", "root", "shadowed", "z", "zz"])
        same(login("shadowed", "stored"), None)
        root.user_password(name="shadowed", password="new")
        login("shadowed", "new").set(b"app/a")
        assert "permission denied" in failure(login("shadowed", "new").set, b"other")[1]


@case()
def etcd_gets_the_root_that_it_needs_and_no_shadowed_user():
    begin()
    ops, other = (hashlib.sha256(token).hexdigest() for token in (b"token", b"other"))
    (HOME / "users").write_text(f"ops admin sha256:{ops}\nshadowed read:public/ sha256:{other}\n")
    with raftd() as client:
        for name in "boss", "root", "shadowed":
            client.user_add(name=name, password="stored")
        for name in "boss", "shadowed":
            client.user_grant(user=name, role="root")
    for has_ordinary_root in True, False:
        with variable("RAFTD_USERS", HOME / "users"), raftd():
            boss = login("boss", "stored")
            if not has_ordinary_root:
                boss.user_delete(name="root")
            until(lambda: saves_a_lease(boss))
        DATA.rename(HOME / "raftd")
        restore_with_etcd()
        with etcd():
            same((login("root", "stored"), login("shadowed", "stored")), (None, None))
            boss = login("boss", "stored")
            same(boss.user_list().users, ["boss", "ops", "root", "shadowed"])
            until(lambda: boss.get(b"brief") is None)
        shutil.rmtree(DATA)
        (HOME / "raftd").rename(DATA)


def saves_a_lease(client):
    client.set(b"brief", lease=client.grant(TTL=2).ID)
    etcdctl("--user=ops:token", "snapshot", "save", SNAPSHOT)
    return b"brief" in SNAPSHOT.read_bytes()


# ---- the commands ----

@case()
def every_command_reads_the_snapshot():
    begin()
    with raftd() as client:
        client.set(b"app/a", b"saved")
        save()
        cluster = client.range(key=b"a").header.cluster_id
        for restore in ["raftctl restore snapshot.db -yes", "cat snapshot.db | raftctl restore - -yes",
                        "raftctl restore -prefix app/ snapshot.db -yes",
                        f"""curl -fT snapshot.db -H 'If-Match: "{cluster}"' {URL}/backup"""]:
            client.set(b"app/a", b"changed")
            shell(restore)
            same(client.get(b"app/a").value, b"saved")
        same(shell("raftctl get -from snapshot.db app/a").strip(), "saved")
        assert "raftctl restore" in shell("raftctl import snapshot.db", check=False)
        (HOME / "short.db").write_bytes(SNAPSHOT.read_bytes()[:-4096])
        assert "nothing was changed" in shell("raftctl restore short.db -yes", check=False)
        shell("raftctl backup -lines lines; raftctl backup dump")
    assert "a whole backup in etcd's format" in shell("raftd verify snapshot.db")
    for convert in "raftd convert lines out.db", "cat dump | raftd convert - out.db", f"raftd convert {DATA} out.db":
        shell(convert)
        same(shell("raftctl get -from out.db app/a; rm out.db").strip(), "saved")
    for source in "short.db", "missing", ".":
        shell(f"raftd convert {source} out.db", check=False)
    shell("head -c -1 dump | raftd convert - out.db", check=False)
    same(list(HOME.glob("out.db*")), [])
    shell("cp dump kept; cp dump z.db.part; head -c -32 snapshot.db >unsealed")
    for arguments in "dump dump", "snapshot.db snapshot.db", "snapshot.db dump", "z.db.part z.db", f"{DATA} {DATA}/new":
        shell(f"raftd convert {arguments}", check=False)
    shell("cmp dump kept; cmp z.db.part kept")
    for command in ["raftd verify unsealed", "raftd restore unsealed new", "raftd convert unsealed out.db",
                    "raftctl get -from unsealed app/a"]:
        assert "no checksum" in shell(command), command


@case()
def the_option_selects_the_format():
    begin()
    with variable("RAFTD_SNAPSHOT_FORMAT", "raftd"), raftd():
        save()
    same(SNAPSHOT.read_bytes()[:8], b"RFDDUMP1")
    shell("raftd convert snapshot.db new.db; mv new.db snapshot.db")
    assert "etcd's format" in shell("raftd verify snapshot.db")
    assert "raftd or etcd" in shell("raftd -snapshot-format bbolt unused", check=False)


@case()
def convert_includes_the_log_and_changes_nothing():
    def files():
        return {path: path.read_bytes() for path in DATA.rglob("*") if path.is_file() and "lock" not in path.name}

    begin()
    with raftd(stop=signal.SIGKILL) as client:
        assert "in use" in shell(f"raftd convert {DATA} snapshot.db", check=False)
        for number in range(200):
            client.set(b"k%d" % number)
    before = files()
    (HOME / "snapshot.db.part.store/kv").mkdir(parents=True)  # as an interrupted run leaves it
    assert "200 keys" in shell(f"raftd convert {DATA} snapshot.db")
    assert files() == before
    same(sorted(path.name for path in HOME.iterdir()), ["data", "snapshot.db"])


run()
