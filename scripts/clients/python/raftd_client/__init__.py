"""A client for raftd, for Python 3.10 or later. See raftd-recipes(7)."""
# mypy: no-warn-unused-ignores
import base64
import builtins
import codecs
import concurrent.futures
import contextlib
import contextvars
import http.client
import importlib
import inspect
import json
import logging
import math
import numbers
import operator
import os
import random
import re
import select
import socket
import ssl
import stat
import threading
import time
import uuid
import weakref
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from queue import Empty, SimpleQueue
from types import FrameType
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar
from urllib.parse import SplitResult, quote, unquote, urlsplit

CONNECT_SECONDS = 3
REQUEST_SECONDS = 9  # a member responds within 5 seconds, or 7 if it forwards the request
SILENCE_SECONDS = 15  # an idle watch receives a line every 10 seconds
POLL_SECONDS = 5  # the duration of one long poll; less than REQUEST_SECONDS
CLEAN_UP_SECONDS = 2  # for each request of a waiter that removes its keys; they also expire
WRITE_IDLE_SECONDS = 0.05  # then a write checks the connection; a stopping member allows 0.1
CHECK_SECONDS = 1  # for that check, after which a new connection is the better choice
READ_IDLE_SECONDS = 60  # then the connection is dropped; raftd closes it after 75 seconds
MAX_IDLE_CONNECTIONS = 16  # for each address; further ones are closed after use
TOKEN_FILE_SECONDS = 10  # how long a rejected request waits for a token file that is being replaced
TOKEN_FILE_BYTES = 1 << 20  # the rest of the file is ignored
RELOAD_SECONDS = 10  # then TLS files that were unusable are tried again, even if they are unchanged
MAX_TTL_SECONDS = 9_000_000_000  # raftd's limit
log = logging.getLogger("raftd")

_JSON_LINES = {"Accept": "application/x-ndjson"}
_CLAIM_VALUE = re.compile(rb"(?:(.*)\n)?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.DOTALL)
_TOKEN = re.compile(r"\s*([0-9a-fA-F]{64})(?!\S)")
_WAITING_QUERY = re.compile(r"[?&](wait=|watch\b)")
_T = TypeVar("_T")
_Path = str | os.PathLike[str]


class Unavailable(Exception):
    """A temporary failure: NotApplied, UnknownOutcome or LockUnavailable."""


class NotApplied(Unavailable):
    """The request has changed nothing, and can be retried."""
    _unusable: SplitResult | None = None  # the server, if no connection could be established


class Untrusted(NotApplied):
    """The TLS handshake failed because of the server's or the client's certificate."""


class UnknownOutcome(Unavailable):
    """The write may have been applied, or may be applied later."""
    _is_proxy_refusal = False  # a 408, 429 or 503 that does not come from raftd


class Rejected(Exception):
    """Retrying will not help, for example because the token is invalid."""
    status = 0  # the HTTP status of the refusal, if there was one
    _cause = ""  # its header Raftd-Cause


class Conflict(Exception):
    """A key does not have the expected ETag. Nothing was changed."""


class LockTimeout(TimeoutError):
    """The lock was not acquired in time."""


class LockUnavailable(LockTimeout, Unavailable):
    """The lock may be free, but the cluster did not respond in time."""


class LockLost(Exception):
    """The lock was lost during the work, so another holder may have worked at the same time."""


class Cancelled(Exception):
    """Client.close or Lock.cancel has ended a long poll or the wait for a lock."""


class Entry(NamedTuple):
    key: str
    value: bytes
    etag: int  # the revision of the key's last change

    @property
    def text(self) -> str:
        return self.value.decode()


class Holder(NamedTuple):
    value: bytes  # the `value` of the holder's lock
    fence: int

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
    _sleep(random.uniform(0.1, 0.5))


class _PerProcess(Generic[_T]):
    """State that a fork or a pickle must not pass on, such as connections and queues of threads."""

    def __init__(self, create: Callable[[], _T]) -> None:
        self._create = create
        self._by_pid: dict[int, _T] = {}

    def get(self) -> _T:
        pid = os.getpid()
        if pid not in self._by_pid:
            state = self._by_pid.setdefault(pid, self._create())  # racing threads get the same one
            self._by_pid = {pid: state}
        return self._by_pid[pid]

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self._create,)


# ---- cancellation ----

class _Wait:
    """Lets another thread or a signal handler end a call that blocks.

    It interrupts pauses, connecting and reads, but never a write that has been sent: only the
    response tells whether there is something to undo.
    """

    def __init__(self) -> None:
        self.is_cancelled = False
        self._wakeups: SimpleQueue[None] = SimpleQueue()  # unlike an Event, safe in a signal handler
        self._sockets: list[tuple[int, socket.socket]] = []  # each with the process that reads it
        self._mutex = threading.RLock()  # a socket must not be shut down once it is back in its pool

    def cancel(self) -> None:
        self.is_cancelled = True
        self.wake()
        if _this_thread.wait is self:  # the further calls of a signal handler must work
            _this_thread.wait = None
        for entry in self._sockets.copy():
            if entry[0] == os.getpid():
                self._shut_down(entry)

    def wake(self) -> None:
        self._wakeups.put(None)

    def check(self) -> None:
        if self.is_cancelled:
            raise Cancelled("the wait was cancelled")

    def until(self, condition: Callable[[], bool], deadline: float) -> bool:
        """Returns False at the deadline. Whoever fulfils the condition must call wake()."""
        was_woken = False
        try:
            while True:
                self.check()
                if condition():
                    return True
                seconds = deadline - time.monotonic()
                if seconds <= 0:
                    return False
                with contextlib.suppress(Empty):
                    self._wakeups.get(timeout=min(seconds, threading.TIMEOUT_MAX / 2))
                    was_woken = True
        finally:
            if was_woken:
                self.wake()  # in a signal handler, it may have been meant for the interrupted call

    def connect(self, link: http.client.HTTPConnection) -> None:
        """Name resolution cannot be interrupted, so it runs in a thread that can be left behind."""
        try:
            job = _in_thread(link.connect, daemon=True)
        except RuntimeError:  # Python 3.12 starts no thread once the main thread has ended
            link.connect()
            return
        job.add_done_callback(lambda _: self.wake())
        try:
            self.until(job.done, math.inf)
        except BaseException:
            job.add_done_callback(lambda _: link.close())
            raise
        job.result()

    @contextlib.contextmanager
    def reading(self, sock: socket.socket) -> Iterator[None]:
        entry = os.getpid(), sock
        with sock.makefile("rb", buffering=0):  # keeps the descriptor's number from being reused
            self._sockets.append(entry)
            try:
                self.check()
                yield
            finally:
                with self._mutex:
                    self._sockets.remove(entry)
        self.check()  # the response may be truncated

    def _shut_down(self, entry: tuple[int, socket.socket]) -> None:
        with self._mutex, contextlib.suppress(OSError):
            if entry in self._sockets:
                socket.socket.shutdown(entry[1], socket.SHUT_RDWR)  # that of SSLSocket turns TLS off


