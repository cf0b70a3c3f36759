"""The cases of top.sh: top.py CASE RAFTCTL PATIENCE PORT...

Counts leave the window after a minute, and any request may meet an election. So a case repeats an
attempt, with a client address and keys of its own, until all its assertions hold."""
import base64
import fcntl
import http.client
import itertools
import json
import os
import pty
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import time

RAFTCTL, PATIENCE, PORTS = sys.argv[2], int(sys.argv[3]), [int(port) for port in sys.argv[4:]]
MANY_LEASES = 20000


def token(user):
    with open(f"{user}.token") as file:
        return file.read().strip()


def eventually(attempt):
    """Calls it with 0, 1, ... until it raises no AssertionError, and returns its result."""
    end = time.monotonic() + PATIENCE
    for number in itertools.count():
        try:
            return attempt(number)
        except AssertionError:
            if time.monotonic() > end:
                raise
            time.sleep(0.2)


def send(port, method, path, body=None, user="web", source="127.0.0.1", headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, PATIENCE, (source, 0))
    scheme = "" if path.startswith("/v3/") else "Bearer "
    connection.request(method, path, body, {"Authorization": scheme + token(user), **(headers or {})})
    response = connection.getresponse()
    answer = response.status, response.read()
    connection.close()
    return answer


def expect_success(*arguments, **options):
    status, body = send(*arguments, **options)
    assert 200 <= status < 300, (status, body)
    return body


def etcd(port, method, request, **options):
    return json.loads(expect_success(port, "POST", f"/v3/{method}", json.dumps(request), **options))


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def leader():
    ports = [port for port in PORTS if send(port, "GET", "/leader")[0] == 200]
    assert len(ports) == 1, ports
    return ports[0]


def activity(port=PORTS[0]):
    answer = json.loads(expect_success(port, "GET", "/activity", user="admin"))
    assert [member["state"] for member in answer["members"]] == ["ok"] * 3, answer["members"]
    return answer


def rows(answer, table, **fields):
    return [row for row in answer[table] if fields.items() <= row.items()]


def only_row(answer, table, **fields):
    found = rows(answer, table, **fields)
    assert len(found) == 1, (fields, answer[table])
    return found[0]


def write_many(lines):
    body = "".join(json.dumps(line) + "\n" for line in lines)
    expect_success(leader(), "POST", "/db/", body, headers={"Content-Type": "application/x-ndjson"})


def forwarded_calls_count_once_for_their_client():
    def attempt(number):
        client, prefix = f"127.0.{1 + number // 250}.{1 + number % 250}", f"once-{number}/"
        for port in PORTS:
            etcd(port, "kv/put", {"key": encoded(prefix + "a/b"), "value": encoded("v" * 10000)}, source=client)
        expect_success(PORTS[1], "GET", f"/db/{prefix}a/b", source=client)
        expect_success(PORTS[0], "GET", "/livez")  # which looks for no user
        # The member makes several calls in the client's name for each of these two.
        key = etcd(PORTS[2], "lock/lock", {"name": encoded(prefix + "lock")}, source=client)["key"]
        etcd(PORTS[2], "lock/unlock", {"key": key}, source=client)
        for port in PORTS:
            answer = activity(port)
            load = only_row(answer, "clients", client=client)
            assert (load["requests"], load["failed"]) == (6, 0), load
            assert 30000 < load["bytes_in"] < 50000 and 10000 < load["bytes_out"] < 20000 and load["time_us"], load
            assert only_row(answer, "prefixes", prefix=prefix + "a/", depth=2)["requests"] == 4
            assert only_row(answer, "users", user="web")["requests"] >= 6
            assert only_row(answer, "users", user="")["requests"] >= 1
            assert sum(member["requests"] for member in answer["members"]) == answer["total"]["requests"]
    eventually(attempt)


