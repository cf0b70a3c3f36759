"""A client for raftd, for Python 3.10 or later. See raftd-recipes(7)."""
import base64
import builtins
import contextlib
import http.client
import json
import logging
import math
import random
import ssl
import threading
import time
import uuid
from collections.abc import Iterable, Iterator
from typing import NamedTuple
from urllib.parse import SplitResult, quote, unquote, urlsplit

CONNECT_SECONDS = 3
REQUEST_SECONDS = 9  # a member responds within 5 seconds, or 7 if it forwards the request
MARKER_SECONDS = 600  # how long the marker of an interrupted increment remains
SILENCE_SECONDS = 15  # an idle watch receives a line every 10 seconds
log = logging.getLogger("raftd")


class Unavailable(Exception):
    """A temporary failure: one of the next two."""


class NotApplied(Unavailable):
    """The request has changed nothing, and can be retried."""


class UnknownOutcome(Unavailable):
    """The write may have been applied, or may be applied later."""


class Rejected(Exception):
    """Retrying will not help, for example because the token is invalid."""


class Conflict(Exception):
    """A key does not have the expected ETag. Nothing was changed."""


class LockTimeout(TimeoutError):
    """The lock was not acquired in time."""


class Entry(NamedTuple):
    key: str
    value: bytes
    etag: int  # the revision of the key's last change

    @property
    def text(self) -> str:
        return self.value.decode()


class Step(NamedTuple):
    """One key in a transaction. With neither `value` nor `delete`, it is only a condition."""
    key: str
    value: str | bytes | None = None
    etag: int | None = None  # the key must have this ETag; 0: it must not exist
    ttl: int | None = None  # in seconds
    delete: bool = False


class Response(NamedTuple):
    status: int
    etag: str  # with its quotes
    body: bytes


class Update(NamedTuple):
    revision: int
    reset: bool  # `changes` contains all keys: discard any others
    changes: dict[str, bytes | None]  # None: deleted


def back_off(error: Exception) -> None:
    log.warning("raftd: %s; retrying", error)
    time.sleep(random.uniform(0.1, 0.5))


