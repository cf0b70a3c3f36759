"""The cases of sharing.sh. The user greedy misbehaves, and the user modest must not notice."""
import contextlib
import hashlib
import json
import os
import re
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from cases import PORTS, TIMEOUT, case, connect, plain, run, same, until
from client import Gateway, Grpc, failure, fresh

PORT, LIMIT, UNAVAILABLE = PORTS[0], 60, 14
HEADERS, SETTINGS, GOAWAY = 1, 4, 7  # types of HTTP/2 frames


def token(name):
    return hashlib.sha256(name.encode()).hexdigest()


def bearer(name):
    return {"Authorization": "Bearer " + token(name)}


def metric(name):
    metrics = plain(PORT, "GET", "/metrics", headers=bearer("admin")).body.decode()
    return int(re.search(rf"\nraftd_http_{name} (\d+)", metrics)[1])


def crowding(user):
    conditions = json.loads(plain(PORT, "GET", "/status", headers=bearer(user)).body)["conditions"]
    return "".join(one["message"] for one in conditions if one["code"] == "many_connections")


def top():
    settings = {"RAFTCTL_TOKEN_FILE": os.environ["ADMIN_TOKEN_FILE"], "RAFTCTL_SERVERS": f"127.0.0.1:{PORT}"}
    return subprocess.run([os.environ["RAFTCTL"], "top"], env={**os.environ, **settings}, check=True, text=True,
                          stdout=subprocess.PIPE).stdout


@contextlib.contextmanager
def holding():
    """Closes all that was pushed, and waits until the member has noticed."""
    with contextlib.ExitStack() as held:
        yield held
    until(lambda: metric("clients") < 5)


def send(held, user, method, path, **headers):
    connection = held.enter_context(contextlib.closing(connect(PORT)))
    connection.request(method, path, headers={**bearer(user), **headers})
    return connection


def poll(held, user, key="missing"):
    return send(held, user, "GET", f"/db/{key}?wait=10m", **{"If-None-Match": '"0"'})


def upload(held, user):
    """Occupies a worker, which waits for the body."""
    return send(held, user, "POST", "/db/", **{"Content-Type": "application/x-ndjson", "Content-Length": "100000",
                                               "Expect": "100-continue"})


def assert_refused(connection):
    answer = connection.getresponse()
    same((answer.status, answer.getheader("Retry-After"), answer.getheader("Raftd-Cause")), (503, "1", "connections"))


# Each of these opens a connection that waits, and returns a check that the wait has been ended.

def long_polls(held):
    connection = poll(held, "greedy")
    return lambda: assert_refused(connection)


def watches(held):
    answer = send(held, "greedy", "GET", "/db/?watch&prefix=none").getresponse()
    held.callback(answer.close)
    same(answer.status, 200)
    return lambda: list(answer)


def etcd_watches(held, client):
    stream = held.enter_context(client.watch(key=b"none"))
    return lambda: same(failure(next, stream)[0], UNAVAILABLE)


def grpc_watches(held):
    client = Grpc(PORT, token=token("greedy"))
    held.callback(client.channel.close)
    return etcd_watches(held, client)


def gateway_watches(held):
    return etcd_watches(held, Gateway(PORT, token("greedy")))


@case(long_polls, watches, grpc_watches, gateway_watches)
def only_the_largest_holder_loses(leak):
    key, shed = fresh().decode() + "key", metric("connections_shed_total")
    with holding() as held:
        oldest = poll(held, "modest", key)
        assert_ended, *_ = [leak(held) for _ in range(LIMIT + 20)]
        assert_ended()
        assert metric("connections_shed_total") > shed
        same(plain(PORT, "GET", "/livez").status, 200)
        same(plain(PORT, "PUT", f"/db/{key}", b"new", bearer("modest")).status, 201)
        same(oldest.getresponse().read(), b"new")


def frame(kind, payload=b"", flags=0, stream=0):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def frame_types(link):
    """Reads until the connection ends."""
    with link.makefile("rb") as frames:
        while head := frames.read(9):
            frames.read(int.from_bytes(head[:3], "big"))
            yield head[3]


def open_with(held, beginning):
    link = held.enter_context(socket.create_connection(("127.0.0.1", PORT), TIMEOUT))
    link.sendall(beginning)
    return link


# Each of these returns the beginning of a connection on which no whole request arrives.

def nothing():
    return b""


def half_a_head():
    return b"GET /livez HTTP/1.1\r\nHost: "


def half_a_body():
    return b"PUT /db/half HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\nha"


