"""For clients.sh: scenarios for the Python module. The argument names one.

They also run with clients_bridge in place of raftd_client, and with another prefix for their keys.
"""
import asyncio
import contextlib
import enum
import http.client
import http.server
import importlib
import io
import itertools
import json
import math
import multiprocessing
import os
import pathlib
import pickle
import signal
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

import raftd_client as raftd

MEMBERS = os.environ["MEMBERS"].split()
TOKEN, CA, CLOSED = os.environ["API_TOKEN"], os.environ["CA"], os.environ["CLOSED"]
client = raftd.Client(MEMBERS, TOKEN, CA, timeout=300)
threads = ThreadPoolExecutor(100)
IS_ASYNC = raftd.__name__ == "clients_bridge"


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
    with raises(raftd.UnknownOutcome):
        client.increment("py/lost-response", 5)
    assert client.get("py/lost-response").text == "5"
    with raises(raftd.UnknownOutcome):
        client.put("py/put", "1")


def count():
    while not os.path.exists("stop"):
        try:
            os.write(1, b"%d\n" % client.increment("counter"))
        except raftd.UnknownOutcome:
            os.write(1, b"unknown\n")


def proxy_503():
    with raises(raftd.UnknownOutcome, "503"):
        client.put("py/503/overtaken", "older")
    assert client.get("py/503/overtaken").text == "newer"
    assert fence_of(raftd.Lock(client, "py/503/lock", 900, timeout=0))
    assert fence_of(raftd.Lock(client, "py/503/lock-fair", 900, fair=True))
    assert client.list("py/503/lock") == []

    repeating = raftd.Client(MEMBERS, TOKEN, CA, 300, retry_proxy_errors=True)
    assert repeating.put("py/503/repeated", "1") == client.get("py/503/repeated").etag
    with raises(raftd.UnknownOutcome, "503"):
        repeating.put("py/503/conditional", "1", etag=0)
    with raises(raftd.UnknownOutcome, "503"):
        repeating.increment("py/503/counter")
    assert repeating.increment("py/503/counter") == 2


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
    with raises(raftd.LockLost), lock:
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


def counters():
    first = client.put("py/counter", "0")
    sent = record("http.client.send")
    assert client.increment("py/counter", 2) == 2
    assert [data.split()[:2] for _, data in sent if b"/db/" in data] == [[b"POST", b"/db/py%2Fcounter?increment=2"]]
    assert client.get("py/counter").etag > first
    assert sorted(threads.map(lambda _: client.increment("py/counter", 2), range(99))) == list(range(4, 201, 2))
    assert client.increment("py/counter", -2 ** 63) == 200 - 2 ** 63
    with raises(ValueError, "py/counter"):
        client.increment("py/counter", -201)
    client.put("py/counter", "no number")
    with raises(ValueError, "py/counter"):
        client.increment("py/counter")
    assert [entry.text for entry in client.list("py/counter")] == ["no number"]

    class Old(Mock):
        def respond(self):
            self.wfile.write(b"HTTP/1.1 %s\r\nRaftd-Term: 1\r\nConnection: close\r\n\r\n%s" % response)
            self.close_connection = True

    for response in ((b"400 X", b'unknown parameter "increment": this request takes ttl'),
                     (b"409 X\r\nRaftd-Cause: old_format", b"")):
        with raises(raftd.Rejected, "upgrade all servers"):
            raftd.Client([serve(Old)]).increment("key")


def counter_ttl():
    assert client.increment("py/ttl-none") == 1
    assert client.increment("py/ttl-none", ttl=900) == 2
    assert expiry_of("py/ttl-none")["ttl"] is None
    assert client.increment("py/ttl", ttl=900) == 1
    assert expiry_of("py/ttl")["ttl"] == 900
    wait_until(lambda: expiry_of("py/ttl")["left_ms"] < 898900)
    for ttl in (None, 5000):
        client.increment("py/ttl", ttl=ttl)
        assert 500000 < expiry_of("py/ttl")["left_ms"] < 898900

    # A rate limit resets although its counter is busy.
    client.increment("py/ttl-busy", 1000, ttl=1)
    wait_until(lambda: client.increment("py/ttl-busy", ttl=1) == 1)