class _Waits:
    """The waits that one handle can cancel. A wait leaves the set when its call drops it."""

    def __init__(self) -> None:
        self._references: set[weakref.ref[_Wait]] = set()  # a WeakSet has no atomic copy

    def add(self, wait: _Wait) -> _Wait:
        self._references.add(weakref.ref(wait, self._references.discard))
        return wait

    def cancel(self) -> None:
        waits = [wait for reference in self._references.copy() if (wait := reference())]
        for wait in waits:
            wait.is_cancelled = True  # first all of them, or a waiter could succeed one that leaves
        for wait in waits:
            wait.cancel()

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), ()


class _ThreadState(threading.local):
    """Context that must pass through the methods of a subclass, whose signatures are fixed."""
    wait: _Wait | None = None


_this_thread = _ThreadState()


@contextlib.contextmanager
def _cancellable_by(wait: _Wait | None) -> Iterator[None]:
    """Applies to this thread's requests and pauses. None protects a clean-up."""
    outer, _this_thread.wait = _this_thread.wait, wait
    try:
        yield
    finally:
        _this_thread.wait = outer


def _sleep(seconds: float) -> None:
    if wait := _this_thread.wait:
        wait.until(lambda: False, time.monotonic() + seconds)
    else:
        time.sleep(seconds)


def _in_thread(action: Callable[[], _T], *, daemon: bool) -> concurrent.futures.Future[_T]:
    job: concurrent.futures.Future[_T] = concurrent.futures.Future()

    def run() -> None:
        try:
            job.set_result(action())
        except BaseException as error:
            job.set_exception(error)
    threading.Thread(target=contextvars.copy_context().run, args=[run], name="raftd", daemon=daemon).start()
    return job


class Watch(Generator[_T, None, None]):
    """An iterator that ends at close(), which any thread or a signal handler may call."""

    def __init__(self, items: Generator[_T, None, None], wait: _Wait) -> None:
        self._items, self._wait = items, wait
        self._running = threading.RLock()

    def send(self, value: None) -> _T:
        with self._running, _cancellable_by(self._wait):
            try:
                self._wait.check()
                return self._items.send(value)
            except Cancelled:
                self._items.close()
        raise StopIteration

    def throw(self, *error: Any) -> _T:  # type: ignore[override]
        return self._items.throw(*error)

    def close(self) -> None:
        self._wait.cancel()
        if not self._running.acquire(blocking=False):
            return  # the iterating thread cleans up
        try:
            if inspect.getgeneratorstate(self._items) != inspect.GEN_RUNNING:  # as under a signal handler
                self._items.close()
        finally:
            self._running.release()

    def __enter__(self) -> "Watch[_T]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


# ---- credentials ----

class _Token:
    """The bearer token, which is either given or read from a file."""

    def __init__(self, token: str | None, path: _Path | None) -> None:
        if token and path:
            raise ValueError("token and token_file cannot be combined")
        if path and _TOKEN.match(os.fspath(path)) and not os.path.exists(path):
            raise ValueError("token_file takes a path, not the token")
        if not isinstance(token, str | None):
            raise TypeError("token must be a string")
        self._path = os.path.abspath(path) if path else None
        self.value = _read_token(self._path) if self._path else (token or "").strip()
        if not re.fullmatch("[ -~]*", self.value):  # the error of http.client would quote it
            raise ValueError("token must be one line of ASCII characters")

    def replace(self, rejected: str, seconds: float) -> bool:
        """Returns whether the file has another token. Waits while it has none, as raftctl does."""
        if self._path is None:
            return False
        deadline = time.monotonic() + seconds
        while True:
            try:
                if not stat.S_ISREG(os.stat(self._path).st_mode):  # reading a pipe again could block
                    return False
                self.value = _read_token(self._path)
                return self.value != rejected
            except (OSError, ValueError) as error:
                if time.monotonic() >= deadline:
                    log.error("raftd: the token was rejected, and cannot be reloaded: %s", error)
                    return False
            _sleep(0.1)


def _read_token(path: str) -> str:
    with open(path, "rb") as file:
        content = file.read(TOKEN_FILE_BYTES)
    encoding = "utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig"
    token = _TOKEN.match(content.decode(encoding, errors="replace"))
    if token is None:
        raise ValueError(f"token_file {path} does not begin with a token of 64 hexadecimal digits")
    return token[1]


class _TlsState(NamedTuple):
    context: ssl.SSLContext
    versions: list[object]  # of the files, before the last attempt to load them
    retry_time: float = math.inf  # finite if that attempt has failed


class _TlsFiles:
    """The TLS context of the files ca, cert and key, as they last were when they could be loaded."""

    def __init__(self, ca: _Path | None, cert: _Path | None, key: _Path | None) -> None:
        if key and not cert:
            raise ValueError("key needs cert")
        self._paths = [os.path.abspath(path) if path else None for path in (ca, cert, key)]
        versions = self._versions()
        self._state = _TlsState(self._load(), versions)  # one attribute, so threads need no mutex

    def context(self) -> ssl.SSLContext:
        state, versions = self._state, self._versions()
        if versions == state.versions and time.monotonic() < state.retry_time:
            return state.context
        try:
            state = _TlsState(self._load(), versions)
        except OSError as error:  # a renewal may be half written
            log.warning("raftd: %s; keeping the previous certificates", error)
            state = _TlsState(state.context, versions, time.monotonic() + RELOAD_SECONDS)
        self._state = state
        return state.context

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), tuple(self._paths)

    def _versions(self) -> list[object]:
        return [_version_of(path) for path in self._paths if path]

    def _load(self) -> ssl.SSLContext:
        ca, cert, key = self._paths
        with _explaining("ca must be the path of a PEM file, such as the cluster's ca.pem"):
            context = ssl.create_default_context(cafile=ca)
        if cert:
            with _explaining("cert must be the path of a PEM file, with its private key there or in the file key"):
                context.load_cert_chain(cert, key)
        return context


def _version_of(path: str) -> object:
    """Differs after the file has changed. A pipe, which can be read only once, never changes."""
    try:
        file = os.stat(path)
    except OSError:
        return None
    return (file.st_ino, file.st_size, file.st_ctime_ns, file.st_mtime_ns) if stat.S_ISREG(file.st_mode) else None


@contextlib.contextmanager
def _explaining(advice: str) -> Iterator[None]:
    """The errors of the ssl module do not say which file is at fault."""
    try:
        yield
    except OSError as error:
        error.strerror = f"{error.strerror}: {advice}"
        raise


# ---- connections ----

