"""The cases of slow.sh. They read the members' logs, which are in JSON and have -trace.

A case holds one thing up for a time, and expects most of that time in one part of the request's. A
busy machine may be slow at anything else meanwhile, so the case then tries a longer time."""
import collections
import concurrent.futures
import contextlib
import json
import os
import re
import socket
import time

from cases import PORTS, TIMEOUT, case, follower, followers, frozen, leader, noise, plain, run, same, status, until
from client import Failure, Gateway, Grpc, below, encode, failure, fresh, grpc_path, puts, to_json

DIR = os.environ["DIR"]
TOKEN = os.environ.get("TOKEN")
AUTHORISED = {"Authorization": f"Bearer {TOKEN}"} if TOKEN else {}
PARTS = ["receiving", "queue", "forwarding", "disk", "majority", "store", "sending"]
HOLDS = [0.3, 1, 4]  # seconds
LARGE = bytes(12 << 20)  # more than the kernel buffers for a connection
threads = concurrent.futures.ThreadPoolExecutor(4)


# ---- clients ----

class Plain:
    """The HTTP API with the methods of the clients of etcd's."""

    def __init__(self, port):
        self.port = port

    def ask(self, method, path, body=None, **headers):
        return plain(self.port, method, path, body, {**AUTHORISED, **headers})

    def set(self, key, value=b""):
        return self.ask("PUT", "/db/" + key.decode(), value)

    def get(self, key):
        return self.ask("GET", "/db/" + key.decode())


class Bulk(Plain):
    """Its writes wait in a worker."""

    def set(self, key, value=b""):
        line = json.dumps({"key": key.decode(), "value": value.decode()}) + "\n"
        return self.ask("POST", "/db/", line, **{"Content-Type": "application/x-ndjson"})


class Forwarded(Grpc):
    """It asks a follower."""


class Unlocking(Grpc):
    """The member makes a call of its own for this client."""

    def set(self, key, value=b""):
        return self.unlock(key=key)


def client_of(kind):
    """A client, and the port that it asks."""
    port = follower() if kind is Forwarded else leader()
    return kind(port), port


def outcome_unknown(function, *arguments):
    """A busy machine may make a request time out that a case holds up."""
    with contextlib.suppress(Failure):
        function(*arguments)


def send(port, method, path, body=b"", missing=0):
    """The socket of a request, without the last bytes of its body. It takes little of an answer."""
    client = socket.socket()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    client.settimeout(TIMEOUT)
    client.connect(("127.0.0.1", port))
    headers = {"Host": "localhost", "Connection": "close", "Content-Length": len(body) + missing,
               "Accept": "application/x-ndjson", **AUTHORISED}
    if path == "/db/":
        headers["Content-Type"] = "application/x-ndjson"
    head = f"{method} {path} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    client.sendall(head.encode() + b"\r\n" + body)
    return client


def read_all(client):
    with client:
        return sum(map(len, iter(lambda: client.recv(1 << 20), b"")))


# ---- the log and the metrics ----

def log_of(port):
    with open(f"{DIR}/log.{port}", encoding="utf-8") as log:
        return log.read()


def lines(port, event, **fields):
    whole = [json.loads(line) for line in log_of(port).split("\n")[:-1] if f'"{event}"' in line]
    return [line for line in whole if line["event"] == event and fields.items() <= line.items()]


def ended(port, **fields):
    """The only line of -trace with these fields."""
    found = until(lambda: lines(port, "request ended", **fields))
    same(len(found), 1)
    return found[0]


def seconds(line, name):
    return float(line.get(name, "0ms").removesuffix("ms")) / 1000


def metric(port, name, **labels):
    found = re.findall(rf"^{name}(\S*) (\S+)$", Plain(port).ask("GET", "/metrics").body.decode(), re.M)
    return sum(float(value) for has, value in found if all(f'{a}="{b}"' in has for a, b in labels.items()))


def outcomes(port, call):
    names = ["ok", "redirected", "refused", "failed", "abandoned"]
    return collections.Counter({name: metric(port, "raftd_calls_total", call=call, outcome=name) for name in names})


