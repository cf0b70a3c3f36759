"""The cases of audit.sh, for raftd-security(7), THE AUDIT LOG."""
import base64
import contextlib
import glob
import hashlib
import json
import os
import socket

from cases import PORTS, STATUS_HEADERS, case, follower, followers, frozen, leader, plain, run, same, status, until
from client import Failure, Gateway, Grpc, below, failure, fresh, puts

VALUE = b"VALUE"


def token(user):
    return hashlib.sha256(user.encode()).hexdigest()


def bearer(user):
    return {"Authorization": "Bearer " + token(user)}


def http(method, path, body=None, user="web", port=None, **headers):
    answer = plain(port or leader(), method, path, body, bearer(user) | headers)
    assert answer.status < 300, (answer.status, answer.body)
    return answer


def json_lines(method, path, *items, user="web"):
    body = "".join(json.dumps(item) + "\n" for item in items)
    return http(method, path, body, user, **{"Content-Type": "application/x-ndjson"})


def client(kind, user="web", port=None):
    return kind(port or follower(), token=token(user))


def lines(port):
    with open(f"{os.environ['DIR']}/audit.{port}", "rb") as file:
        return [json.loads(line.decode()) for line in file.read().split(b"\n")[:-1]]


def key_of(line):
    return base64.b64decode(line["key_base64"]) if "key_base64" in line else line.get("key", "").encode()


def having(port, **fields):
    return [line for line in lines(port) if fields.items() <= line.items()]


def settle():
    """Returns when every member has written the lines of all requests that have ended. A request
    that a worker serves may end after its client has the response."""
    key = "web/" + fresh().decode()
    http("PUT", "/db/" + key, b"")
    until(lambda: all(having(port, key=key) for port in PORTS))


def changes(prefix):
    """Those of the keys with the prefix, on which all members must agree."""
    settle()
    found = [[line for line in lines(port) if key_of(line).startswith(prefix) and "path" not in line] for port in PORTS]
    for other in found[1:]:
        same(other, found[0])
    assert all(line.get("client") == ("127.0.0.1" if "user" in line else None) for line in found[0])
    return [(line["event"], key_of(line)[len(prefix):], line.get("user")) for line in found[0]]


def by_web(event, *keys):
    return [(event, key, "web") for key in keys]


@case(Grpc, Gateway)
def writes_through_a_follower(kind):
    web, p = client(kind), b"web/" + fresh()
    revision = web.set(p + b"a", VALUE)
    absent = {"key": p + b"a", "target": "VERSION", "version": 0}
    web.txn(compare=[absent], success=puts(p + b"not"), failure=puts(p + b"b", p + b"c", value=VALUE))
    web.delete(key=p + b"missing")
    web.delete(key=p + b"b")
    web.delete(**below(p))
    same(changes(p), by_web("put", b"a", b"b", b"c") + by_web("delete", b"b", b"a", b"c"))
    same(having(leader(), key=(p + b"a").decode())[0]["revision"], revision)


@case()
def writes_of_the_http_api():
    p = "web/" + fresh().decode()
    http("PUT", f"/db/{p}a", VALUE)
    same(plain(leader(), "PUT", f"/db/{p}a", VALUE, bearer("web") | {"If-None-Match": "*"}).status, 412)
    json_lines("POST", "/db/", {"key": p + "b", "value": "VALUE"})
    json_lines("POST", "/txn", {"key": p + "c", "value": "VALUE"}, {"key": p + "a", "delete": True})
    http("DELETE", f"/db/{p}b")
    http("DELETE", f"/db/?prefix={p}")
    same(changes(p.encode()), by_web("put", b"a", b"b", b"c") + by_web("delete", b"a", b"b", b"c"))
    deletion = having(leader(), key=p + "c", event="delete")[0]["revision"]
    http("POST", f"/undo?revision={deletion}", user="admin")
    same(changes(p.encode())[-1], ("put", b"c", "admin"))
    same(len(having(follower(), event="undo", undone=deletion, user="admin")), 1)


@case()
def binary_keys():
    web, p = client(Grpc), b"web/" + fresh()
    keys = [b'"\\\n\0\x1b\x7f', "é\u2028\x85%41".encode(), bytes(range(256)), b"\xed\xa0\x80", b"\xff" * 400]
    for key in keys:
        web.set(p + key)
    same(changes(p), by_web("put", *keys))