class _Request(NamedTuple):
    method: str
    path: str
    headers: dict[str, str]
    body: bytes | None
    timeout: float
    wait: _Wait | None
    tls: ssl.SSLContext

    def __repr__(self) -> str:
        return f"<{self.method} {self.path}>"  # a crash report must not show the token

    @property
    def is_read(self) -> bool:
        return self.method == "GET"

    def authorized_by(self, token: str) -> "_Request":
        return self._replace(headers={"Authorization": "Bearer " + token} | self.headers) if token else self

    def check_cancelled(self) -> None:
        if self.wait:
            self.wait.check()

    def interruptible(self, sock: socket.socket) -> contextlib.AbstractContextManager[None]:
        return self.wait.reading(sock) if self.wait and self.is_read else contextlib.nullcontext()


class _Exchange(NamedTuple):
    """A connection, and a response on it whose body has not been read."""
    link: http.client.HTTPConnection
    response: http.client.HTTPResponse
    sock: socket.socket  # the link forgets it if the response is the connection's last

    def close(self) -> None:
        self.response.close()
        _discard(self.link)


def _discard(link: http.client.HTTPConnection) -> None:
    """Closes a connection that may have failed in this thread.

    Python 3.13 to 3.15 can leave the failure in OpenSSL's error queue, where it breaks the thread's
    other connections (CPython issue 148594). The start of a handshake clears that queue.
    """
    link.close()
    if isinstance(link, http.client.HTTPSConnection):
        with contextlib.suppress(ssl.SSLError):
            ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO(), True).do_handshake()


class _Pool:
    """The idle connections to one address. It needs no mutex, because a deque is thread-safe."""

    def __init__(self) -> None:
        self._idle: deque[tuple[http.client.HTTPConnection, float]] = deque()
        self._pid = os.getpid()

    def take(self, tls: ssl.SSLContext) -> tuple[http.client.HTTPConnection | None, float]:
        """Returns the connection that was used last, and for how many seconds it has been idle."""
        for link, since in self._drain():
            idle_seconds = time.monotonic() - since
            has_old_certificates = isinstance(link.sock, ssl.SSLSocket) and link.sock.context is not tls
            if idle_seconds < READ_IDLE_SECONDS and not has_old_certificates and _is_quiet(link):
                return link, idle_seconds
            link.close()
        return None, 0

    @contextlib.contextmanager
    def recycling(self, exchange: _Exchange) -> Iterator[http.client.HTTPResponse]:
        """Keeps the connection if the block ends normally, having read the whole response."""
        try:
            yield exchange.response
        except BaseException:
            exchange.close()
            raise
        is_reusable = exchange.response.isclosed() and exchange.link.sock is not None
        if is_reusable and len(self._idle) < MAX_IDLE_CONNECTIONS:
            self._idle.append((exchange.link, time.monotonic()))
        else:
            exchange.close()

    def close(self) -> None:
        for link, _ in self._drain():
            if os.getpid() != self._pid:
                link.sock.detach()  # a daemon may have closed the descriptor, and reused its number
            link.close()

    __del__ = close

    def _drain(self) -> Iterator[tuple[http.client.HTTPConnection, float]]:
        while True:
            try:
                yield self._idle.pop()
            except IndexError:
                return


def _is_quiet(link: http.client.HTTPConnection) -> bool:
    """An idle connection becomes readable only when the server ends it."""
    if not hasattr(select, "poll"):  # Windows; elsewhere, select() fails for high descriptors
        return not select.select([link.sock], [], [], 0)[0]
    poll = select.poll()
    poll.register(link.sock, select.POLLIN)
    return not poll.poll(0)


def _send(link: http.client.HTTPConnection, request: _Request) -> _Exchange:
    sock = link.sock
    try:
        request.check_cancelled()
        if sock.gettimeout() != request.timeout:
            sock.settimeout(request.timeout)
        with request.interruptible(sock):
            link.request(request.method, request.path, request.body, request.headers)
            return _Exchange(link, link.getresponse(), sock)
    except BaseException:
        _discard(link)
        raise


def _survives_check(link: http.client.HTTPConnection, request: _Request, seconds: float) -> bool:
    """Returns whether the connection is still open after a response, which may have any status.

    "Expect: 100-continue" would cost the same round trip, but cannot hold back a DELETE.
    """
    timeout = min(request.timeout, seconds)
    check = request._replace(method="GET", path="/livez", headers={}, body=None, timeout=timeout)
    exchange = _send(link, check)
    try:
        with check.interruptible(exchange.sock):
            exchange.response.read()
    except BaseException:
        exchange.close()
        raise
    return link.sock is not None


class _ConnectError(NotApplied):
    """No connection was established. Its cause tells why."""