def expect_time_in(part, attempt):
    """attempt(hold) holds a request up for so many seconds, and returns its line."""
    for hold in HOLDS:
        line = attempt(hold)
        assert abs(sum(seconds(line, name) for name in PARTS) - seconds(line, "took")) < 0.001, line
        if seconds(line, part) > hold / 2:
            return line
    raise AssertionError(f"the time is not in {part}: {line}")


@contextlib.contextmanager
def hung(port):
    with open(f"{DIR}/rules.{port}", "w", encoding="utf-8") as rules:
        rules.write("any:*:delay600000\n")
    try:
        yield
    finally:
        os.truncate(f"{DIR}/rules.{port}", 0)


def begin_write(client, key, first):
    """Returns when the leader has its entry."""
    before = status(first)["log_last"]
    write = threads.submit(outcome_unknown, client.set, key)
    until(lambda: status(first)["log_last"] > before or write.done())
    return write


def held_write(kind, obstacle, hold):
    """The port that was asked, and the fields by which its log has the write."""
    (client, port), first, key = client_of(kind), leader(), fresh()
    before = len(lines(port, "request ended", call="bulk"))
    with obstacle():
        write = begin_write(client, key, first)
        time.sleep(hold)
    write.result()
    if kind is Bulk:  # its line has no key
        return port, until(lambda: lines(port, "request ended", call="bulk")[before:])[0]
    return port, ended(port, key=key.decode())


def give_up(client, port, method, request):
    """Cancels a write when the member has it."""
    call = client.channel.unary_unary(grpc_path(method)).future(request)
    until(lambda: metric(port, "etcd_server_proposals_pending") > 0 or call.done())
    call.cancel()


def frozen_followers():
    return frozen(*followers())


# ---- a cluster ----

@case(Plain, Grpc, Gateway, Forwarded)
def each_request_has_one_line_and_counts_once(kind):
    (client, port), key, call = client_of(kind), fresh(), "set" if kind is Plain else "Put"
    before = {member: outcomes(member, call) for member in PORTS}
    client.set(key, bytes(5000))
    client.get(key)
    write = ended(port, key=key.decode(), call=call)
    read = ended(port, key=key.decode(), call="get" if kind is Plain else "Range")
    same((write["outcome"], write["status"], write["user"]), ("ok", 201 if kind is Plain else "OK", "-"))
    assert re.fullmatch(r"127\.0\.0\.1:\d+", write["address"]), write
    assert write["bytes_out"] < 5000 < write["bytes_in"] and read["bytes_in"] < 5000 < read["bytes_out"]
    for member in PORTS:
        same(outcomes(member, call) - before[member], {"ok": 1} if member == port else {})
        same(len(lines(member, "request ended", key=key.decode())), 2 if member == port else 0)


@case()
def streams_and_other_calls_have_lines():
    port, prefix = follower(), fresh()
    client, lease = Grpc(port), Grpc(port).grant(TTL=600).ID
    client.range(**below(prefix))
    same(ended(port, call="Range", key=prefix.decode())["range_end"], prefix[:-1].decode() + "0")
    client.txn(success=puts(prefix + b"a", prefix + b"b"))
    ended(port, call="Txn", key=prefix.decode() + "a")
    failure(client.range, key=prefix + b"later", revision=1 << 60)
    same(ended(port, key=prefix.decode() + "later", outcome="refused")["status"], "OutOfRange")
    failure(client.raw, "/etcdserverpb.Maintenance/Downgrade", b"")
    ended(port, call="Other", path="/etcdserverpb.Maintenance/Downgrade", outcome="refused")
    with client.stream("keepalive") as stream:
        for _ in range(3):
            stream.ask(ID=lease)
    until(lambda: len(lines(port, "request ended", call="LeaseKeepAlive", lease=f"{lease:x}", outcome="ok")) == 3)
    Gateway(port).watch(key=prefix).close()
    ended(port, call="Watch", outcome="abandoned")

    Plain(port).set(prefix + b"elsewhere")
    ended(port, call="set", key=prefix.decode() + "elsewhere", outcome="redirected")
    Plain(port).ask("GET", "/db/?prefix=" + prefix.decode())
    ended(port, call="list", key=prefix.decode())
    line = json.dumps({"key": prefix.decode() + "c", "value": ""}) + "\n"
    Plain(leader()).ask("POST", "/txn", line, **{"Content-Type": "application/x-ndjson"})
    ended(leader(), call="txn", key=prefix.decode() + "c", outcome="ok")
    Plain(port).ask("GET", "/nothing?password=1")
    ended(port, call="other", path="/nothing", status=404)