def types():
    sent = record("http.client.send")
    for call in (lambda: client.put("k", ["a", "b"]), lambda: client.put("k", 2), lambda: client.put("k", None),
                 lambda: client.put("k", "", etag=True), lambda: client.put("k", "", ttl=1.5),
                 lambda: client.get(1), lambda: client.delete("k", 1), lambda: client.delete("k", etag=[1]),
                 lambda: client.list(limit="all"), lambda: next(client.watch("k", "now")),
                 lambda: client.transaction([{"key": "k"}]), lambda: client.transaction([raftd.Step("k", delete="no")]),
                 lambda: client.increment("k", 0.5), lambda: client.increment("k", ttl=0),
                 lambda: client.increment("k", True), lambda: client.increment("k", None),
                 lambda: raftd.KeepAlive(client, "k", "", 1.5), lambda: raftd.KeepAlive(client, "k", "", 0),
                 lambda: client.request("PUT", "/db/k", body={"a": 1}),
                 lambda: client.request("PUT", "/db/k", body=io.BytesIO(b"used up by a redirect")),
                 lambda: client.get(b"k"), lambda: client.delete("k", etag="1"),
                 lambda: raftd.Client(MEMBERS, timeout="60"), lambda: raftd.Client(MEMBERS, timeout=float("nan")),
                 lambda: raftd.Lock(client, "k", fair=None), lambda: raftd.KeepAlive(client, "k", None),
                 lambda: raftd.Lock(client, "k", "30"), lambda: raftd.Lock(client, "k", timeout="soon"),
                 lambda: raftd.Client(MEMBERS[0]), lambda: raftd.Client(MEMBERS, 1),
                 lambda: raftd.Client(["http://localhost:port"]), lambda: raftd.Client(MEMBERS, key=CA)):
        with raises((TypeError, ValueError)):
            call()
    assert sent == []
    for body in ("é", "é".encode()):
        client.request("PUT", "/db/py/types", body=body)
        assert client.get("py/types").text == "é"
        assert client.delete("py/types")
    patient = raftd.Client(MEMBERS, TOKEN, CA, timeout=None)
    assert fence_of(raftd.Lock(patient, "py/types-lock", 900, timeout=None))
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


