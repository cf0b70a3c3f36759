"""For clients.sh: scenarios for the Python module. The argument names one."""
import asyncio
import contextlib
import enum
import http.client
import http.server
import io
import json
import os
import signal
import ssl
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import raftd_client as raftd

MEMBERS = os.environ["MEMBERS"].split()
TOKEN, CA, CLOSED = os.environ["API_TOKEN"], os.environ["CA"], os.environ["CLOSED"]
client = raftd.Client(MEMBERS, TOKEN, CA, timeout=300)
threads = ThreadPoolExecutor(100)


@contextlib.contextmanager
def raises(kind, text=""):
    try:
        yield
    except kind as error:
        assert text in str(error), error
        return
    raise AssertionError(f"no {kind}")


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def record(event):
    """Returns a list that receives the arguments of each later audit event with that name."""
    calls = []
    sys.addaudithook(lambda name, arguments: calls.append(arguments) if name == event else None)
    return calls


def fence_of(lock):
    with lock:
        return lock.fence


def expiry_of(key):
    return json.loads(client.request("GET", "/ttl/" + key).body)


def serve(handler, tls=None):
    """Starts a mock server, and returns its URL."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"


def keys():
    for key in ("..", "py/é +%2F?#&/../x"):
        for value in (b"", b"\xff\0\n", "\ufeffé\u2028\r\n".encode() * 100000):
            entry = raftd.Entry(key, value, client.put(key, value, etag=0, ttl=900))
            assert client.get(key) == entry and client.list(key) == [entry] and client.list(key, after=key) == []
            with raises(raftd.Conflict):
                client.transaction([raftd.Step("py/never", "1"), raftd.Step(key, etag=0)])
            with raises(raftd.Conflict):
                client.delete(key, etag=1)
            with raises(ValueError):
                client.increment(key)
            assert client.delete(key, etag=entry.etag) and not client.delete(key)
    assert client.get("py/never") is None
    with raises(raftd.Rejected):
        client.put("py/large", bytes(5000000))
    with raftd.Lock(client, "py/lock", 900, timeout=0):
        with raises(raftd.LockTimeout), raftd.Lock(client, "py/lock", timeout=0.2):
            pass
    with raises(raftd.NotApplied):
        raftd.Client([CLOSED], timeout=0).put("py/never", "1")


def lost():
    assert client.increment("py/lost-response", 5) == 5
    assert client.increment("py/overtaken") == 2
    with raises(raftd.UnknownOutcome):
        client.put("py/put", "1")


def count():
    while not os.path.exists("stop"):
        os.write(1, b"%d\n" % client.increment("counter"))


def proxy_503():
    assert client.increment("py/503/counter", ttl=900) == 1
    assert client.increment("py/503/counter") == 2
    assert expiry_of("py/503/counter")["ttl"]
    assert client.put("py/503/repeated", "1") == client.get("py/503/repeated").etag
    with raises(raftd.UnknownOutcome, "503"):
        client.put("py/503/conditional", "1", etag=0)
    with raises(raftd.UnknownOutcome, "503"):
        raftd.Client(MEMBERS, TOKEN, CA, retry_proxy_errors=False).put("py/503/put", "1")
    assert fence_of(raftd.Lock(client, "py/503/lock", 900, timeout=0))
    assert fence_of(raftd.Lock(client, "py/503/lock-fair", 900, fair=True))
    assert client.list("py/503/lock") == []


def shared():
    lock = raftd.Lock(client, "py/shared", 900)
    inside = threading.Lock()

    def work(_):
        with lock:
            assert inside.acquire(blocking=False)
            assert client.get(lock.key).etag == lock.fence
            inside.release()
            return lock.fence
    assert len(set(threads.map(work, range(12)))) == 12
    assert not lock.held()

    lock = raftd.Lock(client, "py/shared", 900, timeout=0.1)
    with lock:
        assert fence_of(lock) == fence_of(lock) == client.get(lock.key).etag  # a nested use does not release it
        assert threads.submit(lock.held).result()
        client.delete(lock.key)  # even a lost lock admits no second thread
        with raises(raftd.LockTimeout):
            threads.submit(fence_of, lock).result()
    assert fence_of(lock)


def try_lock():
    for is_fair in (False, True):
        first_down = raftd.Client([CLOSED, *MEMBERS], TOKEN, CA)
        assert fence_of(raftd.Lock(first_down, "py/try", timeout=0, fair=is_fair))
    with raises(raftd.LockTimeout, "unavailable"):
        fence_of(raftd.Lock(raftd.Client([CLOSED]), "py/try", timeout=0))


def fair():
    def lock(ttl=900, **options):
        return raftd.Lock(client, "py/fair", ttl, fair=True, **options)

    def tickets():
        return client.list("py/fair.waiting-")

    reader = raftd.Client(MEMBERS, ca=CA, cert=os.environ["READER_CERT"], timeout=300)
    refusal = threads.submit(fence_of, raftd.Lock(reader, "py/fair", fair=True)).exception()
    assert str(refusal).endswith("the permission write:py/fair"), refusal

    waiters = []
    with raftd.Lock(client, "py/fair", 900):
        with raises(raftd.LockTimeout):
            fence_of(lock(timeout=0.1))
        assert tickets() == []
        for _ in range(6):
            waiters.append(threads.submit(fence_of, lock()))
            wait_until(lambda: len(tickets()) == len(waiters))
        # A waiter that loses its ticket queues again.
        client.delete(max(tickets(), key=lambda ticket: ticket.etag).key)
    fences = [waiter.result() for waiter in waiters]
    assert fences == sorted(fences)
    assert tickets() == []

    sent = record("http.client.send")
    with lock():
        waiter = threads.submit(fence_of, lock(ttl=2))
        wait_until(lambda: any(data.startswith(b"PATCH /db/py%2Ffair.waiting-") for _, data in sent))
    assert waiter.result()

    dead = "py/fair.waiting-" + "d" * 16
    client.put(dead, "", ttl=1)
    client.put("py/fair.waiting-" + "0" * 16, "no ticket, because it has no TTL")
    client.put("py/fair.waiting-room", "no ticket, because of its name", ttl=900)
    with lock():
        assert client.get(dead) is None
        assert len(tickets()) == 2


class OneResponse(http.server.BaseHTTPRequestHandler):
    """Keeps the connection after a response, but closes it at the next request that is no check."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")
        if self.rfile.readline().startswith(b"GET /livez "):
            http.client.parse_headers(self.rfile)
            return self.do_GET()
        self.close_connection = True

    do_DELETE = do_GET