def open_unread(port, head, body=""):
    """Sends a request, and reads only the first byte of its answer."""
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(PATIENCE)
    connection.connect(("127.0.0.1", port))
    connection.sendall(f"{head}\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    connection.recv(1)
    return connection


def watches_of_both_apis_show_their_lag():
    def attempt(number):
        busy = f"busy-{number}/"
        plain = "GET /db/?watch&prefix={} HTTP/1.1\r\nAuthorization: Bearer " + token("web")
        create = json.dumps({"create_request": {"key": encoded(busy), "range_end": encoded(busy[:-1] + "0")}})
        with open_unread(PORTS[0], plain.format(busy)), open_unread(PORTS[1], plain.format(f"quiet-{number}/")), \
                open_unread(PORTS[2], "POST /v3/watch HTTP/1.1\r\nAuthorization: " + token("admin"), create):
            for _ in range(100):  # until the buffers of the kernel are full
                for _ in range(4):
                    expect_success(leader(), "PUT", f"/db/{busy}k", "v" * 250000)
                answer = activity()
                stalled = rows(answer, "watches", prefix=busy)
                assert len(stalled) == 2, answer["watches"]
                if min(row["lag"] for row in stalled) >= 8:
                    break
            assert answer["watch_count"] == 3
            assert only_row(answer, "watches", api="plain", member="kv1", user="web", client="127.0.0.1")["lag"] >= 8
            assert only_row(answer, "watches", api="etcd", member="kv3", user="admin", client="127.0.0.1")["lag"] >= 8
            assert only_row(answer, "watches", member="kv2") == answer["watches"][-1]
            assert answer["watches"][-1]["lag"] == 0

    def none_is_left(_):
        assert activity()["watch_count"] == 0
    eventually(attempt)
    eventually(none_is_left)


def locks_have_holder_and_time_left():
    def attempt(number):
        name = f"jobs/{number}"
        # The holder has the greater id, so the order of creation alone makes it the holder.
        holder, waiter, other = 0xabc00 + 3 * number + 2, 0xabc00 + 3 * number + 1, -(number + 1)
        for lease in holder, waiter, other:
            etcd(PORTS[0], "lease/grant", {"ID": lease, "TTL": 9000})
        etcd(PORTS[1], "lock/lock", {"name": encoded(name), "lease": holder})
        etcd(PORTS[1], "kv/put", {"key": encoded(f"{name}/{waiter:x}"), "lease": waiter})
        etcd(PORTS[1], "kv/put", {"key": encoded(f"plain/{number}"), "lease": waiter})
        etcd(PORTS[2], "election/campaign", {"name": encoded(name + "e"), "lease": other, "value": encoded("me too")})
        expect_success(leader(), "PUT", f"/db/lock/{number}?ttl=8000s", "host, process 7")
        answer = activity()
        lock = only_row(answer, "locks", name=name, holder="web", lease=f"{holder:016x}", waiting=1, ttl_ms=9000000)
        assert 0 < lock["left_ms"] <= 9000000, lock
        only_row(answer, "locks", name=name + "e", holder="me%20too", waiting=0)
        only_row(answer, "locks", name=f"lock/{number}", holder="host%2C%20process%207", ttl_ms=8000000)
        assert answer["lock_count"] == len(answer["locks"])
        assert not [row for row in answer["locks"] if row["name"].startswith("plain")]
        only_row(answer, "leases", lease=f"{holder:016x}", user="web", first_key=f"{name}/{holder:x}")
        only_row(answer, "leases", key=f"lock/{number}")
        return name, lock["left_ms"]

    def time_passes(_):
        assert only_row(activity(), "locks", name=name)["left_ms"] < left_ms
    name, left_ms = eventually(attempt)
    eventually(time_passes)


def the_soonest_of_many_leases_are_listed():
    def attempt(_):
        write_many({"key": f"lock/many-{i:05}", "value": "", "ttl": 3000 + i % 1000 if i % 400 else 2000}
                   for i in range(MANY_LEASES))
        answer = activity()
        assert answer["lease_count"] >= MANY_LEASES and answer["lock_count"] >= MANY_LEASES
        times = [row["left_ms"] for row in answer["leases"]]
        assert len(times) == 100 and times == sorted(times), times
        assert len(rows(answer, "leases", ttl_ms=2000000)) == MANY_LEASES // 400, answer["leases"]
        names = [row["name"] for row in answer["locks"]]
        assert len(names) == 100 and names == sorted(names) and "lock/many-00000" in names, names
    eventually(attempt)


def slow_requests_are_listed():
    def attempt(_):
        expect_success(PORTS[1], "GET", "/db/?prefix=lock/many-")
        row = rows(activity(), "slow", member="kv2", call="list", user="web", key="lock/many-", status="200")
        assert row and sum(row[0]["spent_us"].values()) == row[0]["time_us"] >= 1000, row
    eventually(attempt)


class Terminal:
    """raftctl top on a terminal of 80 by 24."""

    def __init__(self):
        self.keyboard, self.device = pty.openpty()
        fcntl.ioctl(self.device, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        self.settings = termios.tcgetattr(self.device)
        self.shown = b""
        self.process = subprocess.Popen([RAFTCTL, "top"], stdin=self.device, stdout=self.device,
                                        env={**os.environ, "TERM": "xterm"})

    def await_text(self, text):
        begin, end = len(self.shown), time.monotonic() + PATIENCE
        while text not in self.shown[begin:]:
            assert time.monotonic() < end and select.select([self.keyboard], [], [], PATIENCE)[0], self.shown[-2000:]
            self.shown += os.read(self.keyboard, 65536)

    def await_end(self, status):
        self.await_text(b"\033[?25h\033[?1049l")
        assert self.process.wait(PATIENCE) == status
        assert termios.tcgetattr(self.device) == self.settings


def the_screen_refreshes_and_keeps_keys_text():
    terminal = Terminal()
    terminal.await_text(b"PREFIX")
    os.write(terminal.keyboard, b"7s")
    terminal.await_text(b"by bytes")
    eventually(lambda _: expect_success(leader(), "PUT", "/db/%1B%5B2J%07?ttl=1500s", "v"))
    terminal.await_text(b"\\x1b[2J\\x07")
    os.write(terminal.keyboard, b"q")
    terminal.await_end(0)
    assert b"\033[2J" not in terminal.shown and b"\a" not in terminal.shown

    terminal = Terminal()
    terminal.await_text(b"PREFIX")
    terminal.process.send_signal(signal.SIGTERM)
    terminal.await_end(-signal.SIGTERM)


globals()[sys.argv[1]]()