def _advice_for(error: BaseException | None) -> str | None:
    """Returns the next step if a certificate has caused the error."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return (f"the server's certificate is not trusted ({error.verify_message}); "
                "pass the cluster's ca.pem as ca=, and use a host name that is in the certificate")
    if isinstance(error, ssl.SSLError) and re.search(r"ALERT_\w*(CERTIFICATE|UNKNOWN_CA)", str(error)):
        return (f"the server refused the client certificate ({error.reason}); "
                "pass a cert.pem from raftctl init client as cert=")
    return None


def _proxy_refusal(message: str) -> UnknownOutcome:
    error = UnknownOutcome(message)
    error._is_proxy_refusal = True
    return error


def _is_proxy_refusal(error: Exception) -> bool:
    return isinstance(error, UnknownOutcome) and error._is_proxy_refusal


def _failure_of(error: Exception, request: _Request, url: SplitResult) -> Unavailable:
    """Decides whether a failed request may have been applied."""
    message = f"{url.netloc}: {error}"
    failure: NotApplied
    # With TLS 1.3, the refusal of a client certificate arrives in place of the response.
    if advice := _advice_for(error.__cause__ or error):
        failure = Untrusted(f"{url.netloc}: {advice}")
    elif isinstance(error, _ConnectError):
        failure = NotApplied(message)
    elif request.is_read or isinstance(error, NotApplied):
        return NotApplied(message)
    else:
        return _proxy_refusal(message) if _is_proxy_refusal(error) else UnknownOutcome(message)
    failure._unusable = url
    return failure


# ---- the client ----

class Client:
    """Threads may share a client. A call retries for `timeout` seconds, but only if that is safe.

    `ca`, `cert` and `key` are paths of PEM files, which are reloaded when they change. Omit `key`
    if it is in the file `cert`. `token_file` is reloaded when its token is rejected.

    With `retry_proxy_errors`, a write other than an increment is also repeated after a proxy's own
    408, 429 or 503, and can then be applied twice.
    """

    def __init__(self, members: builtins.list[str], token: str | None = None, ca: _Path | None = None,
                 timeout: float | None = 30, *, cert: _Path | None = None, key: _Path | None = None,
                 token_file: _Path | None = None, retry_proxy_errors: bool = False) -> None:
        self.members = [_url_of(member) for member in members]
        if not self.members:
            raise ValueError("the list of members is empty")
        self.timeout = _timeout_of(timeout)
        self.headers: dict[str, str] = {}  # for every request
        self._token = _Token(token, token_file)
        self._tls_files = _TlsFiles(ca, cert, key)
        self.retry_proxy_errors = retry_proxy_errors
        self._leader: SplitResult | None = None  # where the last redirect has led
        self._unreachable = ""  # a leader for which the followers must forward
        self._pools: _PerProcess[dict[tuple[str, str], _Pool]] = _PerProcess(dict)
        self._waits = _Waits()
        self._contenders = _PerProcess(_Turns)  # the waiters of its locks

    def close(self, *, cancel: bool = False) -> None:
        """Closes the idle connections. With `cancel`, it also ends watches, long polls and lock waiters.

        Held locks and other calls are not affected, and a later call opens a new connection.
        """
        if cancel:
            self._waits.cancel()
        for pool in self._pools.get().copy().values():
            pool.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    # ---- keys ----

    def get(self, key: str) -> Entry | None:
        got = self._retry("GET", _path_of(key))
        return None if got.status == 404 else Entry(key, got.body, _revision_of(got))

    def list(self, prefix: str = "", *, after: str = "", limit: int | None = None) -> builtins.list[Entry]:
        """Returns a consistent snapshot, sorted by key."""
        query = f"prefix={_quoted('prefix', prefix)}&after={_quoted('after', after)}"
        if limit is not None:
            query += f"&limit={_integer('limit', limit)}"
        return [_entry_of(line) for line in _lines_of(self._retry("GET", "/db/?" + query, _JSON_LINES))]

    def put(self, key: str, value: str | bytes, *, etag: int | None = None, ttl: int | None = None) -> int:
        """Returns the new ETag. See Step for the options."""
        return self.transaction([Step(key, _bytes_of(value), etag, ttl)])

    def delete(self, key: str, *, etag: int | None = None) -> bool:
        """Returns whether the key existed."""
        etag = _optional_integer("etag", etag)
        headers = {} if etag is None else {"If-Match": f'"{etag}"'}
        return self._retry("DELETE", _path_of(key), headers).status == 204

    def transaction(self, steps: Iterable[Step]) -> int:
        """Applies all steps and returns the revision, or raises Conflict."""
        got = self._retry("POST", "/txn", body="\n".join(map(_line_of, steps)).encode())
        return int(json.loads(_body_of(got))["revision"])

    def increment(self, key: str, by: int = 1, *, ttl: int | None = None) -> int:
        """Adds to a 64-bit decimal counter, and returns its new value. A missing key is 0.

        `ttl` applies only if the call creates the key. After UnknownOutcome, it may have counted.
        """
        path = f"{_path_of(key)}?increment={_integer('by', by)}"
        if ttl is not None:
            path += f"&ttl={_ttl_of(ttl)}"
        try:
            return int(_body_of(self._attempt_until_answered(lambda: self.request("POST", path), None)))
        except Rejected as error:
            if error._cause in ("not_a_number", "overflow"):
                raise ValueError(f"{key} cannot be incremented: {error}") from error
            if error._cause == "old_format" or "unknown parameter" in str(error):
                error.args = (f"{error}; to use increment, upgrade all servers to 0.10.0 or later",)
            raise

    # ---- requests ----

    def _retry(self, method: str, path: str, headers: dict[str, str] | None = None,
               body: bytes | None = None) -> Response:
        doubts: builtins.list[Unavailable] | None = [] if self.retry_proxy_errors else None
        try:
            got = self._attempt_until_answered(lambda: self.request(method, path, headers, body), doubts)
        except (NotApplied, Rejected, Cancelled) as error:
            if doubts:
                raise doubts[0] from error
            raise
        if got.status != 412:
            return got
        if doubts:  # the write may conflict with itself
            raise doubts[0]
        raise Conflict("a key does not have the expected ETag")

    def _attempt_until_answered(self, attempt: Callable[[], Response],
                                doubts: builtins.list[Unavailable] | None) -> Response:
        """Only with a list for `doubts` does it retry after a proxy's refusals, which it adds there."""
        deadline = time.monotonic() + self.timeout
        unusable: dict[SplitResult, NotApplied] = {}
        while True:
            try:
                return attempt()
            except Unavailable as error:
                if not isinstance(error, NotApplied):
                    if doubts is None or not _is_proxy_refusal(error):
                        raise
                    doubts.append(error)
                if isinstance(error, NotApplied) and error._unusable:
                    unusable[error._unusable] = error
                    self._check_trust(unusable)
                else:
                    unusable.clear()
                if time.monotonic() >= deadline:
                    raise
                back_off(error)

    def _check_trust(self, unusable: dict[SplitResult, NotApplied]) -> None:
        """Reports a wrong certificate once no member is left to try, because waiting will not help."""
        if any(member not in unusable for member in self.members):
            return
        for error in unusable.values():
            if isinstance(error, Untrusted):
                raise error

    def _pool_of(self, url: SplitResult) -> _Pool:
        pools, address = self._pools.get(), (url.scheme, url.netloc)
        return pools.get(address) or pools.setdefault(address, _Pool())

    def _connect(self, url: SplitResult, request: _Request) -> http.client.HTTPConnection:
        seconds = min(request.timeout, CONNECT_SECONDS)
        link = (http.client.HTTPSConnection(url.netloc, timeout=seconds, context=request.tls)
                if url.scheme == "https" else http.client.HTTPConnection(url.netloc, timeout=seconds))
        try:
            if request.wait:
                request.wait.connect(link)
            else:
                link.connect()
        except OSError as error:
            raise _ConnectError(str(error)) from error
        return link

    def _exchange(self, url: SplitResult, request: _Request) -> _Exchange:
        """Sends the request on a kept connection, or else on a new one."""
        if not request.is_read:
            return _send(self._link_for_write(url, request), request)
        link, _ = self._pool_of(url).take(request.tls)
        if link is not None:
            try:
                return _send(link, request)
            except TimeoutError:
                raise  # the member is silent, so another one is the better choice
            except (OSError, http.client.HTTPException):
                pass
        return _send(self._connect(url, request), request)

    def _link_for_write(self, url: SplitResult, request: _Request) -> http.client.HTTPConnection:
        """A write cannot be repeated, so it needs a connection that has just proved to work."""
        link, idle_seconds = self._pool_of(url).take(request.tls)
        if link is None:
            return self._connect(url, request)
        if idle_seconds < WRITE_IDLE_SECONDS:
            return link
        try:
            if _survives_check(link, request, CHECK_SECONDS):
                return link
        except TimeoutError:
            return self._connect_to_silent(url, request)
        except (OSError, http.client.HTTPException):
            pass
        return self._connect(url, request)

    def _connect_to_silent(self, url: SplitResult, request: _Request) -> http.client.HTTPConnection:
        """The kernel of a member that hangs still accepts connections, so this one is checked too."""
        link = self._connect(url, request)
        try:
            if _survives_check(link, request, CONNECT_SECONDS):
                return link
        except (OSError, http.client.HTTPException) as error:
            raise NotApplied(str(error)) from error
        return self._connect(url, request)

    def _exchange_with_leader(self, url: SplitResult, request: _Request) -> _Exchange | None:
        """Returns None if only the members reach a leader."""
        try:
            return self._exchange(url, request)
        except _ConnectError:
            # A write that is forwarded to a dead leader would have an unknown outcome.
            if self.request("GET", "/readyz/linearizable_read", timeout=request.timeout).status != 200:
                raise
            self._leader, self._unreachable = None, url.netloc
            return None

    @contextlib.contextmanager
    def _open(self, method: str, path: str, headers: dict[str, str], body: bytes | None,
              timeout: float, wait: _Wait | None) -> Iterator[http.client.HTTPResponse]:
        """Repeats the request once if its token is rejected and the token file has a new one."""
        request = _Request(method, path, self.headers | headers, body, timeout, wait, self._tls_files.context())
        token = self._token.value
        with contextlib.ExitStack() as stack:
            try:
                got = stack.enter_context(self._follow_redirects(request.authorized_by(token)))
            except Rejected as error:
                if error.status != 401:
                    raise
                with _cancellable_by(wait):
                    if not self._token.replace(token, min(self.timeout, TOKEN_FILE_SECONDS)):
                        raise
                got = stack.enter_context(self._follow_redirects(request.authorized_by(self._token.value)))
            yield got

    @contextlib.contextmanager
    def _follow_redirects(self, request: _Request) -> Iterator[http.client.HTTPResponse]:
        request.check_cancelled()
        first = self.members[0]
        url = first if request.is_read else self._leader or first
        try:
            for _ in range(5):
                exchange = self._exchange(url, request) if url == first else self._exchange_with_leader(url, request)
                if exchange is None:
                    url = first
                    continue
                with self._pool_of(url).recycling(exchange) as got, request.interruptible(exchange.sock):
                    if got.status != 307 and got.getheader("Raftd-Cause") != "loopback_leader":
                        _check_status(got)
                        yield got
                        return
                    got.read()
                leader = urlsplit(got.getheader("Location", ""))
                if leader.netloc in ("", url.netloc, self._unreachable):
                    request.headers["Raftd-Forward"] = "1"
                elif url.scheme == "https" and leader.scheme != "https":
                    raise NotApplied("the leader does not use TLS")
                else:
                    self._leader = url = leader
            raise NotApplied("too many redirects")
        except (OSError, http.client.HTTPException, Unavailable) as error:
            if request.is_read:
                request.check_cancelled()  # then the member is not at fault
            self.members = [member for member in self.members if member != first] + [first]
            self._leader = None
            self._pool_of(url).close()
            raise _failure_of(error, request, url) from error

    def request(self, method: str, path: str, headers: dict[str, str] | None = None, body: str | bytes | None = None,
                timeout: float = REQUEST_SECONDS) -> Response:
        """Makes one attempt. After Unavailable, the next request goes to another member."""
        wait = _this_thread.wait
        if _is_long_poll(method, path):
            wait = self._waits.add(wait or _Wait())
        content = None if body is None else _bytes_of(body)
        with self._open(method, path, headers or {}, content, timeout, wait) as got:
            return Response(got.status, got.getheader("ETag", '"0"'), got.read())

    # ---- watches ----

    def watch(self, prefix: str, since: int | None = None) -> Watch[Update]:
        """Yields all keys, unless `since` is given, and then each revision exactly once."""
        wait = self._waits.add(_Wait())
        return Watch(self._updates(prefix, since, wait), wait)

    def _updates(self, prefix: str, since: int | None, wait: _Wait) -> Generator[Update, None, None]:
        since = _optional_integer("since", since)
        while True:
            path = f"/db/?watch&prefix={_quoted('prefix', prefix)}" + ("" if since is None else f"&since={since}")
            changes: dict[str, bytes | None] = {}  # an incomplete revision is sent again
            try:
                with self._open("GET", path, {}, None, SILENCE_SECONDS, wait) as got:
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

    def holder(self, key: str) -> Holder | None:
        """Returns who holds the lock with that key."""
        return _holder_of(self._retry("GET", _path_of(key)))

    def watch_holder(self, key: str) -> Watch[Holder | None]:
        """Yields the holder now and after each change. It can skip a state that is already over."""
        wait = self._waits.add(_Wait())
        return Watch(self._holders(key, wait), wait)

    def _holders(self, key: str, wait: _Wait) -> Generator[Holder | None, None, None]:
        """Uses long polls, because a watch needs permission for a prefix, and would see tickets."""
        path, fence = _path_of(key), None
        while True:
            wait.check()
            try:
                if fence is None:
                    got = self.request("GET", path)
                else:
                    got = self.request("GET", f"{path}?wait={1000 * POLL_SECONDS}ms", {"If-None-Match": f'"{fence}"'})
            except Unavailable as error:
                back_off(error)
                continue
            if got.status == 304:
                continue
            holder = _holder_of(got)
            previous, fence = fence, holder.fence if holder else 0
            if fence != previous:
                yield holder