class Client:
    """Threads may share a client. A call retries for `timeout` seconds, but only if that is safe."""

    def __init__(self, members: builtins.list[str], token: str | None = None, ca: str | None = None,
                 timeout: float = 30) -> None:
        self.members = [urlsplit(member) for member in members]
        if not members or any(url.scheme not in ("http", "https") for url in self.members):
            raise ValueError("members must be URLs such as https://alpha:4001")
        self.headers = {"Authorization": "Bearer " + token.strip()} if token else {}
        self.tls = ssl.create_default_context(cafile=ca)
        self.timeout = timeout
        self._leader: SplitResult | None = None  # where the last redirect has led
        self._unreachable = ""  # a leader for which the followers must forward

    # ---- keys ----

    def get(self, key: str) -> Entry | None:
        got = self._retry("GET", _path_of(key))
        return None if got.status == 404 else Entry(key, got.body, _revision_of(got))

    def list(self, prefix: str = "", *, after: str = "", limit: int | None = None) -> builtins.list[Entry]:
        """Returns a consistent snapshot, sorted by key."""
        query = f"prefix={quote(prefix)}&after={quote(after)}" + ("" if limit is None else f"&limit={limit}")
        got = self._retry("GET", "/db/?" + query, {"Accept": "application/x-ndjson"})
        lines = map(json.loads, _body_of(got).splitlines())
        return [Entry(unquote(line["key"]), value_of(line) or b"", line["etag"]) for line in lines]

    def put(self, key: str, value: str | bytes, *, etag: int | None = None, ttl: int | None = None) -> int:
        """Returns the new ETag. See Step for the options."""
        return self.transaction([Step(key, _bytes_of(value), etag, ttl)])

    def delete(self, key: str, *, etag: int | None = None) -> bool:
        """Returns whether the key existed."""
        headers = {} if etag is None else {"If-Match": f'"{etag}"'}
        return self._retry("DELETE", _path_of(key), headers).status == 204

    def transaction(self, steps: Iterable[Step]) -> int:
        """Applies all steps and returns the revision, or raises Conflict."""
        got = self._retry("POST", "/txn", body="\n".join(map(_line_of, steps)).encode())
        return int(json.loads(_body_of(got))["revision"])

    def increment(self, key: str, by: int = 1) -> int:
        """Adds to a decimal counter exactly once, and returns its new value. A missing key is 0."""
        deadline = time.monotonic() + self.timeout
        marker = f"{key}.pending-{uuid.uuid4()}"
        while True:
            old = self.get(key) or Entry(key, b"0", 0)
            new = int(old.value) + by
            if self._swap(Step(key, f"{new:d}", old.etag), marker):
                with contextlib.suppress(Unavailable, Rejected):  # the marker also expires
                    self._retry("DELETE", _path_of(marker), retried=Unavailable)
                return new
            if time.monotonic() >= deadline:
                raise NotApplied(f"other clients keep changing {key}")
            time.sleep(random.uniform(0, 0.05))

    def _swap(self, step: Step, marker: str) -> bool:
        """Returns whether the conditional step was applied. The marker tells if a response is lost."""
        steps = [step, Step(marker, b"", 0, MARKER_SECONDS)]
        expiry = time.monotonic() + MARKER_SECONDS
        try:
            self.transaction(steps)
            return True
        except Conflict:
            return False
        except UnknownOutcome as error:
            back_off(error)
        try:
            # Once a repetition has a response, the first attempt can no longer be applied.
            with contextlib.suppress(Conflict):
                self._retry("POST", "/txn", body="\n".join(map(_line_of, steps)).encode(), retried=Unavailable)
            is_applied = self.get(marker) is not None
        except (Unavailable, Rejected) as error:
            raise UnknownOutcome(str(error)) from error
        if time.monotonic() >= expiry:
            raise UnknownOutcome(f"{marker} may have expired")
        return is_applied

    # ---- requests ----

    def _retry(self, method: str, path: str, headers: dict[str, str] | None = None, body: bytes | None = None,
               retried: type[Unavailable] = NotApplied) -> Response:
        deadline = time.monotonic() + self.timeout
        while True:
            try:
                got = self.request(method, path, headers, body)
            except retried as error:
                if time.monotonic() >= deadline:
                    raise
                back_off(error)
                continue
            if got.status == 412:
                raise Conflict("a key does not have the expected ETag")
            return got

    def _connect(self, url: SplitResult, timeout: float) -> http.client.HTTPConnection:
        seconds = min(timeout, CONNECT_SECONDS)
        link = (http.client.HTTPSConnection(url.netloc, timeout=seconds, context=self.tls)
                if url.scheme == "https" else http.client.HTTPConnection(url.netloc, timeout=seconds))
        try:
            link.connect()
        except OSError as error:
            raise NotApplied(str(error)) from error
        link.sock.settimeout(timeout)
        return link

    def _connect_to_leader(self, url: SplitResult, timeout: float) -> http.client.HTTPConnection | None:
        """Returns None if only the members reach a leader."""
        try:
            return self._connect(url, timeout)
        except NotApplied:
            # A write that is forwarded to a dead leader would have an unknown outcome.
            if self.request("GET", "/readyz/linearizable_read", timeout=timeout).status != 200:
                raise
            self._leader, self._unreachable = None, url.netloc
            return None

    @contextlib.contextmanager
    def _open(self, method: str, path: str, headers: dict[str, str], body: bytes | None,
              timeout: float) -> Iterator[http.client.HTTPResponse]:
        first = self.members[0]
        url = first if method == "GET" else self._leader or first
        try:
            for _ in range(5):
                link = self._connect(url, timeout) if url == first else self._connect_to_leader(url, timeout)
                if link is None:
                    url = first
                    continue
                with contextlib.closing(link):
                    link.request(method, path, body, self.headers | headers)
                    got = link.getresponse()
                    if got.status != 307 and got.getheader("Raftd-Cause") != "loopback_leader":
                        _check_status(got)
                        yield got
                        return
                leader = urlsplit(got.getheader("Location", ""))
                if leader.netloc in ("", url.netloc, self._unreachable):
                    headers = headers | {"Raftd-Forward": "1"}
                elif url.scheme == "https" and leader.scheme != "https":
                    raise NotApplied("the leader does not use TLS")
                else:
                    self._leader = url = leader
            raise NotApplied("too many redirects")
        except (OSError, http.client.HTTPException, Unavailable) as error:
            self.members = [member for member in self.members if member != first] + [first]
            self._leader = None
            kind = NotApplied if method == "GET" or isinstance(error, NotApplied) else UnknownOutcome
            raise kind(f"{url.netloc}: {error}") from error

    def request(self, method: str, path: str, headers: dict[str, str] | None = None, body: bytes | None = None,
                timeout: float = REQUEST_SECONDS) -> Response:
        """Makes one attempt. After Unavailable, the next request goes to another member."""
        with self._open(method, path, headers or {}, body, timeout) as got:
            return Response(got.status, got.getheader("ETag", '"0"'), got.read())

    def watch(self, prefix: str, since: int | None = None) -> Iterator[Update]:
        """Yields all keys, unless `since` is given, and then each revision exactly once."""
        while True:
            path = f"/db/?watch&prefix={quote(prefix)}" + ("" if since is None else f"&since={since}")
            changes: dict[str, bytes | None] = {}  # an incomplete revision is sent again
            try:
                with self._open("GET", path, {}, None, SILENCE_SECONDS) as got:
                    if got.status == 410:
                        since = None
                    while got.status == 200 and (text := got.readline()).endswith(b"\n"):
                        line = json.loads(text)
                        if "key" in line:
                            changes[unquote(line["key"])] = value_of(line)
                        elif "gone" in line:
                            since = None
                        elif "revision" in line:
                            if changes or since is None:
                                yield Update(line["revision"], since is None, changes)
                            since, changes = line["revision"], {}
                    raise Unavailable(f"the watch ended (status {got.status})")
            except Unavailable as error:
                back_off(error)