@case(Plain, Bulk, Grpc, Gateway, Unlocking)
def a_frozen_majority_is_named(kind):
    expect_time_in("majority", lambda hold: held_write(kind, frozen_followers, hold)[1])


@case(Plain, Bulk, Grpc, Gateway, Forwarded)
def a_hung_disk_is_named(kind):
    expect_time_in("disk", lambda hold: held_write(kind, lambda: hung(leader()), hold)[1])


@case()
def a_leader_that_does_not_answer_is_named():
    def attempt(hold):
        first, port, key = leader(), follower(), fresh()
        client = Grpc(port)
        client.get(key + b"connected")
        with frozen(first):
            write = threads.submit(outcome_unknown, client.set, key)
            time.sleep(hold)
        write.result()
        return ended(port, key=key.decode())

    expect_time_in("forwarding", attempt)


@case()
def a_slow_request_is_logged_and_a_wait_is_not():
    def slow_line():
        """None if other slow requests have used up the lines of this period."""
        port, line = held_write(Grpc, frozen_followers, HOLDS[0])
        return [(one, line) for one in lines(port, "slow request", key=line["key"])]

    port, key = leader(), fresh().decode()
    before = metric(port, "raftd_slow_calls_total", call="Put")
    slow, traced = until(slow_line)[0]
    same(slow, {**traced, "time": slow["time"], "level": "warn", "event": "slow request"})
    assert metric(port, "raftd_slow_calls_total", call="Put") > before
    assert metric(port, "raftd_call_phase_seconds_total", call="Put", phase="majority") > 0

    Plain(port).ask("GET", f"/db/{key}?wait=200ms", **{"If-None-Match": '"0"'})
    assert seconds(ended(port, call="wait", key=key), "took") > 0.1
    same(lines(port, "slow request", key=key), [])


@case()
def a_client_that_gives_up_is_counted():
    port, key = leader(), fresh()
    before, client = outcomes(port, "Put"), Grpc(port)
    with frozen_followers():
        give_up(client, port, "put", encode("Put", {"key": key}))
        line = ended(port, key=key.decode())
    if line["status"] != "Unavailable":  # unless this machine took longer than the write's deadline
        same((line["outcome"], line["status"]), ("abandoned", "Canceled"))
    same(outcomes(port, "Put") - before, {line["outcome"]: 1})


def logged_by_all(event, **fields):
    for port in PORTS:
        same(len(until(lambda: lines(port, event, client="127.0.0.1", **fields))), 1)


@case()
def every_member_logs_who_deleted_undid_compacted_and_restored():
    client, http, prefix = Grpc(follower()), Plain(leader()), fresh()
    client.txn(success=puts(prefix + b"a", prefix + b"b", prefix + b"c"))
    deleted = client.delete(**below(prefix)).revision
    logged_by_all("keys deleted", revision=deleted, keys=3, key=prefix.decode())
    same(http.ask("POST", f"/undo?revision={deleted}").status, 200)
    logged_by_all("changes undone", undone=deleted, restored=3)

    single = client.delete(key=prefix + b"a").revision
    same(http.ask("DELETE", "/db/?prefix=" + prefix.decode()).status, 200)
    logged_by_all("keys deleted", keys=2, key=prefix.decode())
    same(lines(leader(), "keys deleted", revision=single), [])

    lease = client.grant(TTL=600).ID
    client.txn(success=[{"request_put": {"key": prefix + b"%d" % i, "lease": lease}} for i in range(100)])
    client.revoke(ID=lease)
    logged_by_all("keys deleted", keys=100, lease=f"{lease:x}")

    client.compact(revision=single)
    logged_by_all("history compacted", floor=single)
    cluster = json.loads(http.ask("GET", "/cluster").body)["cluster"]
    backup = http.ask("GET", "/backup").body
    same(http.ask("PUT", "/backup", backup, **{"If-Match": f'"{cluster}"'}).status, 200)
    logged_by_all("backup restored")