@case()
def leases_and_expiry():
    def set_with_short_lease():
        with contextlib.suppress(Failure):  # on a busy machine, the lease may expire first
            return web.set(p + b"leased", lease=web.grant(TTL=2).ID)

    web, p = client(Grpc), b"web/" + fresh()
    revoked = web.grant(TTL=600).ID
    web.set(p + b"revoked", lease=revoked)
    client(Grpc, "admin").revoke(ID=revoked)
    until(set_with_short_lease)
    http("PUT", f"/db/{p.decode()}timed?ttl=1", VALUE)
    until(lambda: not web.range(**below(p)).count)
    same(sorted(changes(p), key=str), [("delete", b"revoked", "admin"), ("expire", b"leased", None),
                                       ("expire", b"timed", None)] + by_web("put", b"leased", b"revoked", b"timed"))
    same([line["event"] for line in having(leader(), lease=f"{revoked:x}")],
         ["lease_grant", "put", "lease_revoke", "delete"])


@case(Grpc, Gateway)
def locks_and_elections(kind):
    web, p = client(kind), b"web/" + fresh()
    lease = web.grant(TTL=600).ID
    web.unlock(key=web.lock(name=p + b"l", lease=lease).key)
    elected = web.campaign(name=p + b"e", lease=lease, value=VALUE).leader
    web.proclaim(leader=elected, value=VALUE)
    web.resign(leader=elected)
    lock, election = b"l/%x" % lease, b"e/%x" % lease
    same(changes(p), by_web("put", lock) + by_web("delete", lock) + by_web("put", election, election)
         + by_web("delete", election))


@case()
def a_write_that_commits_after_its_client_has_gone():
    p, lead = b"web/" + fresh(), leader()
    before = status(lead)["log_last"]
    with frozen(*followers()), socket.create_connection(("127.0.0.1", lead)) as connection:
        connection.sendall(b"PUT /db/%sk HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n"
                           b"Content-Length: 0\r\n\r\n" % (p, token("web").encode()))
        until(lambda: status(lead)["log_last"] > before)
        same(having(lead, key=p.decode() + "k"), [])
    settle()  # until a later write commits, a read may precede this one
    is_committed = client(Grpc).get(p + b"k") is not None  # an election may have discarded it
    same(changes(p), by_web("put", b"k") if is_committed else [])


@case()
def reads():
    port, p = leader(), b"secret/" + fresh()
    web, admin, key, text = client(Grpc, port=port), client(Gateway, "admin", port), p + b"k", p.decode()
    one, all_of_p, everything = {"key": text + "k"}, {"prefix": text}, {"prefix": ""}
    revision = web.set(key, VALUE)
    for read, expected in [
            (lambda: http("POST", f"/undo?revision={revision}&dry-run&diff"), [one]),
            (lambda: web.get(key), [one]),
            (lambda: web.range(**below(p)), [all_of_p]),
            (lambda: admin.range(key=b"a", range_end=b"z"), [{"key": "a", "range_end": "z"}]),
            (lambda: admin.range(key=b"a", range_end=b"secret/"), []),
            (lambda: web.get(b"web/k"), []),
            (lambda: web.set(key, VALUE), []),
            (lambda: web.set(key, VALUE, prev_kv=True), [one]),
            (lambda: web.txn(success=[{"request_range": {"key": k}} for k in (b"web/k", key, p + b"2")]),
             [one, {"key": text + "2"}]),
            (lambda: web.watch(**below(p)).close(), [all_of_p]),
            (lambda: http("GET", f"/db/{text}k"), [one]),
            (lambda: http("GET", f"/db/?prefix={text}"), [all_of_p]),
            (lambda: http("GET", f"/history/{text}k"), [one]),
            (lambda: http("GET", f"/history/?revision={revision}"), [everything]),
            (lambda: http("GET", "/backup", user="admin"), [everything]),
            (lambda: web.delete(key=key, prev_kv=True), [one])]:
        before = len(having(port, event="read"))
        read()
        until(lambda: len(having(port, event="read")) >= before + len(expected))
        settle()
        same([{name: line[name] for name in ("key", "range_end", "prefix") if name in line}
              for line in having(port, event="read")[before:]], expected)
    assert all(line["user"] and line["client"] and line["outcome"] == "ok" for line in having(port, event="read"))


@case()
def the_keys_of_a_lease_are_read_through_a_follower():
    port, key = follower(), b"secret/" + fresh()
    web = client(Grpc, port=port)
    lease = web.grant(TTL=600).ID
    web.set(key, lease=lease)
    same(web.timetolive(ID=lease, keys=True)["keys"], [key])
    settle()
    same([(n, line["user"]) for n in PORTS for line in having(n, event="read", key=key.decode())], [(port, "web")])