def connections():
    opened = record("http.client.connect")
    for _ in range(250):
        etag = client.put("py/kept", "1")
        assert client.get("py/kept").etag == etag
        assert client.delete("py/kept")
        assert client.list("py/kept") == []
    assert len(opened) <= 3, len(opened)
    opened.clear()
    client.close()
    assert client.get("py/kept") is None
    assert len(opened) == 1

    with raftd.Client([serve(OneResponse)]) as dropped:
        for _ in range(2):
            assert dropped.request("GET", "/").status == 204
        with raises(raftd.UnknownOutcome):
            dropped.delete("key")


def burst():
    sent = record("http.client.send")
    started = []

    def add(_):
        started.append(True)
        return client.increment("py/burst", 2)

    def delay_request(event, _):
        if event == "http.client.send":
            wait_until(lambda: len(started) == 100)
    sys.addaudithook(delay_request)
    assert sorted(threads.map(add, range(100))) == list(range(2, 201, 2))
    requests = sum(b" HTTP/1.1" in data for _, data in sent)
    assert requests <= 30, requests

    client.put("py/burst", "no number")
    for call in [threads.submit(client.increment, "py/burst") for _ in range(10)]:
        assert isinstance(call.exception(), ValueError)


def counter_ttl():
    client.put("py/ttl-neighbour", "7", ttl=900)
    assert client.increment("py/ttl") == 1
    assert expiry_of("py/ttl")["ttl"] is None
    assert client.increment("py/ttl", ttl=900) == 2
    assert expiry_of("py/ttl")["ttl"] == 900
    wait_until(lambda: expiry_of("py/ttl")["left_ms"] < 898900)
    for ttl in (None, 5000):
        client.increment("py/ttl", ttl=ttl)
        assert 500 < expiry_of("py/ttl")["ttl"] < 900