def _check_status(got: http.client.HTTPResponse) -> None:
    if got.status < 300 or got.status in (304, 404, 410, 412):
        return
    message = f"{got.status} {got.read().decode(errors='replace').strip()}"
    if got.status in (408, 429, 503):
        raise NotApplied(message)
    raise UnknownOutcome(message) if got.status in (500, 502, 504) else Rejected(message)


def _body_of(got: Response) -> bytes:
    if got.status != 200:
        raise Rejected(f"{got.status}: this is not the client port of raftd")
    return got.body


def _revision_of(got: Response) -> int:
    return int(got.etag.strip('W/"'))


def _path_of(key: str) -> str:
    if not key:
        raise ValueError("the key is empty")
    return "/db/" + quote(key, safe="")


def _bytes_of(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else bytes(memoryview(value))


def _line_of(step: Step) -> str:
    value = None if step.value is None else base64.b64encode(_bytes_of(step.value)).decode()
    line = {"key": quote(step.key), "value_base64": value, "etag": step.etag, "ttl": step.ttl,
            "delete": step.delete or None}
    return json.dumps({name: field for name, field in line.items() if field is not None})


def value_of(line: dict[str, str]) -> bytes | None:
    if "deleted" in line:
        return None
    return line["value"].encode() if "value" in line else base64.b64decode(line["value_base64"])


class Lock:
    """Held for the duration of one `with` statement. The TTL and the timeout are in seconds."""

    def __init__(self, client: Client, key: str, ttl: int = 30, timeout: float = math.inf) -> None:
        self.key = key
        self.fence = 0  # the fencing token, which increases with each holder
        self._client, self._path, self._ttl, self._timeout = client, _path_of(key), ttl, timeout
        self._deadline = 0.0
        self._done = threading.Event()

    def held(self) -> bool:
        """Check this before each step of the work. It does not block."""
        return time.monotonic() < self._deadline

    def __enter__(self) -> "Lock":
        me = str(uuid.uuid4()).encode()
        until = time.monotonic() + self._timeout
        while not self.held():
            try:
                self._try_acquire(me, until)
            except Unavailable as error:
                back_off(error)
            if not self.held() and time.monotonic() >= until:
                raise LockTimeout(f"timed out waiting for {self.key}")
        self._done.clear()
        self._renewer = threading.Thread(target=self._keep_alive, daemon=True)
        self._renewer.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._done.set()
        self._renewer.join()

    def _try_acquire(self, me: bytes, until: float) -> None:
        # Only the value identifies the holder: after a 504, a 412 may be due to our own write.
        self._client.request("PUT", f"{self._path}?ttl={self._ttl}", {"If-None-Match": "*"}, me)
        got = self._client.request("GET", self._path)
        while got.status != 404 and got.body != me:
            wait_ms = math.ceil(1000 * min(5, until - time.monotonic()))
            if wait_ms <= 0:
                return
            got = self._client.request("GET", f"{self._path}?wait={wait_ms}ms", {"If-None-Match": got.etag})
        if got.status == 200:
            self.fence = _revision_of(got)
            self._renew()

    def _if_mine(self, method: str) -> bool:
        headers = {"If-Match": f'"{self.fence}"'}
        return self._client.request(method, self._path, headers, timeout=self._ttl / 6).status == 204

    def _renew(self) -> None:
        # The TTL counts from before the request. A tenth of it is left for the work to stop.
        deadline = time.monotonic() + 0.9 * self._ttl
        self._deadline = deadline if self._if_mine("PATCH") else 0

    def _keep_alive(self) -> None:
        try:
            while self.held():
                try:
                    if self._done.is_set():
                        self._if_mine("DELETE")
                        return
                    self._renew()
                    self._done.wait(self._ttl / 6)
                except Unavailable as error:
                    back_off(error)
        except Rejected as error:
            log.error("raftd: %s", error)
        finally:
            self._deadline = 0