def a_body_that_was_asked_for():
    return (f"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nAuthorization: {token('greedy')}\r\n"
            "Content-Length: 100\r\nExpect: 100-continue\r\n\r\n").encode()


def a_preface():
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS)


def half_a_call():
    fields = {":method": "POST", ":path": "/etcdserverpb.KV/Put", "content-type": "application/grpc",
              "token": token("greedy")}
    block = b"".join(bytes([0, len(name), *name.encode(), len(text), *text.encode()]) for name, text in fields.items())
    return a_preface() + frame(HEADERS, block, flags=4, stream=1)


@case(nothing, half_a_head, half_a_body, a_body_that_was_asked_for, a_preface, half_a_call)
def silent_connections_are_shed(beginning):
    """They are too many for the few that time out, which are not counted as shed."""
    shed = metric("connections_shed_total")
    with holding() as held:
        oldest, *_ = [open_with(held, beginning()) for _ in range(4 * LIMIT)]
        same(plain(PORT, "GET", "/livez").status, 200)
        assert metric("connections_shed_total") > shed
        if beginning().startswith(a_preface()):
            assert GOAWAY in frame_types(oldest)


@case()
def an_idle_http2_connection_gets_goaway():
    with holding() as held:
        idle = open_with(held, a_preface())
        time.sleep(2.5)  # from then on, it is the first to go
        for _ in range(LIMIT):
            poll(held, "greedy")
        assert GOAWAY in frame_types(idle)


@case()
def a_trickle_keeps_no_connection():
    shed = metric("connections_shed_total")
    with holding() as held, ThreadPoolExecutor(1) as background:
        links = [open_with(held, half_a_head()) for _ in range(LIMIT)]

        def trickle():
            for link in links:
                with contextlib.suppress(ConnectionError):
                    link.send(b"x")
            return True
        probe = background.submit(metric, "connections_shed_total")
        until(lambda: trickle() and probe.done())
        assert probe.result() > shed


@case()
def nothing_is_shed_while_nobody_waits_to_connect():
    shed = metric("connections_shed_total")
    with holding() as held:
        observer = held.enter_context(contextlib.closing(connect(PORT)))

        def read(path):
            observer.request("GET", path, headers=bearer("admin"))
            return observer.getresponse().read().decode()
        for _ in range(LIMIT - 2):
            poll(held, "greedy")
        until(lambda: "with 58 waiting" in read("/status"))
        poll(held, "greedy")
        until(lambda: "with 59 waiting" in read("/status"))
    same(metric("connections_shed_total"), shed)


@case()
def busy_connections_make_room():
    """A client that is quick enough keeps its connections from ever being idle."""
    with holding() as held, ThreadPoolExecutor(1) as background:
        pool = [held.enter_context(contextlib.closing(connect(PORT))) for _ in range(LIMIT)]

        def use_all():
            for connection in pool:
                connection.request("GET", "/livez", headers=bearer("greedy"))
            for connection in pool[:]:
                try:
                    answer = connection.getresponse()
                    answer.read()
                    stays = not answer.will_close
                except ConnectionError:  # this program has been too slow
                    stays = False
                if not stays:
                    connection.close()
                    pool.remove(connection)
            return True
        use_all()
        probe = background.submit(plain, PORT, "GET", "/livez")
        until(lambda: use_all() and probe.done())
        same(probe.result().status, 200)


@case()
def the_holder_is_named_before_the_limit():
    same(metric("clients_limit"), LIMIT)
    until(lambda: crowding("admin") == "")
    shed = metric("connections_shed_total")
    with holding() as held:
        poll(held, "modest")
        for _ in range(50):
            poll(held, "greedy")
        until(lambda: "the user greedy has 50 (50 from 127.0.0.1), with 50 waiting requests" in crowding("admin"))
        assert "an administrator can see" in crowding("modest")
        tables = top()
        for row in r"USER .* WAITING", r"greedy .* 50", r"modest .* 1", r"127\.0\.0\.1 .* 51":
            assert re.search(f"^{row}$", tables, re.M), tables
        same(metric("connections_shed_total"), shed)
    until(lambda: crowding("admin") == "")


@case()
def a_listing_passes_another_users_queue_which_is_shed_at_the_limit():
    with holding() as held:
        for _ in range(10):
            upload(held, "greedy")
        until(lambda: metric("connections") == 10)
        queued = send(held, "greedy", "GET", "/db/?prefix=none")
        same(plain(PORT, "GET", "/db/?prefix=none", headers=bearer("modest")).status, 200)
        for _ in range(LIMIT):
            poll(held, "greedy")
        assert_refused(queued)


run()