def types():
    sent = record("http.client.send")
    for call in (lambda: client.put("k", ["a", "b"]), lambda: client.put("k", 2), lambda: client.put("k", None),
                 lambda: client.put("k", "", etag=True), lambda: client.put("k", "", ttl=1.5),
                 lambda: client.get(1), lambda: client.delete("k", 1), lambda: client.delete("k", etag=[1]),
                 lambda: client.list(limit="all"), lambda: next(client.watch("k", "now")),
                 lambda: client.transaction([{"key": "k"}]), lambda: client.transaction([raftd.Step("k", delete="no")]),
                 lambda: client.increment("k", 0.5), lambda: client.increment("k", ttl=0),
                 lambda: client.request("PUT", "/db/k", body={"a": 1}),
                 lambda: raftd.Lock(client, "k", "30"), lambda: raftd.Lock(client, "k", timeout="soon"),
                 lambda: raftd.Client(MEMBERS[0]), lambda: raftd.Client(MEMBERS, 1),
                 lambda: raftd.Client(["http://localhost:port"]), lambda: raftd.Client(MEMBERS, key=CA)):
        with raises((TypeError, ValueError)):
            call()
    assert sent == []
    for body in (io.BytesIO(b"ab"), "ab", bytearray(b"ab"), iter([b"a", b"b"])):
        client.request("PUT", "/db/py/types", body=body)
        entry = client.get(b"py/types")
        assert entry.value == b"ab"
        assert client.delete("py/types", etag=str(entry.etag))
    assert client.put("py/types", "", ttl=enum.IntEnum("Seconds", {"HOUR": 3600}).HOUR)


def tls():
    cert, other_cert = os.environ["CERT"], os.environ["OTHER_CERT"]
    assert raftd.Client(MEMBERS, ca=CA, cert=cert).put("py/tls", "1")
    assert raftd.Client(MEMBERS, ca=CA, cert=cert, key=cert).get("py/tls")
    with raises(raftd.NotApplied, "ca="):
        raftd.Client([*MEMBERS, CLOSED], TOKEN, os.environ["OTHER_CA"], timeout=9000).put("py/tls", "2")
    with raises((raftd.NotApplied, raftd.Rejected), "certificate"):
        raftd.Client(MEMBERS, ca=CA, cert=other_cert, timeout=9000).put("py/tls", "2")
    with raises(FileNotFoundError, "ca must be"):
        raftd.Client(MEMBERS, ca="missing.pem")
    with raises(ssl.SSLError, "private key"):
        raftd.Client(MEMBERS, cert=CA)

    untrusted = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    untrusted.load_cert_chain(other_cert)
    assert raftd.Client([serve(OneResponse, untrusted), *MEMBERS], TOKEN, CA).get("py/tls").text == "1"


def child_shares_nothing():
    opened = record("http.client.connect")
    with raftd.Lock(client, "py/fork", 900) as lock:
        opened.clear()
        child = os.fork()
        if child == 0:
            client.get(lock.key)
            sys.exit(0 if opened else "the child uses its parent's connection")
        assert os.waitpid(child, 0)[1] == 0
        assert client.get(lock.key).etag == lock.fence


async def tasks_exclude_each_other():
    lock = raftd.Lock(client, "py/tasks", 900)

    async def second():
        fence_of(lock)
    with lock, raises(RuntimeError):
        await asyncio.create_task(second())

    # A web framework may enter the lock for two requests in the same thread of its pool.
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
    await asyncio.to_thread(lock.__enter__)
    with raises(RuntimeError):
        await asyncio.to_thread(lock.__enter__)
    await asyncio.to_thread(lock.__exit__)
    assert client.get(lock.key) is None


def interruption_leaves_no_ticket():
    def interrupt():
        wait_until(lambda: client.list("py/interrupted.waiting-"))
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    with raftd.Lock(client, "py/interrupted", 900), raises(KeyboardInterrupt):
        threads.submit(interrupt)
        fence_of(raftd.Lock(client, "py/interrupted", 900, fair=True))
    assert client.list("py/interrupted") == []


def own():
    child_shares_nothing()
    asyncio.run(tasks_exclude_each_other())
    interruption_leaves_no_ticket()


globals()[sys.argv[1]]()