# ---- responses ----

def _check_status(got: http.client.HTTPResponse) -> None:
    if got.status < 300 or got.status in (304, 404, 410, 412):
        return
    message = f"{got.status} {got.read().decode(errors='replace').strip()}"
    is_from_raftd = "Raftd-Error" in got.headers or "Raftd-Term" in got.headers
    if got.status in (408, 429, 503):
        # A proxy may send these after it has passed the request on.
        raise NotApplied(message) if is_from_raftd else _proxy_refusal(message)
    if got.status in (500, 502, 504):
        raise UnknownOutcome(message)
    if got.status >= 500 and not is_from_raftd:
        raise UnknownOutcome(message)
    error = Rejected(message)
    error.status, error._cause = got.status, got.getheader("Raftd-Cause", "")
    raise error


def _body_of(got: Response) -> bytes:
    if got.status != 200:
        raise Rejected(f"{got.status}: this is not the client port of raftd")
    return got.body


def _revision_of(got: Response) -> int:
    return int(got.etag.strip('W/"'))


def _holder_of(got: Response) -> Holder | None:
    if got.status == 404:
        return None
    claim = _CLAIM_VALUE.fullmatch(_body_of(got))
    return Holder((claim[1] or b"") if claim else got.body, _revision_of(got))


def _lines_of(got: Response) -> list[dict[str, Any]]:
    return [json.loads(line) for line in _body_of(got).splitlines()]


def _entry_of(line: dict[str, Any]) -> Entry:
    return Entry(unquote(line["key"]), value_of(line) or b"", line["etag"])


def _expires(line: dict[str, Any]) -> bool:
    return "ttl" in line or "lease_ttl" in line


def value_of(line: dict[str, str]) -> bytes | None:
    if "deleted" in line:
        return None
    return line["value"].encode() if "value" in line else base64.b64decode(line["value_base64"])


# ---- arguments ----

def _url_of(member: str) -> SplitResult:
    url = urlsplit(str(member))
    if url.scheme not in ("http", "https") or not url.hostname or url.port == 0:
        raise ValueError("members must be a list of URLs such as https://alpha:4001")
    if url.username is not None:  # errors name the address
        raise ValueError("a member's URL must not contain credentials: pass token or token_file")
    return url