@case()
def a_deletion_is_logged_although_its_client_has_gone():
    port, prefix = leader(), fresh()
    client = Grpc(port)
    client.txn(success=puts(prefix + b"a", prefix + b"b"))
    with frozen_followers():
        give_up(client, port, "delete", encode("Delete", below(prefix)))
        ended(port, call="DeleteRange", key=prefix.decode())
    logged_by_all("keys deleted", keys=2, key=prefix.decode())


# ---- one member, with users and two workers ----

def read_late(method, path, body=b""):
    def read(hold):
        client = send(PORTS[0], method, path, body)
        client.recv(1)
        time.sleep(hold)
        assert read_all(client) > len(LARGE)

    return read


def read_grpc_late(hold):
    with Grpc(PORTS[0], token=TOKEN).stream("range", {"key": b"large"}) as stream:
        stream.end_requests()
        stream.answers.initial_metadata()
        time.sleep(hold)
        same(len(next(stream).kvs[0].value), len(LARGE))


@case()
def a_slow_reader_is_named():
    def attempt(read, call, hold):
        before = len(lines(PORTS[0], "request ended", call=call))
        read(hold)
        return until(lambda: lines(PORTS[0], "request ended", call=call)[before:])[0]

    until(lambda: Plain(PORTS[0]).set(b"large", b"x" * len(LARGE)).status < 300)
    readers = [("get", read_late("GET", "/db/large")), ("list", read_late("GET", "/db/?prefix=large")),
               ("Range", read_late("POST", "/v3/kv/range", to_json({"key": b"large"}))), ("Range", read_grpc_late)]
    for call, read in readers:
        line = expect_time_in("sending", lambda hold: attempt(read, call, hold))
        assert line["bytes_out"] > len(LARGE) and line["outcome"] == "ok", line

    before = outcomes(PORTS[0], "get")
    with send(PORTS[0], "GET", "/db/large") as client:
        client.recv(1)
    same(until(lambda: outcomes(PORTS[0], "get") - before), {"abandoned": 1})


@case()
def a_slow_sender_and_the_wait_for_a_thread_are_named():
    def attempt(hold):
        key, before = fresh().decode(), len(lines(port, "request ended", call="bulk"))
        line = b'{"key":"k","value":""}\n'
        # The event loop leaves a body to a worker if it is larger than any value.
        uploads = [send(port, "POST", "/db/", line, missing=32 << 20) for _ in range(2)]
        until(lambda: metric(port, "raftd_http_connections") == 2)
        listing = send(port, "GET", "/db/?prefix=" + key)
        time.sleep(hold)
        for upload in uploads:
            upload.close()
        read_all(listing)
        return ended(port, key=key), until(lambda: lines(port, "request ended", call="bulk")[before + 1:])[0]

    port = PORTS[0]
    expect_time_in("queue", lambda hold: attempt(hold)[0])
    expect_time_in("receiving", lambda hold: attempt(hold)[1])


@case(Plain, Grpc)
def a_hung_store_is_named(kind):
    def attempt(hold):
        prefix = fresh()
        Plain(port).ask("GET", "/history/?prefix=nothing")  # all before it is committed
        with hung(port):
            Plain(port).set(prefix + b"new", noise(300000))  # too large to be listed without a commit
            if kind is Plain:
                listing = threads.submit(Plain(port).ask, "GET", "/db/?prefix=" + prefix.decode())
            else:
                listing = threads.submit(outcome_unknown, lambda: Grpc(port, token=TOKEN).range(**below(prefix)))
            time.sleep(hold)
        listing.result()
        return ended(port, key=prefix.decode())

    port = PORTS[0]
    expect_time_in("store", attempt)


@case()
def the_user_is_named_but_no_token_and_no_value():
    port, prefix, value = PORTS[0], fresh(), b"confidential"
    for i, client in enumerate([Plain(port), Grpc(port, token=TOKEN), Gateway(port, TOKEN)]):
        client.set(prefix + b"%d" % i, value)
        same(ended(port, key=prefix.decode() + str(i))["user"], "web")
    Grpc(port).authenticate(name="web", password=TOKEN)
    ended(port, call="Authenticate")
    Plain(port).ask("DELETE", "/db/?prefix=" + prefix.decode())
    logged_by_all("keys deleted", user="web", keys=3)
    assert TOKEN not in log_of(port) and value.decode() not in log_of(port)


run()
