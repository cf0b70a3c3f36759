#!/usr/bin/env python3
"""The clients of watch.sh: watch.py CASE URL... runs the function of that name, and fails with the
line that did not hold."""
import base64
import http.client
import json
import os
import random
import signal
import socket
import ssl
import struct
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

PATIENCE = 90  # seconds


def same(expected, actual):
    assert expected == actual, f"expected {expected!r:.300}, got {actual!r:.300}"


def eventually(condition):
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "the time is over"
        time.sleep(0.05)


def send(url, method, path, body=b"", version="1.1"):
    """Returns the answer when its head has come."""
    to = urllib.parse.urlsplit(url)
    link = socket.create_connection(("127.0.0.1", to.port), PATIENCE)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    if to.scheme == "https":
        link = ssl.create_default_context(cafile=os.environ["CA"]).wrap_socket(link, server_hostname="localhost")
    with link:
        link.sendall(f"{method} {path} HTTP/{version}\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n"
                     "Content-Type: application/x-ndjson\r\n\r\n".encode() + body)
        answer = http.client.HTTPResponse(link)
    answer.begin()
    if answer.status == 307:
        return send(answer.headers["Location"], method, path, body)
    return answer


def revision_of(url, method, path, body=b""):
    answer = send(url, method, path, body)
    text = answer.read()
    assert answer.status < 300, text
    return int(answer.headers["Raftd-Index"])


def put(url, key, value):
    """Returns the line that a watch must get."""
    line = {"key": key, "etag": revision_of(url, "PUT", "/db/" + key, value)}
    try:
        return {**line, "value": value.decode()}
    except UnicodeDecodeError:
        return {**line, "value_base64": base64.b64encode(value).decode()}


def post(url, path, lines):
    return revision_of(url, "POST", path, "\n".join(map(json.dumps, lines)).encode())


def open_watches(url):
    return int(send(url, "GET", "/metrics").read().split(b"\nraftd_watches ")[1].split()[0])


class Watch:
    def __init__(self, url, prefix, since=None, version="1.1"):
        query = "" if since is None else f"&since={since}"
        self.answer = send(url, "GET", f"/db/?watch&prefix={prefix}{query}", version=version)
        same((200, "application/x-ndjson"), (self.answer.status, self.answer.headers["Content-Type"]))
        self.revision = since or 0
        self.listed = self.up_to_revision() if since is None else []

    def line(self):
        return json.loads(self.answer.readline())

    def up_to_revision(self):
        lines = []
        while "key" in (line := self.line()):
            lines.append(line)
        assert line.get("revision", -1) >= self.revision, line
        self.revision = line["revision"]
        return lines

    def take(self, count):
        """The next changes. The line of a revision must follow its last change, and none before."""
        changes, end = [], time.monotonic() + PATIENCE
        while len(changes) < count:
            assert time.monotonic() < end, f"{len(changes)} of {count} changes came"
            before = self.revision
            for line in self.up_to_revision():
                assert before < line["etag"] == self.revision, (before, line["etag"], self.revision)
                changes.append(line)
        return changes

    def expect(self, lines):
        same(lines, self.take(len(lines)))