def _seconds(name: str, value: float) -> float:
    if not isinstance(value, numbers.Real):
        raise TypeError(f"{name} must be a number of seconds, not {type(value).__name__}")
    if math.isnan(value):
        raise ValueError(f"{name} is NaN")
    return value


def _timeout_of(seconds: float | None) -> float:
    return math.inf if seconds is None else _seconds("timeout", seconds)


def _integer(name: str, value: int) -> int:
    if isinstance(value, bool) or not isinstance(value, numbers.Integral):
        raise TypeError(f"{name} must be an integer, not {type(value).__name__}")
    return int(value)


def _optional_integer(name: str, value: int | None) -> int | None:
    return None if value is None else _integer(name, value)


def _ttl_of(seconds: int) -> int:
    ttl = _integer("ttl", seconds)
    if not 1 <= ttl <= MAX_TTL_SECONDS:
        raise ValueError(f"ttl must be from 1 to {MAX_TTL_SECONDS} seconds")
    return ttl


def _quoted(name: str, text: str) -> str:
    if not isinstance(text, str):
        raise TypeError(f"{name} must be a string, not {type(text).__name__}")
    return quote(text)


def _path_of(key: str) -> str:
    if not key:
        raise ValueError("the key is empty")
    return "/db/" + _quoted("key", key).replace("/", "%2F")


def _is_long_poll(method: str, path: str) -> bool:
    return method == "GET" and _WAITING_QUERY.search(path) is not None


def _bytes_of(value: str | bytes) -> bytes:
    if isinstance(value, str):
        return value.encode()
    try:
        return bytes(memoryview(value))
    except TypeError:
        raise TypeError(f"a value must be a string or bytes, not {type(value).__name__}") from None


def _line_of(step: Step) -> str:
    if not isinstance(step, Step):
        raise TypeError(f"a transaction consists of Step objects, not {type(step).__name__}")
    if not isinstance(step.delete, bool):
        raise TypeError(f"delete must be True or False, not {step.delete!r}")
    value = None if step.value is None else base64.b64encode(_bytes_of(step.value)).decode()
    line = {"key": _quoted("key", step.key), "value_base64": value, "etag": _optional_integer("etag", step.etag),
            "ttl": _optional_integer("ttl", step.ttl), "delete": step.delete or None}
    return json.dumps({name: field for name, field in line.items() if field is not None})


# ---- locks ----

def _fail_over(client: Client, until: float, action: Callable[[], object]) -> None:
    """Retries an idempotent action until the time is up and every member has been tried."""
    retries = len(client.members)
    while True:
        try:
            action()
            return
        except Unavailable as error:
            if retries <= 0 and time.monotonic() >= until:
                raise
            retries -= 1
            back_off(error)


class _Claim:
    """A key with a TTL, which a thread renews. A lock's key and a ticket have a unique value."""

    def __init__(self, client: Client, key: str, ttl: float, value: bytes) -> None:
        self.key = key
        self.etag = 0
        self._client, self._path, self._ttl, self._value = client, _path_of(key), ttl, value
        self._renewed = -math.inf  # when the last successful request was sent
        self._has_lapsed = False  # the deadline has passed since the key was last taken
        self._may_exist = False
        self._done = threading.Event()
        self._renewer = threading.Thread(target=self._keep_alive, daemon=True)

    def held(self) -> bool:
        self._note_lapse()
        return not self._has_lapsed and not self._done.is_set()

    def take(self) -> Entry | None:
        """Returns the key of another holder. Otherwise held() tells whether to try again."""
        if not self._create():
            # Only the value identifies the holder: after a 504, a 412 may be due to our own write.
            got = self._client.request("GET", self._path)
            if got.status == 404:
                return None
            if got.body != self._value:
                return Entry(self.key, got.body, _revision_of(got))
            self.etag = _revision_of(got)
            self._renew()
        self._has_lapsed = False
        if not self.held():
            raise NotApplied(f"{self.key} may have expired before the response arrived")
        if self._renewer.ident is None:
            self._renewer.start()
        return None

    def release(self) -> bool:
        """Deletes the key, and retries until it expires anyway. Returns False if it had been lost."""
        was_held = self.held()
        self._stop_renewing()
        may_be_deleted = False
        while time.monotonic() < self._deadline():
            try:
                was_mine = self._if_mine("DELETE") or may_be_deleted
                return was_held and was_mine
            except Unavailable as error:
                may_be_deleted |= isinstance(error, UnknownOutcome)
                back_off(error)
            except Rejected as error:
                log.error("raftd: %s", error)
                break
        return was_held and self._renewed > -math.inf  # the last renewal may have found it lost

    def abandon(self) -> None:
        """Makes a brief effort to delete a key that may have been created."""
        self._done.set()
        if self._may_exist:
            with _cancellable_by(None), contextlib.suppress(Unavailable, Rejected):
                _fail_over(self._client, time.monotonic(), self._delete)

    def _stop_renewing(self) -> None:
        self._done.set()
        if self._renewer.is_alive():
            self._renewer.join()

    def _deadline(self) -> float:
        return self._renewed + 0.9 * self._ttl  # a tenth is left for the work to stop

    def _note_lapse(self) -> None:
        """A late response must not undo a loss, which the work may have seen."""
        if time.monotonic() >= self._deadline():
            self._has_lapsed = True

    def _create(self) -> bool:
        sent = time.monotonic()
        may_have_existed, self._may_exist = self._may_exist, True
        try:
            got = self._client.request("PUT", f"{self._path}?ttl={self._ttl}", {"If-None-Match": "*"}, self._value)
        except (NotApplied, Rejected, Cancelled):
            self._may_exist = may_have_existed
            raise
        if got.status == 412:
            self._may_exist = may_have_existed
            return False
        if got.status != 201:
            raise NotApplied(f"{got.status}: this is not the client port of raftd")
        self.etag, self._renewed = _revision_of(got), sent
        return True

    def _delete(self) -> None:
        """A rate limit can reject a read, but not such a delete, so a known ETag is tried first."""
        if self.etag and self._delete_revision(self.etag):
            return
        got = self._client.request("GET", self._path, timeout=CLEAN_UP_SECONDS)
        if got.body == self._value:
            self._delete_revision(_revision_of(got))

    def _delete_revision(self, etag: int) -> bool:
        headers = {"If-Match": f'"{etag}"'}
        return self._client.request("DELETE", self._path, headers, timeout=CLEAN_UP_SECONDS).status == 204

    def _if_mine(self, method: str) -> bool:
        timeout = min(self._ttl / 6, REQUEST_SECONDS)
        return self._client.request(method, self._path, {"If-Match": f'"{self.etag}"'}, timeout=timeout).status == 204

    def _renew(self) -> None:
        sent = time.monotonic()
        is_mine = self._if_mine("PATCH")
        self._note_lapse()
        self._renewed = sent if is_mine else -math.inf

    def _maintain(self) -> None:
        if self.held():
            self._renew()

    def _seconds_to_renewal(self) -> float:
        if not self.held():
            return self._ttl / 6  # a ticket or a registration may be created again
        return self._renewed + self._ttl / 6 - time.monotonic()

    def _keep_alive(self) -> None:
        while not self._done.wait(self._seconds_to_renewal()):
            try:
                self._maintain()
            except Unavailable as error:
                back_off(error)
            except Rejected as error:
                log.error("raftd: %s", error)
                self._renewed = -math.inf


