"""A watch and a lock for raftd, for Python 3.10 or later. See raftd-recipes(7)."""
import base64
import contextlib
import http.client
import json
import logging
import random
import ssl
import threading
import time
import uuid
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

REQUEST_SECONDS = 7  # a member responds within 5 seconds
SILENCE_SECONDS = 15  # an idle watch receives a line every 10 seconds
log = logging.getLogger("raftd")


class Unavailable(Exception):
    """The request can be retried. A write may or may not have been applied."""


class Rejected(Exception):
    """Retrying will not help, for example because the token is invalid."""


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
    def __init__(self, members: list[str], token: str | None = None, ca: str | None = None) -> None:
        self.members = [urlsplit(member) for member in members]
        if not members or any(url.scheme not in ("http", "https") for url in self.members):
            raise ValueError("members must be URLs such as https://alpha:4001")
        self.headers = {"Authorization": "Bearer " + token.strip()} if token else {}
        self.tls = ssl.create_default_context(cafile=ca)

    @contextlib.contextmanager
    def _open(self, method: str, path: str, headers: dict[str, str], body: bytes | None,
              timeout: float) -> Iterator[http.client.HTTPResponse]:
        first = url = self.members[0]
        try:
            for _ in range(3):
                link = (http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self.tls)
                        if url.scheme == "https" else http.client.HTTPConnection(url.netloc, timeout=timeout))
                with contextlib.closing(link):
                    link.request(method, path, body, self.headers | headers)
                    got = link.getresponse()
                    if got.status < 300 or got.status in (304, 404, 410, 412):
                        yield got
                        return
                    if got.status != 307:
                        kind = Unavailable if got.status in (408, 429, 502, 503, 504) else Rejected
                        raise kind(f"{got.status} {got.read().decode(errors='replace').strip()}")
                url = urlsplit(got.headers["Location"])
                if first.scheme == "https" and url.scheme != "https":
                    raise Unavailable("the leader does not use TLS")
            raise Unavailable("too many redirects")
        except (OSError, http.client.HTTPException, Unavailable) as error:
            self.members = [member for member in self.members if member != first] + [first]
            raise Unavailable(f"{url.netloc}: {error}") from error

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


def value_of(line: dict[str, str]) -> bytes | None:
    if "deleted" in line:
        return None
    return line["value"].encode() if "value" in line else base64.b64decode(line["value_base64"])


class Lock:
    """Held for the duration of one `with` statement. The TTL is in seconds."""

    def __init__(self, client: Client, key: str, ttl: int = 30) -> None:
        self.fence = 0  # the fencing token, which increases with each holder
        self._client, self._path, self._ttl = client, "/db/" + quote(key, safe=""), ttl
        self._deadline = 0.0
        self._done = threading.Event()

    def held(self) -> bool:
        """Check this before each step of the work. It does not block."""
        return time.monotonic() < self._deadline

    def __enter__(self) -> "Lock":
        me = str(uuid.uuid4()).encode()
        while not self.held():
            try:
                self._try_acquire(me)
            except Unavailable as error:
                back_off(error)
        self._done.clear()
        self._renewer = threading.Thread(target=self._keep_alive, daemon=True)
        self._renewer.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._done.set()
        self._renewer.join()

    def _try_acquire(self, me: bytes) -> None:
        # Only the value identifies the holder: after a 504, a 412 may be due to our own write.
        self._client.request("PUT", f"{self._path}?ttl={self._ttl}", {"If-None-Match": "*"}, me)
        got = self._client.request("GET", self._path)
        while got.status != 404 and got.body != me:
            got = self._client.request("GET", self._path + "?wait=5s", {"If-None-Match": got.etag})
        if got.status == 200:
            self.fence = int(got.etag.strip('W/"'))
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