def kinds(*urls):
    url = urls[0]
    old = put(url, "k/old", b"1")
    timed = {"key": "k/timed", "value": "", "ttl": 3600}
    timed["etag"] = post(url, "/txn", [timed])
    listed_at = revision_of(url, "GET", "/db/?prefix=k/")
    watches = [Watch(u, "k/") for u in urls]
    lines = [put(url, "k/", b""), put(url, "k/%FF", b"\xff"), put(url, "k/old", b"1")]
    lines.append({"key": "k/", "etag": revision_of(url, "DELETE", "/db/k/"), "deleted": True})

    # None of these is a change under the prefix.
    put(url, "k", b"")
    put(url, "k0", b"")
    same(204, send(url, "PATCH", "/db/k/timed").status)
    same(404, send(url, "DELETE", "/db/k/none").status)
    same(412, send(url, "POST", "/txn", b'{"key":"k/old","etag":0,"value":""}').status)

    at = post(url, "/txn", [{"key": "k/a", "value": "2"}, {"key": "k0", "value": ""}, {"key": "k/old", "delete": True}])
    lines += [{"key": "k/a", "etag": at, "value": "2"}, {"key": "k/old", "etag": at, "deleted": True}]
    lines.append({"key": "k/a", "etag": post(url, "/db/", [{"key": "k/a", "value": "3"}]), "value": "3"})
    at = revision_of(url, "DELETE", "/db/?prefix=k")
    lines += [{"key": key, "etag": at, "deleted": True} for key in ("k/a", "k/timed", "k/%FF")]
    lines.append({"key": "k/brief", "etag": revision_of(url, "PUT", "/db/k/brief?ttl=1"), "ttl": 1, "value": ""})
    for watch in watches:
        same([old, timed], watch.listed)
        watch.expect(lines)
        expiry = watch.take(1)
        same([{"key": "k/brief", "etag": watch.revision, "deleted": True, "expired": True}], expiry)
    for url in urls:
        for since in {listed_at, *(line["etag"] for line in lines)}:
            Watch(url, "k/", since).expect([line for line in lines + expiry if line["etag"] > since])


def gateway(url, method, **fields):
    answer = send(url, "POST", "/v3/" + method, json.dumps(fields).encode())
    same(200, answer.status)
    return json.loads(answer.read())


def details(url):
    """A watch that is up to date knows every lease; one that reads the history, those that exist."""
    def put_leased(key, **fields):
        return int(gateway(url, "kv/put", key=base64.b64encode(key).decode(), **fields)["header"]["revision"])

    def grant(lease, ttl):
        gateway(url, "lease/grant", ID=lease, TTL=ttl)
        return {"lease": lease, "lease_ttl": ttl, "lease_etag": revision_of(url, "GET", "/db/?limit=1")}

    def begin():
        watch = Watch(url, "d/&details", since)
        first = watch.line()
        same((since, cluster, False), (first["revision"], first["cluster"], first["auth_enabled"]))
        return watch

    def expect(watch, lines):
        got = watch.take(len(lines))
        history = map(json.loads, send(url, "GET", "/history/?prefix=d/").read().splitlines())
        origins = {line["etag"]: {name: line[name] for name in ("time", "client")} for line in history}
        same([{**line, **origins[line["etag"]]} for line in lines], got)

    cluster = json.loads(send(url, "GET", "/cluster").read())["cluster"]
    since = put(url, "d", b"")["etag"]
    current = begin()
    first = revision_of(url, "PUT", "/db/d/a?ttl=3600.5s")
    lines = [{"key": "d/a", "etag": first, "created": first, "version": 1, "ttl": 3601, "ttl_ms": 3600500, "value": ""}]
    lasting, reused = grant(71, 3600), grant(72, 7200)
    for version, fields in (2, {"lease": 71}), (3, {"ignore_lease": True}):
        lines.append({"key": "d/a", "etag": put_leased(b"d/a", **fields), "created": first, "version": version,
                      "value": "", **lasting})
    at = put_leased(b"d/b", lease=72)
    brief = {"key": "d/b", "etag": at, "created": at, "version": 1, "value": "", "lease": 72}
    at = int(gateway(url, "lease/revoke", ID=72)["header"]["revision"])
    deletion = {"key": "d/b", "etag": at, "deleted": True}
    grant(72, 60)
    expect(current, lines + [{**brief, **reused}, deletion])

    idle = current.line()
    eventually(lambda: current.line()["time"] > idle["time"])
    revision_of(url, "POST", "/users/add", b'{"name":"web"}')
    eventually(lambda: "auth_revision" in current.line())

    for _ in range(300):  # a new watch that is so far behind reads the history
        put(url, "filler", b"")
    expect(begin(), lines + [brief, deletion])