class _Turns:
    """Admits the waits for each key one at a time, in the order of arrival."""

    def __init__(self) -> None:
        self._mutex = threading.RLock()
        self._queues: dict[str, deque[_Wait]] = {}  # it is the turn of the first

    def take(self, key: str, wait: _Wait, until: float) -> bool:
        """Returns whether the turn has come. However this ends, leave() must follow."""
        with self._mutex:
            queue = self._queues.setdefault(key, deque())
            queue.append(wait)
        return wait.until(lambda: queue[0] is wait, until)

    def leave(self, key: str, wait: _Wait) -> None:
        with self._mutex:
            queue = self._queues.get(key, deque())
            if wait not in queue:
                return
            queue.remove(wait)
            if queue:
                queue[0].wake()
            else:
                del self._queues[key]


def _executor_job() -> FrameType | None:
    """Identifies the job that a ThreadPoolExecutor is running in this thread."""
    frame = inspect.currentframe()
    while frame and frame.f_globals.get("__name__") != "concurrent.futures.thread":
        frame = frame.f_back
    return frame


class _Context:
    """Identifies its creator's context. Each thread, task and asyncio.to_thread call has its own.

    The jobs of run_in_executor share the context of their thread, so the job is compared too.
    """
    _variable: contextvars.ContextVar[None] = contextvars.ContextVar("raftd")

    def __init__(self) -> None:
        self._token = self._variable.set(None)
        self._job = _executor_job()

    def is_current(self) -> bool:
        if _executor_job() is not self._job:
            return False
        try:
            self._variable.reset(self._token)
        except ValueError:  # the token belongs to another context
            return False
        self._token = self._variable.set(None)
        return True


class _Hold(NamedTuple):
    """One `with` statement of a lock's holder."""
    owner: object  # the thread or the task
    claim: _Claim
    wait: _Wait  # that of the outermost statement keeps the turn


class _BaseLock:
    """The protocol of Lock and AsyncLock."""

    def __init__(self, client: Client, key: str, ttl: int = 30, timeout: float | None = math.inf, *,
                 fair: bool = False, value: str | bytes | None = None) -> None:
        _path_of(key)
        if not isinstance(fair, bool):
            raise TypeError(f"fair must be True or False, not {fair!r}")
        self.key = key
        self.fence = 0  # the fencing token, which increases with each holder
        self._client, self._ttl, self._timeout = client, _seconds("ttl", ttl), _timeout_of(timeout)
        self._label = b"" if value is None else _bytes_of(value) + b"\n"
        self._ticket_prefix = key + ".waiting-" if fair else ""
        self._claim: _Claim | None = None  # that of the current or last holder
        self._holds: _PerProcess[list[_Hold]] = _PerProcess(list)  # the outermost is first
        self._turns = _PerProcess(_Turns)
        self._waits = _Waits()
        self._is_cancelled = False

    def held(self) -> bool:
        """Check this before each step of the work. It does not block."""
        return self._claim is not None and self._claim.held()

    def cancel(self) -> None:
        """Makes all present and future waiters raise Cancelled. A holder keeps the lock."""
        self._is_cancelled = True
        self._waits.cancel()

    def _new_wait(self) -> _Wait:
        wait = self._waits.add(self._client._waits.add(_Wait()))
        if self._is_cancelled:
            wait.cancel()
        return wait

    def _claim_of(self, owner: object) -> _Claim | None:
        """Returns the claim of the owner's enclosing `with` statement."""
        return next((hold.claim for hold in self._holds.get()[-1:] if hold.owner is owner), None)

    def _push(self, hold: _Hold) -> None:
        self._holds.get().append(hold)
        self.fence, self._claim = hold.claim.etag, hold.claim

    def _pop(self) -> _Hold | None:
        """Ends the innermost statement. _release must follow, unless it _is_shared."""
        holds = self._holds.get()
        if not holds:  # in the child of a fork, the lock is still the parent's
            return None
        hold = holds.pop()
        if holds:
            self.fence, self._claim = holds[-1].claim.etag, holds[-1].claim
        return hold

    def _is_shared(self, hold: _Hold) -> bool:
        """Returns whether an enclosing statement has the same claim."""
        return self._claim_of(hold.owner) is hold.claim

    def _release(self, hold: _Hold) -> bool:
        """Returns False if the lock had been lost."""
        try:
            with _cancellable_by(None):
                return hold.claim.release()
        finally:
            self._turns.get().leave(self.key, hold.wait)

    def _abandon(self, claim: _Claim, wait: _Wait) -> None:
        try:
            claim.abandon()
        finally:
            self._turns.get().leave(self.key, wait)

    def _obtain(self, wait: _Wait, lost: _Claim | None) -> _Claim:
        """Blocks until the lock is held. The owner of a lost claim already has its turn."""
        until = time.monotonic() + self._timeout
        identity = str(uuid.uuid4()).encode()
        claim = _Claim(self._client, self.key, self._ttl, self._label + identity)
        try:
            if lost:
                lost.abandon()
            elif not self._turns.get().take(self.key, wait, until):
                raise LockTimeout(f"timed out waiting for {self.key}")
            with _cancellable_by(wait):
                self._acquire(claim, identity, wait, until)
            wait.check()
        except BaseException:
            self._abandon(claim, wait)
            raise
        return claim

    def _acquire(self, claim: _Claim, identity: bytes, wait: _Wait, until: float) -> None:
        ticket, contenders = None, self._client._contenders.get()
        try:
            if self._ticket_prefix:
                ticket = _Claim(self._client, self._ticket_prefix + os.urandom(8).hex(), self._ttl, identity)
            else:
                # One waiter of a client contends at a time, or each release would cost three
                # requests for each of them. A waiter whose time is up still has its own attempt.
                contenders.take(self.key, wait, until)
            _fail_over(self._client, until, lambda: self._contend(claim, ticket, wait, until))
        except Unavailable as error:
            raise LockUnavailable(f"{self.key} was not acquired: the cluster is unavailable: {error}") from error
        finally:
            contenders.leave(self.key, wait)
            if ticket:
                ticket.abandon()

    def _contend(self, claim: _Claim, ticket: _Claim | None, wait: _Wait, until: float) -> None:
        while not claim.held():
            wait.check()
            blocker = self._predecessor_of(ticket) if ticket else None
            if blocker is None:
                blocker = claim.take()
            if blocker is not None:
                self._wait_for_change(blocker, ticket, wait, until)

    def _predecessor_of(self, ticket: _Claim) -> Entry | None:
        """Returns the nearest older ticket, after creating this one if it is missing."""
        try:
            tickets = self._tickets() if ticket.held() else {}
            if ticket.key not in tickets:
                ticket.take()
                tickets = self._tickets()
        except Rejected as error:
            if error.status == 403:
                error.args = (f"{error}; a fair lock needs the permission write:{self.key}",)
            raise
        if ticket.key not in tickets:
            raise NotApplied(f"the ticket {ticket.key} has disappeared")
        older = [other for other in tickets.values() if other.etag < tickets[ticket.key].etag]
        return max(older, key=operator.attrgetter("etag"), default=None)

    def _tickets(self) -> dict[str, Entry]:
        got = self._client.request("GET", "/db/?prefix=" + quote(self._ticket_prefix), _JSON_LINES)
        entries = [_entry_of(line) for line in _lines_of(got) if _expires(line)]
        form = re.escape(self._ticket_prefix) + "[0-9a-f]{16}"
        return {entry.key: entry for entry in entries if re.fullmatch(form, entry.key)}

    def _wait_for_change(self, blocker: Entry, ticket: _Claim | None, wait: _Wait, until: float) -> None:
        """Also returns if the waiter's ticket is lost."""
        while True:
            wait.check()
            wait_ms = math.ceil(1000 * min(POLL_SECONDS, until - time.monotonic()))
            if wait_ms <= 0:
                raise LockTimeout(f"timed out waiting for {self.key}")
            path = f"{_path_of(blocker.key)}?wait={wait_ms}ms"
            if self._client.request("GET", path, {"If-None-Match": f'"{blocker.etag}"'}).status != 304:
                return
            if ticket and not ticket.held():
                return