@case()
def an_observer_is_recorded_once_when_it_begins():
    port, name = leader(), b"secret/" + fresh()
    web = client(Grpc, port=port)
    elected = web.campaign(name=name, lease=web.grant(TTL=600).ID).leader

    def count():
        settle()
        return len(having(port, event="read", path="/v3electionpb.Election/Observe", prefix=name.decode() + "/"))

    with web.stream("observe", {"name": name}) as observer:
        next(observer)
        same(count(), 1)
        web.proclaim(leader=elected, value=VALUE)
        next(observer)
    same(count(), 1)


@case()
def a_long_reason_leaves_the_path_in_the_log():
    port = leader()
    same(plain(port, "GET", "/db/elsewhere", headers=bearer("many")).status, 403)

    def logged():
        return [line for path in glob.glob(f"{os.environ['DIR']}/node.*.log") for line in open(path)
                if "request refused: user=many" in line]

    assert until(logged)[0].endswith('..." method=GET path=/db/elsewhere\n'), logged()


@case(Grpc, Gateway)
def a_denial_is_recorded_by_the_member_that_received_it(kind):
    port, key = follower(), fresh().decode()
    failure(client(kind, port=port).put, key=key.encode(), value=VALUE)
    settle()
    same([(n, line["event"], line["user"], line["status"]) for n in PORTS for line in having(n, key=key)],
         [(port, "denied", "web", "PermissionDenied")])
    assert having(port, key=key)[0]["reason"].startswith(f"web may not write '{key}'")


@case()
def users_and_logins():
    port = follower()
    admin = client(Grpc, "admin", port)
    admin.user_add(name="anna", password="PASSWORD")
    admin.user_password(name="anna", password="PASSWORD2")
    admin.role_add(name="team")
    admin.role_grant(name="team", perm={"permType": "READ"} | below(b"team/"))
    admin.user_grant(user="anna", role="team")
    failure(Grpc(port).authenticate, name="anna", password="PASSWORD")
    failure(Grpc(port).authenticate, name="PASSWORD", password="anna")
    basic = {"Authorization": "Basic " + base64.b64encode(b"anna:PASSWORD").decode()}
    same(plain(port, "GET", "/status", headers=basic).status, 401)
    settle()
    same([line["event"] for line in having(leader(), name="anna", user="admin")],
         ["user_add", "user_password", "user_grant"])
    same(len(having(leader(), event="role_grant", role="team", access="read", prefix="team/")), 1)
    same(len(having(port, event="admin", name="anna", user="admin")), 3)
    same(len(having(port, event="denied", name="anna")), 2)
    same(len(having(port, event="denied", reason="login failed: no such user")), 1)


@case()
def membership():
    port = follower()
    admin = client(Grpc, "admin", port)
    failure(admin.remove, ID=0xabc)
    with_password = json.dumps({"peerURLs": [f"http://anna:PASSWORD@localhost:{max(PORTS) + 25}"]})
    same(plain(port, "POST", "/v3/cluster/member/add", with_password, bearer("admin")).status, 400)
    added = {"name": "fourth", "peer": f"localhost:{max(PORTS) + 25}", "client": f"localhost:{max(PORTS) + 5}"}
    plain(leader(), "POST", "/cluster/members?dry-run=1", json.dumps(added), bearer("admin"))
    until(lambda: having(leader(), name="fourth"))
    settle()
    same(len(having(port, event="admin", user="admin", member="abc", outcome="refused")), 1)
    same(len(having(leader(), event="admin", user="admin", name="fourth", dry_run=True)), 1)


@case()
def polled_routes_are_not_recorded():
    for path in "/users", "/activity":
        http("GET", path, user="admin")
        settle()
        same([line for port in PORTS for line in having(port, path=path)], [])


@case()
def compaction_and_restore():
    revision = client(Grpc).set(b"web/manual", VALUE)
    client(Grpc, "admin").compact(revision=revision)
    backup = http("GET", "/backup", user="admin").body
    cluster = json.loads(http("GET", "/cluster").body)["cluster"]
    http("PUT", "/backup", backup, "admin", **{"If-Match": f'"{cluster}"'})
    settle()
    for port in PORTS:
        same(len(having(port, event="compact", to=revision)), 1)
        same(len(having(port, event="restore", user="admin")), 1)


STATUS_HEADERS.update(bearer("admin"))
run()