def newest(url, *others):
    """A follower applies an entry later than the leader answers it, so it is behind here."""
    for other in others * 5:
        for stale in "", "&stale":
            since = put(url, "newest", b"")["etag"]
            watch = Watch(other, "newest" + stale, since)
            watch.expect([put(url, "newest", b"1")])


def under_load(*urls):
    count, steady, moving = 400, Watch(urls[0], "load/"), Watch(urls[1], "load/")
    moved, late = [], []
    with ThreadPoolExecutor(8) as pool:
        writes = pool.map(lambda i: put(urls[0], f"load/{i % 7}", b"%d" % i), range(count))
        for i in range(20):
            moved += moving.take(count // 20)
            moving = Watch(urls[i % 3], "load/", moving.revision)
            late.append(Watch(urls[i % 3], "load/"))
        lines = sorted(writes, key=lambda line: line["etag"])
    steady.expect(lines)
    same(lines, moved)
    for watch in late:
        state = {line["key"]: line for line in lines if line["etag"] <= watch.revision}
        same([state[key] for key in sorted(state)], watch.listed)
        watch.expect([line for line in lines if line["etag"] > watch.revision])


def large(url):
    """Characters, escapes and groups of base64 lie across the ends of the pieces of 16 KiB."""
    values = [b"x" * shift + "\U0001f600".encode() * 9000 for shift in range(4)]
    values += [byte * size for byte in (b"x", b"\xfe") for size in range(16383, 16388)]
    values += ['"\\\n\0\x85\u20acabcd'.encode() * 80000, bytes(range(256)) * 4096, b"x" * 50000 + b"\xff"]
    watches = [Watch(url, "large/"), Watch(url, "large/", version="1.0")]
    same(["chunked", None], [watch.answer.headers["Transfer-Encoding"] for watch in watches])
    lines = [put(url, f"large/{i:02}", value) for i, value in enumerate(values)]
    for watch in watches + [Watch(url, "large/", watches[0].revision)]:
        watch.expect(lines)
    same(lines, Watch(url, "large/").listed)


def many(url):
    since = put(url, "many", b"")["etag"]
    watches = [Watch(url, f"many/{i % 10}", since if i % 3 else None) for i in range(500)]
    eventually(lambda: open_watches(url) == 500)
    for _ in range(2):
        lines = [put(url, f"many/{i}", b"1") for i in range(10)]
        for i, watch in enumerate(watches):
            watch.expect([lines[i % 10]])
        for _ in range(250):
            watches.pop().answer.close()
        eventually(lambda: open_watches(url) == len(watches))


def fan_out(url):
    """So many watches of one prefix that other threads send to them. Some leave meanwhile, by a
    reset or by ending their side. Every 20th value takes several pieces."""
    eventually(lambda: open_watches(url) == 0)
    watches = [Watch(url, "fan/", version="1.1" if i % 5 else "1.0") for i in range(300)]
    lines, ended = [], []
    for i in range(60):
        lines.append(put(url, f"fan/{i % 7}", b"%d," % i * (1 if i % 20 else 20000)))
        watches.pop(i).answer.close()
        for place in i, -1 - i:
            ended.append(watches.pop(place))
            with socket.fromfd(ended[-1].answer.fileno(), socket.AF_INET, socket.SOCK_STREAM) as link:
                link.shutdown(socket.SHUT_WR)
    for watch in watches:
        watch.expect(lines)
    eventually(lambda: open_watches(url) == len(watches))


def stop(url, pid):
    """The member stops while it sends a change to many: each stream ends with a revision that its
    changes have reached, and with its last chunk."""
    watches = [Watch(url, "stop/") for _ in range(300)]
    line = put(url, "stop/a", b"1")
    os.kill(int(pid), signal.SIGTERM)
    for watch in watches:
        rest = [json.loads(text) for text in watch.answer.read().splitlines()]
        same([line] if rest[-1]["revision"] >= line["etag"] else [], [r for r in rest if "key" in r])


def backlog(url, prefix):
    """More than the buffers of a connection hold."""
    return [put(url, f"{prefix}{i:02}", b"%x" % i * 1000000) for i in range(12)]


def paused(url):
    watch, leaving, other = Watch(url, "paused/"), Watch(url, "paused/"), Watch(url, "other")
    lines = backlog(url, "paused/")
    other.expect([put(url, "other", b"")])
    watch.expect(lines)
    leaving.answer.close()  # within a value
    send(url, "GET", "/db/?watch&prefix=paused/").close()  # within its listing
    eventually(lambda: open_watches(url) == 2)


def compact_log(url, index):
    """The member has a short log."""
    def is_compacted():
        for _ in range(50):
            put(url, "filler", b"")
        return json.load(send(url, "GET", "/status"))["log_first"] > index + 1

    eventually(is_compacted)


def raise_compact_revision(url):
    compacted = put(url, "filler", b"")["etag"]
    same(200, send(url, "POST", "/v3/kv/compaction", b'{"revision":%d}' % compacted).status)
    return compacted


def behind_log(url):
    watch = Watch(url, "log/")
    lines = backlog(url, "log/") + [put(url, "log/11", b"later")]
    compact_log(url, lines[-1]["etag"])
    watch.expect(lines)


def behind_compact_revision(url):
    watch, idle = Watch(url, "floor/"), Watch(url, "idle")
    lines = backlog(url, "floor/")
    compact_log(url, lines[-1]["etag"])
    compacted = raise_compact_revision(url)
    same(410, send(url, "HEAD", f"/db/?watch&since={compacted - 2}").status)
    same(200, send(url, "HEAD", f"/db/?watch&since={compacted - 1}").status)
    got = [line for line in map(json.loads, watch.answer.read().splitlines()) if "revision" not in line]
    same(lines[:len(got) - 1] + [{"gone": True, "floor": compacted}], got)
    idle.expect([put(url, "idle", b"")])


def crowd(url):
    """So many stop within their values that the member does not keep those of the first."""
    # The writes come first, because the member disconnects a reader that stalls for 30 seconds.
    # The values are incompressible, so that they take their size in the member's memory.
    lines = [put(url, f"crowd/{i:02}", base64.b64encode(random.Random(i).randbytes(750000))) for i in range(40)]
    watches = []
    for line in lines:
        watches.append(Watch(url, line["key"], line["etag"] - 1))
        assert watches[-1].answer.peek(1)
    compact_log(url, lines[-1]["etag"])
    # Compacted entries stay readable until later writes have deleted them, a few at a time.
    compact_log(url, put(url, "filler", b"")["etag"])
    watches[0].expect(lines[:1])
    raise_compact_revision(url)
    watches[-1].expect(lines[-1:])
    try:
        watches[1].answer.read()
    except (ConnectionResetError, http.client.IncompleteRead):
        return
    raise AssertionError("the stream ends as if it were whole")


def quiet(url):
    began = time.monotonic()
    watch = Watch(url, "quiet")
    elsewhere = put(url, "elsewhere", b"")["etag"]
    for lines in (1, 2):
        same([], watch.up_to_revision())
        assert time.monotonic() - began > 9.5 * lines
    assert watch.revision >= elsewhere


def stalled(url):
    """The member has no other watch."""
    since = backlog(url, "stalled/")[0]["etag"]
    began = time.monotonic()
    watch = Watch(url, "stalled/", since)
    eventually(lambda: open_watches(url) == 1)
    eventually(lambda: open_watches(url) == 0)
    assert time.monotonic() - began > 29.5
    try:
        watch.answer.read()
    except (ConnectionResetError, http.client.IncompleteRead):
        return
    raise AssertionError("the stream ends as if it were whole")


def trickle(url):
    lines = backlog(url, "trickle/")
    watch = Watch(url, "trickle/", lines[0]["etag"] - 1)
    begin = b""
    for _ in range(35):
        begin += watch.answer.read(20000)
        time.sleep(1)
    same(lines[0], json.loads(begin + watch.answer.readline()))
    watch.expect(lines[1:])


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
