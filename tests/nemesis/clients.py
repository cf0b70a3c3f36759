"""clients.py -- clients that use the cluster during the faults, and record a history.

Each write has a unique value: its body begins with a unique number. Outcomes are those that raftd
promises: 503, 429 and 507 mean not applied; 504 and a broken connection mean unknown."""
import base64
import collections
import json
import random
import select
import socket
import threading
import time
import urllib.parse

from members import CLIENT_PORT

# The result of an operation: a line of the history. kind: read set delete set-if; outcome: done
# refused unknown never.
Operation = collections.namedtuple("Operation", "key kind outcome existed value expected invoked returned index")

REGISTERS, LISTS = 8, 2
EPOCH_S = 20  # new keys from time to time: a history that can be searched, a list that stays short
LARGE = 33 * 1024  # a store has a separate table for values above 32 KiB
NEVER_APPLIED = (503, 429, 507)
IDS = 1000  # clients, for their values to differ


def filler_of(number):
    """The rest of a large value. It compresses to almost nothing, to half its size, or not at all."""
    kind = number // IDS % 3
    if kind == 0:
        return str(number % 10) * LARGE
    noise = base64.b64encode(random.Random(number).randbytes(LARGE * 3 // 4)).decode()
    return noise * 2 if kind == 1 else noise


class NotSent(Exception):
    pass


class Answer:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    def index(self, name="etag"):
        text = self.headers.get(name, "").strip('"')
        return int(text) if text.isdigit() else 0


class Connection:
    """A minimal HTTP client for raftd's answers; http.client is several times slower."""

    credentials = ""  # a header line for requests that have none, once clients are checked

    def __init__(self, host, stopping=None):
        self.stopping = stopping  # an event that ends the waiting for an answer
        try:
            self.socket = socket.create_connection((host, CLIENT_PORT), 1)
        except OSError as e:
            raise NotSent from e
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.rest = b""

    def receive(self, until):
        while self.stopping and not select.select([self.socket], [], [], 0.1)[0]:
            if self.stopping.is_set() or time.monotonic() > until:
                raise TimeoutError
        self.socket.settimeout(max(0.001, until - time.monotonic()))
        got = self.socket.recv(65536)
        if not got:
            raise ConnectionError("closed")
        self.rest += got

    def take(self, size, until):
        while len(self.rest) < size:
            self.receive(until)
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def take_up_to(self, end, until):
        while end not in self.rest:
            self.receive(until)
        taken, self.rest = self.rest.split(end, 1)
        return taken

    def chunks(self, until):
        while chunk := self.take(int(self.take_up_to(b"\r\n", until), 16) + 2, until)[:-2]:
            yield chunk

    def lines(self, until):
        """The whole lines of a chunked body, as they come."""
        begun = b""
        for chunk in self.chunks(until):
            *lines, begun = (begun + chunk).split(b"\n")
            yield from lines

    def ask(self, method, path, headers, body, until):
        answer = self.begin(method, path, headers, body, until)
        if answer.headers.get("transfer-encoding") == "chunked":
            answer.body = b"".join(self.chunks(until))
        return answer

    def begin(self, method, path, headers, body, until):
        """Sends a request and reads the answer, except for a chunked body."""
        if "Authorization:" not in headers:
            headers += self.credentials
        head = f"{method} {path} HTTP/1.1\r\nHost: raftd\r\nContent-Length: {len(body)}\r\n{headers}\r\n".encode()
        self.socket.settimeout(max(0.001, until - time.monotonic()))
        self.socket.sendall(head + body)
        lines = self.take_up_to(b"\r\n\r\n", until).decode("latin-1").split("\r\n")
        fields = dict((name.lower(), value.strip()) for name, _, value in (line.partition(":") for line in lines[1:]))
        body = self.take(int(fields.get("content-length", 0)), until)
        return Answer(int(lines[0].split()[1]), fields, body)


class Caller(threading.Thread):
    """The connections and unique values of one client."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(name=f"client {number}", daemon=True)
        self.cluster, self.number, self.wrong = cluster, number, wrong
        self.rng = random.Random(f"{seed} client {number}")
        self.count = 0
        self.began = time.monotonic()
        self.stopping = threading.Event()
        self.connections = {}
        self.leader = None
        self.history = []

    def ask(self, member, method, path, headers, body, until):
        """An answer; NotSent: the request was not sent; OSError, ValueError: unknown outcome."""
        # Unconditional requests are sent together: a member's event loop takes over connections
        # with many of them only.
        kind = (member, headers == "")
        connection = self.connections.pop(kind, None) or Connection(member.real)
        try:
            if self.rng.random() < 0.005:
                until = time.monotonic() + 0.002  # gone before the answer
            answer = connection.ask(method, path, headers, body, until)
        except BaseException:
            connection.socket.close()
            raise
        if answer.headers.get("connection", "").lower() == "close" or self.rng.random() < 0.03:
            connection.socket.close()
        else:
            self.connections[kind] = connection
        return answer

    def write(self, method, path, headers, body, until):
        """The last answer, or the outcome without one: "unknown" or "never"."""
        member = self.leader if self.leader and self.rng.random() < 0.9 else self.rng.choice(self.cluster.inside())
        self.leader = None
        for _ in range(4):
            try:
                answer = self.ask(member, method, path, headers, body, until)
            except NotSent:
                return "never"
            except (OSError, ValueError):
                return "unknown"
            if answer.status != 307:
                if answer.status < 500:
                    self.leader = member
                return answer
            member = self.cluster.at(urllib.parse.urlsplit(answer.headers["location"]).hostname)
            if member is None:
                return "never"
        return "never"

    def deadline(self):
        return time.monotonic() + self.rng.choice((0.3, 1, 3, 8))

    def hang_up(self):
        for connection in self.connections.values():
            connection.socket.close()

    def next_number(self):
        self.count += 1
        return self.count * IDS + self.number

    def body_of(self, number, rest=""):
        if not rest and self.rng.random() < 0.02:
            rest = filler_of(number)
        return f"{number} {rest}".encode()


class Client(Caller):
    """Reads and writes single keys."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.known = {}  # key: (index, number, body) as last seen
        self.once = {}  # key: number that it must have at the end
        self.appended = {}  # key of a list: numbers that it must hold

    def run(self):
        while not self.stopping.is_set():
            epoch = int((time.monotonic() - self.began) / EPOCH_S)
            key = f"r{epoch}.{self.rng.randrange(REGISTERS)}"
            chance = self.rng.random()
            if chance < 0.40:
                self.read(key)
            elif chance < 0.60:
                self.change(key, "set")
            elif chance < 0.68:
                self.change(key, "delete")
            elif chance < 0.84:
                self.change(key, "set-if")
            elif chance < 0.92:
                self.append(f"l{epoch}.{self.rng.randrange(LISTS)}")
            elif chance < 0.97:
                self.write_once()
            else:
                self.write_many()
            self.stopping.wait(self.rng.random() * 0.01)
        self.hang_up()

    def split_value(self, key, body):
        """The number at the start of a value; the rest must be what was written with it."""
        number, _, rest = body.decode(errors="replace").partition(" ")
        if not number.isdigit() or (rest and key[0] != "l" and rest != filler_of(int(number))):
            self.wrong(f"{key} has a value that nobody wrote: {body[:60]}... ({len(body)} bytes)")
            return 0, ""
        return int(number), rest

    def note(self, key, kind, outcome, invoked, value=0, expected=0, existed=False, index=0):
        returned = time.monotonic_ns()
        self.history.append(Operation(key, kind, outcome, int(existed), value, expected, invoked, returned, index))

    def send_read(self, member, key, until):
        return self.ask(member, "GET", f"/db/{key}", "", b"", until)

    def send_change(self, key, kind, index, body):
        """As `write`. The condition of "set-if" is that index; 0: the key is not there."""
        headers = ""
        if kind == "set-if":
            headers = f'If-Match: "{index}"\r\n' if index else "If-None-Match: *\r\n"
        return self.write("DELETE" if kind == "delete" else "PUT", f"/db/{key}", headers, body, self.deadline())

    def read(self, key, member=None, until=None):
        """True: there was an answer."""
        member = member or self.rng.choice(self.cluster.inside())
        invoked = time.monotonic_ns()
        try:
            answer = self.send_read(member, key, until or self.deadline())
        except (NotSent, OSError, ValueError):
            return False
        if answer.status == 200:
            number, rest = self.split_value(key, answer.body)
            self.known[key] = (answer.index(), number, rest)
            self.note(key, "read", "done", invoked, value=number, index=answer.index())
        elif answer.status == 404:
            self.known.pop(key, None)
            self.note(key, "read", "done", invoked)
        elif answer.status not in (503, 504):
            self.wrong(f"GET {key} of member {member.number}: {answer.status} {answer.body[:200]}")
        return answer.status in (200, 404)

    def change(self, key, kind, rest=""):
        """One write; True: acknowledged."""
        number = 0 if kind == "delete" else self.next_number()
        index, expected, _ = self.known.get(key, (0, 0, ""))
        if kind != "set-if":
            expected = 0
        invoked = time.monotonic_ns()
        body = b"" if kind == "delete" else self.body_of(number, rest)
        answer = self.send_change(key, kind, index, body)
        outcome, existed, index = answer, False, 0
        if isinstance(answer, Answer):
            outcome = self.outcome_of(answer, kind, key)
            existed = answer.status == 204
            if outcome == "done" and answer.status != 404:
                index = answer.index("raftd-index") if kind == "delete" else answer.index()
        self.note(key, kind, outcome, invoked, number, expected, existed, index)
        self.known.pop(key, None)
        if outcome == "done" and kind != "delete":
            self.known[key] = (index, number, rest)
        return outcome == "done"

    def outcome_of(self, answer, kind, key):
        if answer.status in (201, 204) or (answer.status == 404 and kind == "delete"):
            return "done"
        if answer.status == 412 and kind == "set-if":
            return "refused"
        if answer.status in NEVER_APPLIED:
            return "never"
        if answer.status != 504:
            self.wrong(f"{kind} {key}: {answer.status} {answer.body[:200]}")
        return "unknown"

    def append(self, key):
        """Appends its number to a list, by a conditional write."""
        if key not in self.known and not self.read(key):
            return
        rest = self.known.get(key, (0, 0, ""))[2]
        number = self.count * IDS + IDS + self.number  # the one that change() takes next
        if self.change(key, "set-if", f"{rest},{number}"):
            self.appended.setdefault(key, []).append(number)

    def write_many(self):
        """A bulk write of its own keys: as many as the answer says must be there."""
        numbers = [self.next_number() for _ in range(self.rng.choice((2, 10, 50)))]
        lines = "".join(json.dumps({"key": f"o{n}", "value": f"{n} "}) + "\n" for n in numbers)
        answer = self.write("POST", "/db/", "Content-Type: application/x-ndjson\r\n", lines.encode(), self.deadline())
        if isinstance(answer, Answer):
            written = int(answer.headers.get("raftd-written", 0))
            self.once.update((f"o{n}", n) for n in numbers[:written])
            if answer.status == 200 and written != len(numbers):
                self.wrong(f"POST /db/ with {len(numbers)} lines: 200, and {written} are written")

    def write_once(self):
        """Repeats a write of its own key until the outcome is known: the key must have this value."""
        number = self.next_number()
        key = f"o{number}"
        while not self.stopping.is_set():
            answer = self.write("PUT", f"/db/{key}", "If-None-Match: *\r\n", self.body_of(number), self.deadline())
            if isinstance(answer, Answer) and answer.status in (201, 412):
                self.once[key] = number
                return
            self.stopping.wait(0.05)