class Lock(_BaseLock):
    """Held for the duration of one `with` statement. The TTL and the timeout are in seconds.

    Threads that share a Lock take turns. The holder may enter it again, and then waits only if it
    has lost the lock. Another asyncio task or executor job in the holder's thread gets a
    RuntimeError, because waiting would block the holder too.

    The statement raises LockLost if the lock was lost during it, unless its block has raised.

    With `fair`, each waiter creates a ticket, the key KEY.waiting-ID, and lets the waiters with
    older tickets go first. KEY alone decides who holds the lock.

    Client.holder shows the `value` to others, for example the address of an elected leader.
    """
    _context: _Context | None = None  # that of the holder

    def __enter__(self) -> "Lock":
        thread, wait = threading.current_thread(), self._new_wait()
        claim = outer = self._claim_of(thread)
        if outer and not (self._context and self._context.is_current()):
            raise RuntimeError(f"another task of this thread is using {self.key}: use AsyncLock, "
                               "or run the whole with statement in one thread")
        if claim is None or not claim.held():
            claim = self._obtain(wait, outer)
        if outer is None:
            self._context = _Context()
        self._push(_Hold(thread, claim, wait))
        return self

    def __exit__(self, kind: object = None, *_: object) -> None:
        hold = self._pop()
        if not self._holds.get():
            self._context = None
        if hold is None:
            return
        was_held = hold.claim.held() if self._is_shared(hold) else self._release(hold)
        if kind is None and not was_held:
            raise LockLost(f"the lock {self.key} was lost during the work")


# ---- keys that are kept alive ----

class _Registration(_Claim):
    """A claim that is created again if it vanishes. Its value is not unique, so its ETag identifies it."""

    def held(self) -> bool:
        """Unlike a lock, it is held again after a lapse."""
        return not self._done.is_set() and time.monotonic() < self._deadline()

    def register(self) -> None:
        sent = time.monotonic()
        got = self._client._retry("PUT", f"{self._path}?ttl={self._ttl}", body=self._value)
        if got.status not in (201, 204):
            raise Rejected(f"{got.status}: this is not the client port of raftd")
        self.etag, self._renewed = _revision_of(got), sent
        self._renewer.start()

    def unregister(self) -> None:
        """Also tries after the deadline, because the key may still exist."""
        self._stop_renewing()
        if not self.etag:
            return
        try:
            with _cancellable_by(None):
                _fail_over(self._client, self._deadline(), lambda: self._delete_revision(self.etag))
        except (Unavailable, Rejected) as error:
            log.warning("raftd: %s; leaving %s to expire", error, self.key)

    def _maintain(self) -> None:
        self._renew()  # also after the deadline, because a new leader may have kept the key
        if not self.held():
            self._create()


class _BaseKeepAlive:
    """What KeepAlive and AsyncKeepAlive share."""

    def __init__(self, client: Client, key: str, value: str | bytes, ttl: int = 30) -> None:
        _path_of(key)
        self.key = key
        self._client, self._value, self._ttl = client, _bytes_of(value), _ttl_of(ttl)
        self._in_use: _PerProcess[dict[str, _Registration]] = _PerProcess(dict)

    def held(self) -> bool:
        """Returns whether the key is known to be registered. It does not block."""
        registration = self._in_use.get().get(self.key)
        return registration is not None and registration.held()

    def _begin(self) -> _Registration:
        registration = _Registration(self._client, self.key, self._ttl, self._value)
        if self._in_use.get().setdefault(self.key, registration) is not registration:
            raise RuntimeError(f"another with statement is keeping {self.key} alive")
        return registration

    def _end(self) -> _Registration | None:
        """Returns None in the child of a fork, where the key is still the parent's."""
        return self._in_use.get().pop(self.key, None)


class KeepAlive(_BaseKeepAlive):
    """Puts a key with a TTL in seconds, and renews it for the duration of one `with` statement.

    A key that vanishes is created again. One that another client has replaced is left alone.
    """

    def __enter__(self) -> "KeepAlive":
        registration = self._begin()
        try:
            registration.register()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if registration := self._end():
            registration.unregister()


# ---- asyncio ----

_ASYNC_NAMES = ["AsyncClient", "AsyncKeepAlive", "AsyncLock", "AsyncWatch"]

if TYPE_CHECKING:
    from raftd_client.aio import AsyncClient as AsyncClient  # type: ignore[import]  # noqa: F401
    from raftd_client.aio import AsyncKeepAlive as AsyncKeepAlive, AsyncLock as AsyncLock  # noqa: F401
    from raftd_client.aio import AsyncWatch as AsyncWatch  # noqa: F401
else:
    __all__ = ["Cancelled", "Client", "Conflict", "Entry", "Holder", "KeepAlive", "Lock", "LockLost", "LockTimeout",
               "LockUnavailable", "NotApplied", "Rejected", "Response", "Step", "Unavailable", "UnknownOutcome",
               "Untrusted", "Update", "Watch"]
    if "__path__" in globals():
        __all__ += _ASYNC_NAMES

    def __getattr__(name):
        """Imports the second file on demand, so that a copy of this one works alone."""
        if name not in _ASYNC_NAMES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(importlib.import_module(__name__ + (".aio" if "__path__" in globals() else "_aio")), name)