class Mock(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.respond()

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def send(self, status, body=b'{"revision":1}\n', etag=1):
        self.wfile.write(b'HTTP/1.1 %d X\r\nRaftd-Term: 1\r\nETag: "%d"\r\nContent-Length: %d\r\n\r\n%s'
                         % (status, etag, len(body), body))


def idle():
    """A connection fails unnoticed after its first response, or ends with its second."""
    module = sys.modules["raftd_client"]
    requests = []

    class Failing(Mock):
        is_used = False

        def respond(self):
            if not self.is_used and self.path == "/livez":
                return self.send(200)
            if not self.is_used or fault is None:
                requests.append(self.command)
                self.send(200)
            elif fault == "stopping":
                self.wfile.write(b"HTTP/1.1 503 X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            self.close_connection = self.is_used and fault in ("closed", "stopping")
            self.is_used = True

    url = serve(Failing)
    for fault in ("silent", "closed", "stopping"):
        requests.clear()
        with raftd.Client([url], timeout=0) as mocked:
            mocked.put("key", "1")
            time.sleep(2 * module.WRITE_IDLE_SECONDS)
            mocked.delete("key")
        assert requests == ["POST", "DELETE"], requests

    # The kernel of a member that hangs accepts connections. The write must go to the next member.
    hung = []

    class Hanging(Mock):
        def respond(self):
            hung.append(self.command)
            if len(hung) == 1:
                self.send(200)

    fault = None
    requests.clear()
    with raftd.Client([serve(Hanging), url], timeout=300) as mocked:
        mocked.put("key", "1")
        time.sleep(2 * module.WRITE_IDLE_SECONDS)
        mocked.delete("key")
    assert (set(hung[1:]), requests) == ({"GET"}, ["DELETE"]), (hung, requests)

    fault, module.CHECK_SECONDS = None, 60
    opened = record("http.client.connect")
    with raftd.Client([url]) as mocked:
        requests.clear()
        for module.WRITE_IDLE_SECONDS in (0, 0, 60, 60):
            mocked.put("key", "1")
    assert requests == ["POST", "GET", "POST", "POST", "POST"], requests
    assert len(opened) == 1

    module.WRITE_IDLE_SECONDS = 0
    for _ in range(3):
        assert client.delete("py/idle", etag=client.put("py/idle", "1"))


def own_directory(name):
    directory = pathlib.Path("py/" + name)
    directory.mkdir(parents=True)
    return directory


def credentials():
    certificates_are_reloaded()
    token_file_is_reloaded()
    errors_show_no_secret()


def certificates_are_reloaded():
    old_ca, new_ca, reader, writer = (pathlib.Path(os.environ[name]).read_bytes()
                                      for name in ("OTHER_CA", "CA", "READER_CERT", "CERT"))
    directory = own_directory("certificates")
    ca, cert = directory / "ca.pem", directory / "cert.pem"
    ca.write_bytes(old_ca)
    cert.write_bytes(reader)
    renewed = raftd.Client(MEMBERS, ca=str(ca), cert=str(cert), timeout=300)
    with raises(raftd.Untrusted):
        renewed.get("py/renewed")
    ca.write_bytes(new_ca)
    assert renewed.get("py/renewed") is None

    # The reader's connection is still open, and must not be used.
    cert.write_bytes(writer)
    assert renewed.put("py/renewed", "1")
    cert.write_bytes(reader)
    with raises(raftd.Rejected, "403"):
        renewed.put("py/renewed", "1")
    cert.write_bytes(writer)
    assert renewed.put("py/renewed", "1")

    for corrupt in (lambda: cert.write_bytes(writer[:-200]), lambda: cert.write_bytes(b""), cert.unlink,
                    lambda: (cert.write_bytes(reader), ca.write_bytes(new_ca[:200]))):
        corrupt()
        renewed.close()
        assert renewed.put("py/renewed", "1")
    ca.write_bytes(new_ca)
    with raises(raftd.Rejected, "403"):
        renewed.put("py/renewed", "1")


def token_file_is_reloaded():
    file, wrong = own_directory("tokens") / "token", "0" * 64

    def client_with_wrong_token(timeout=300):
        file.write_text(wrong)
        return raftd.Client(MEMBERS, ca=CA, timeout=timeout, token_file=str(file))

    with raises(raftd.Rejected, "401"):
        client_with_wrong_token().get("py/token")
    for number, encoding in enumerate(("utf-8", "utf-8-sig", "utf-16"), 1):
        rotated = client_with_wrong_token()
        file.write_text(f" {TOKEN}\r\na comment\n", encoding)
        assert rotated.increment("py/token") == number
    file.write_text(wrong)
    assert rotated.get("py/token")  # an accepted token stays in use

    rotated = client_with_wrong_token()
    file.write_text(TOKEN)
    with rotated.watch("py/token") as watch:
        assert next(watch).reset

    impatient, rotated = client_with_wrong_token(0), client_with_wrong_token()
    file.write_text(TOKEN[:30])
    with raises(raftd.Rejected, "401"):
        impatient.get("py/token")
    sys.modules["raftd_client"].TOKEN_FILE_SECONDS = 500
    opened = record("open")
    call = threads.submit(rotated.get, "py/token")
    wait_until(lambda: sum(str(path).endswith(str(file)) for path, *_ in opened) >= 2)
    file.write_text(TOKEN)
    assert call.result(120)


def errors_show_no_secret():
    file = own_directory("secrets") / "token"
    file.write_bytes(TOKEN.encode() + b"\xff")
    for options in ({"token": TOKEN + "\nsecond line"}, {"token": TOKEN + "€"}, {"token_file": TOKEN},
                    {"token_file": file}, {"token": TOKEN, "token_file": file}, {"timeout": TOKEN},
                    {"members": [f"https://:{TOKEN}@localhost:1"]}):
        error = threads.submit(lambda: raftd.Client(**{"members": MEMBERS, "ca": CA} | options).get("k")).exception()
        assert isinstance(error, (TypeError, ValueError)), error
        assert TOKEN not in repr(error) + "".join(traceback.format_exception(error))
    assert TOKEN not in repr(client) + repr(vars(getattr(client, "blocking", client)))


def intercepted(intercept):
    """Returns a client whose requests pass through intercept(method, send)."""
    by = raftd.Client(MEMBERS, TOKEN, CA, timeout=300)
    blocking = getattr(by, "blocking", by)
    request = blocking.request
    blocking.request = lambda method, *rest, **options: intercept(method, lambda: request(method, *rest, **options))
    return by


def stays_lost(key):
    """The response to a renewal arrives after held() has returned false."""
    has_lapsed = threading.Event()

    def delay(method, send):
        got = send()
        if method == "PATCH":
            has_lapsed.wait(120)
        return got

    def has_expired():
        assert not lock.held()
        return client.get(key) is None

    with raises(raftd.LockLost), raftd.Lock(intercepted(delay), key, 3) as lock:
        wait_until(lambda: not lock.held())
        has_lapsed.set()
        wait_until(has_expired)


def lock_lost():
    key = "py/lock-lost"
    for lose in (lambda: client.delete(key), lambda: client.put(key, "another holder")):
        # The release is the first request that can notice it.
        with raises(raftd.LockLost, key), raftd.Lock(client, key, 900):
            lose()
    assert client.get(key).text == "another holder"
    client.delete(key)

    with raises(KeyError), raftd.Lock(client, key, 900):
        client.delete(key)
        raise KeyError

    with raises(raftd.LockLost), raftd.Lock(client, key, 2) as lock:
        with raises(raftd.LockLost), lock:
            client.delete(key)
            wait_until(lambda: not lock.held())
    assert fence_of(lock)
    stays_lost(key)

    # A release whose response is lost must not take its own effect for a loss.
    mocked, script = scripted_client()
    script[:] = [[201, b"", 7], [504], [412]]
    assert fence_of(raftd.Lock(mocked, "key", 900)) == 7
    script[:] = [[201, b"", 7], [503], [412]]
    with raises(raftd.LockLost):
        fence_of(raftd.Lock(mocked, "key", 900))


def keep_alive():
    key = "py/service"
    sent = record("http.client.send")

    def await_renewals(count):
        sent.clear()
        wait_until(lambda: sum(data.startswith(b"PATCH ") for _, data in sent) >= count)

    client.put(key, "of an earlier instance")
    with raises(KeyError), raftd.KeepAlive(client, key, "alpha:80", 900) as service:
        assert service.held() and client.get(service.key).text == "alpha:80"
        assert expiry_of(key)["ttl"] == 900
        with raises(RuntimeError), service:
            pass
        raise KeyError
    assert not service.held() and client.get(key) is None

    with service:
        successor = client.put(key, "alpha:80")
    assert client.get(key).etag == successor

    with raftd.KeepAlive(client, key, "alpha:80", 6) as service:
        first = client.get(key)
        await_renewals(8)
        assert client.get(key) == first
        client.delete(key)
        wait_until(lambda: client.get(key))
        assert client.get(key).text == "alpha:80" and expiry_of(key)["ttl"] == 6

        successor = client.put(key, "alpha:80")
        await_renewals(3)
        assert not service.held() and client.get(key).etag == successor
        client.delete(key)
        wait_until(service.held)
    assert client.get(key) is None

    with raises(raftd.NotApplied), raftd.KeepAlive(raftd.Client([CLOSED], timeout=0), key, ""):
        pass
    keep_alive_through_outage(key)
    keep_alive_adopts_nothing(key, 1)
    keep_alive_adopts_nothing(key, math.inf)
    keep_alive_deletes_after_lapse(key)


def keep_alive_through_outage(key):
    """The key expires in an outage, and the response to its new creation is lost."""
    phase, lost_etags = "up", []

    def fail(_, send):
        if phase == "down":
            raise raftd.NotApplied("injected")
        got = send()
        if phase == "back" and got.status == 201 and not lost_etags:
            lost_etags.append(int(got.etag.strip('"')))
            raise raftd.UnknownOutcome("injected")
        return got

    with raftd.KeepAlive(intercepted(fail), key, "here", 3) as service:
        phase = "down"
        wait_until(lambda: client.get(key) is None)
        assert not service.held()
        phase = "back"
        wait_until(service.held)
        assert client.get(key).etag > lost_etags[0]
    assert client.get(key) is None


def keep_alive_adopts_nothing(key, losses):
    """Another instance puts the same value, and the responses to the next creations are lost."""
    refusals = []

    def lose(method, send):
        got = send()
        if method == "PUT" and got.status == 412:
            refusals.append(got)
            if len(refusals) <= losses:
                raise raftd.UnknownOutcome("injected")
        return got

    with raftd.KeepAlive(intercepted(lose), key, "same", 3) as service:
        successor = client.put(key, "same")
        wait_until(lambda: len(refusals) >= 3)
        assert not service.held()
    assert client.delete(key, etag=successor)


def keep_alive_deletes_after_lapse(key):
    """The renewals keep the key, but their responses are lost."""
    def lose(method, send):
        got = send()
        if method == "PATCH":
            raise raftd.UnknownOutcome("injected")
        return got

    with raftd.KeepAlive(intercepted(lose), key, "here", 3) as service:
        wait_until(lambda: not service.held())
    assert client.get(key) is None


def tls_survives():
    """A connection that fails must leave no error in OpenSSL's queue for the thread's next one."""
    module = sys.modules["raftd_client"]
    module.back_off = lambda error: retries.append(error)
    retries = []
    for _ in range(3):
        watch = client.watch("py/survives")
        assert next(watch).reset
        threading.Timer(0.1, watch.close).start()  # probably during the read
        assert list(watch) == []
        assert retries == []

    is_stalled = threading.Event()

    class Faulty(Mock):
        def respond(self):
            if self.path == "/db/stall":
                return is_stalled.set()
            if self.path == "/db/reset":
                self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                os.close(self.connection.detach())
                self.close_connection = True
                return
            time.sleep(0.05)  # only a read that has to wait looks at the queue
            self.send(200)

    async def fail_and_go_on():
        importlib.import_module("raftd_client_aio").MAX_CALLS = 1
        mocked = module.AsyncClient([url], ca=CA, timeout=0)
        call = asyncio.create_task(mocked.get("stall"))
        await asyncio.to_thread(is_stalled.wait)
        call.cancel()
        assert await mocked.get("key")
        with raises(raftd.NotApplied):
            await mocked.get("reset")
        assert await mocked.get("key")

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(os.environ["MEMBER_CERT"])
    url = serve(Faulty, context).replace("127.0.0.1", "localhost")
    asyncio.run(fail_and_go_on())


def cancel():
    # Only a cancellation can end a wait before the test's deadline.
    module = sys.modules["raftd_client"]
    module.POLL_SECONDS = module.SILENCE_SECONDS = module.CONNECT_SECONDS = 500
    module.Client.request.__defaults__ = (None, None, 500)
    sent = record("http.client.send")

    def polls():
        return sum(b"?wait=" in data for _, data in sent)

    def end_all(closed, is_waiting, *polled):
        key, shared = "py/cancel", raftd.Lock(closed, "py/cancel", 900)
        locks = [shared, shared, raftd.Lock(closed, key, 900), raftd.Lock(closed, key, 900, fair=True)]
        watches = [threads.submit(list, watch) for watch in (closed.watch(key), closed.watch_holder(key))]
        calls = [threads.submit(fence_of, lock) for lock in locks]
        calls += [threads.submit(closed.request, "GET", path, {"If-None-Match": '"0"'}, None, 500) for path in polled]
        wait_until(is_waiting)
        wait_until(lambda: all(len(lock._waits._references) == locks.count(lock) for lock in locks))
        closed.close(cancel=True)
        for watch in watches:
            watch.result(120)
        for call in calls:
            assert isinstance(call.exception(120), raftd.Cancelled), call.exception()

    with raftd.Lock(client, "py/cancel", 900) as held:
        end_all(client, lambda: polls() == 4, "/db/py/none?wait=500s")
        assert held.held()
        assert [entry.etag for entry in client.list("py/cancel")] == [held.fence]

        locks = [raftd.Lock(client, "py/cancel", 900, fair=True) for _ in range(2)]
        waiters = [threads.submit(fence_of, lock) for lock in locks]
        wait_until(lambda: len(client.list("py/cancel.waiting-")) == 2)
        locks[0].cancel()
        assert isinstance(waiters[0].exception(120), raftd.Cancelled)
        assert len(client.list("py/cancel.waiting-")) == 1
        assert not any(data.startswith(b"GET /db/py%2Fcancel.waiting-") and b"?" not in data.split()[1]
                       for _, data in sent), "a rate limit could reject the read of the ticket"
        held.cancel()
        assert fence_of(held) == held.fence
    assert waiters[1].result(120)
    with raises(raftd.Cancelled):
        fence_of(locks[0])
    assert client.list("py/cancel") == []

    watch, other = client.watch("py/cancel"), client.watch("py/cancel")
    assert next(watch).reset and next(other).reset
    rest = threads.submit(list, watch)
    time.sleep(0.05)
    watch.close()
    getattr(client, "blocking", client).close()  # by default, this does not end the other watch
    assert rest.result(120) == []
    assert client.put("py/cancel", "1") == next(other).revision

    # A handshake that never ends, and a cluster that is down.
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for url in (f"https://127.0.0.1:{silent.getsockname()[1]}", CLOSED):
            opened = record("http.client.connect")
            end_all(raftd.Client([url], ca=CA), lambda: len(opened) >= 4)

    cancel_during_write()


def cancel_during_write():
    """The response to the write that takes the lock or a ticket arrives after the cancellation."""
    def cancel_at_value(event, arguments):
        if event == "http.client.send" and b" HTTP/1.1" not in arguments[1]:
            lock.cancel()
    sys.addaudithook(cancel_at_value)
    for is_fair in (False, True):
        lock = raftd.Lock(client, "py/late", 900, fair=is_fair)
        with raises(raftd.Cancelled):
            fence_of(lock)
        assert client.list("py/late") == []


def election():
    key = "py/leader"
    sent = record("http.client.send")
    holders = raftd.Client(MEMBERS, ca=CA, cert=os.environ["READER_CERT"], timeout=300).watch_holder(key)
    assert client.holder(key) is None
    assert next(holders) is None
    assert all(data.startswith(b"GET /db/py%2Fleader") for _, data in sent)  # no prefix is read
    for value, expected in (("é\n", "é\n".encode()), (b"\xff", b"\xff"), ("", b""), (None, b"")):
        with raftd.Lock(client, key, 900, fair=True, value=value) as lock:
            assert next(holders) == client.holder(key) == (expected, lock.fence)
            assert len(client.get(key).value) == (36 if value is None else len(expected) + 37)
            change = threads.submit(next, holders)
            assert client.request("PATCH", "/db/" + key).status == 204
            with raises(raftd.LockTimeout):
                fence_of(raftd.Lock(client, key, 900, 0.05, fair=True))
        assert change.result(120) is None
    fence = client.put(key, "alpha, process 7, 00ff\n")
    assert next(holders) == client.holder(key) == (b"alpha, process 7, 00ff\n", fence)
    assert client.holder(key).text.startswith("alpha")
    with raises(TypeError):
        raftd.Lock(client, key, value=7)


def scripted_client():
    """Returns a client of a mock, and the list from which the mock takes its responses."""
    script = []

    class Scripted(Mock):
        def respond(self):
            self.send(*([200] if self.path == "/livez" else script.pop(0)))

    return raftd.Client([serve(Scripted)]), script


def overload():
    """A member that is short of connections ends waits with 503, and a full prefix has 507."""
    mocked, script = scripted_client()
    script[:] = [[412], [200, b"other"], [503], [201, b"", 7], [204, b""]]
    assert fence_of(raftd.Lock(mocked, "key", 900)) == 7
    script[:] = [[200, b"a", 1], [503], [200, b"b", 2]]
    assert list(itertools.islice(mocked.watch_holder("key"), 2)) == [(b"a", 1), (b"b", 2)]
    script[:] = [[200, b'{"revision":1}\n{"error":"busy"}\n'], [503],
                 [200, b'{"key":"a","value":""}\n{"revision":2}\n']]
    assert list(itertools.islice(mocked.watch(""), 2)) == [(1, True, {}), (2, False, {"a": b""})]
    for call in (lambda: mocked.put("key", "1"), lambda: fence_of(raftd.Lock(mocked, "key"))):
        script[:] = [[507]]
        refusal = threads.submit(call).exception()
        assert isinstance(refusal, raftd.Rejected) and refusal.status == 507, refusal


def lost_lock_is_acquired_again():
    lock = raftd.Lock(client, "py/lost-lock", 2)
    with raises(raftd.LockLost), lock:
        first = lock.fence
        other = client.put(lock.key, "another holder")
        wait_until(lambda: not lock.held())
        threading.Timer(0.1, client.delete, [lock.key]).start()
        with lock:
            assert lock.fence > other
        assert not lock.held() and lock.fence == first
        assert client.get(lock.key) is None


def daemon_keeps_its_files():
    client.get("py/daemon")
    child = os.fork()
    if child == 0:
        os.closerange(3, 100)
        files = [os.open(os.devnull, os.O_WRONLY) for _ in range(3, 100)]
        client.get("py/daemon")
        os._exit(not all(os.path.samestat(os.fstat(file), os.stat(os.devnull)) for file in files))
    assert os.waitpid(child, 0)[1] == 0


def signal_handler_closes_client():
    def stop(*_):
        client.close(cancel=True)
        client.put("py/signal-handled", "1")
    signal.signal(signal.SIGALRM, stop)
    for _ in client.watch("py/signal/"):
        signal.setitimer(signal.ITIMER_REAL, 0.05)
    assert client.get("py/signal-handled")


def signal_handler_interrupts_connect():
    """The handler's call must not consume the wake-up of the call that it interrupts."""
    is_handled = threading.Event()

    def interrupt(event, _):
        if event == "http.client.connect" and not is_handled.is_set():
            is_handled.set()
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR2)
    signal.signal(signal.SIGUSR2, lambda *_: raftd.Client(MEMBERS, TOKEN, CA).put("py/connecting", "1"))
    sys.addaudithook(interrupt)
    assert fence_of(raftd.Lock(raftd.Client(MEMBERS, TOKEN, CA), "py/connecting-lock", 900))
    assert client.get("py/connecting")


def programs_exit():
    """Each program ends while it uses the module, and must do so at once and without an error."""
    for program in (
        # "import *" keeps the program's own names.
        "socket = 1; from raftd_client import *; assert socket == 1 and Client and Lock",
        # The main thread ends before the connection is opened.
        "def work():\n threading.main_thread().join()\n with Lock(Client(*given), 'py/exit', 900): pass\n"
        "threading.Thread(target=work).start()",
        # A task still holds a lock, and is collected at the exit.
        "async def hold():\n async with AsyncLock(AsyncClient(*given), 'py/exit-held', 900):\n"
        "  loop.stop()\n  await asyncio.Future()\n"
        "loop = asyncio.new_event_loop()\nloop.set_exception_handler(lambda *_: None)\n"
        "task = loop.create_task(hold())\nloop.run_forever()",
    ):
        imports = "import asyncio, threading; from raftd_client import AsyncClient, AsyncLock, Client, Lock"
        ended = subprocess.run([sys.executable, "-c", f"{imports}; given = {MEMBERS, TOKEN, CA}\n{program}"],
                               timeout=120, capture_output=True, text=True)
        assert (ended.returncode, ended.stderr) == (0, ""), ended


def child_shares_nothing():
    opened = record("http.client.connect")
    with raftd.Lock(client, "py/fork", 900) as lock, raftd.KeepAlive(client, "py/fork-service", "", 900):
        opened.clear()
        child = os.fork()
        if child == 0:
            client.get(lock.key)
            sys.exit(0 if opened else "the child uses its parent's connection")
        assert os.waitpid(child, 0)[1] == 0
        assert client.get(lock.key).etag == lock.fence
        assert client.get("py/fork-service")


def clients_are_pickled():
    certified = raftd.Client(MEMBERS, ca=CA, cert=os.environ["CERT"], timeout=300)
    for method, sent in itertools.product(("spawn", "forkserver"), (client, certified)):
        with raftd.Lock(sent, "py/pickled-lock", 900), sent.watch("py/pickled") as watch:
            next(watch)
            with multiprocessing.get_context(method).Pool(1) as pool:
                assert pool.apply(sent.put, ["py/pickled", method]) == next(watch).revision
    copy = pickle.loads(pickle.dumps(raftd.AsyncClient(MEMBERS, TOKEN, CA)))
    assert asyncio.run(copy.get("py/pickled")).text == "forkserver"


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
    in_executor = asyncio.get_running_loop().run_in_executor
    await in_executor(None, lock.__enter__)
    with raises(RuntimeError):
        await in_executor(None, lock.__enter__)
    await in_executor(None, lock.__exit__)
    assert await in_executor(None, lambda: lock.__enter__() and fence_of(lock))
    await in_executor(None, lock.__exit__)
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
    if IS_ASYNC:
        asyncio.run(importlib.import_module("clients_tasks").main(MEMBERS, TOKEN, CA))
    else:
        threads_and_processes()
    lost_lock_is_acquired_again()
    overload()


def threads_and_processes():
    daemon_keeps_its_files()
    child_shares_nothing()
    clients_are_pickled()
    signal_handler_closes_client()
    signal_handler_interrupts_connect()
    programs_exit()
    asyncio.run(tasks_exclude_each_other())
    interruption_leaves_no_ticket()


if __name__ == "__main__":
    globals()[sys.argv[1]]()
