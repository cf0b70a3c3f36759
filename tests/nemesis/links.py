"""links.py -- the network between members: a proxy process that forwards their connections, with faults.

Member N listens at the address real(N), and advertises public(N), where the proxy listens. All are
loopback addresses (Linux has sixteen million), so neither root nor free ports are needed. The
sender is known by the name in its hello, or in its request to join.

The rules are for each direction of each pair of members: "1>2" is from member 1 to member 2,
whichever of them opened the connection.
    cut     nothing passes; bytes arrive late or never
    refuse  connections are reset, old and new; this rule may also be for an advertised address
    delay   milliseconds, plus a random time of up to as much again
    rate    bytes a second
    lose    the probability, for each piece, that the connection breaks in the middle of it
"""
import collections
import errno
import heapq
import json
import os
import random
import re
import selectors
import signal
import socket
import struct
import time

QUEUE_BYTES = 256 * 1024  # what is on its way; the sender waits with the rest
GREETING_BYTES = 4096
NAME = re.compile(rb"member-(\d+)\.")


class Pipe:
    """One direction of a connection."""

    def __init__(self, source, sink):
        self.source, self.sink = source, sink
        self.link = None
        self.queue = collections.deque()  # (when it may go on, bytes)
        self.size = 0
        self.last = self.timer = 0.0
        self.ended = False
        self.told_end = False


class Connection:
    def __init__(self, client, server, target):
        self.client, self.server, self.target = client, server, target
        self.there, self.back = Pipe(client, server), Pipe(server, client)
        self.address = client.getsockname()[0]
        self.greeting = b""
        self.closed = False

    def name(self, source):
        self.there.link = f"{source}>{self.target}"
        self.back.link = f"{self.target}>{source}"


def reset(sock):
    """Closes it with a reset, which the peer sees as an error."""
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    except OSError:
        pass
    sock.close()


class Proxy:
    def __init__(self, control, listeners, seed):
        """listeners: (socket, member, address of that member)"""
        self.control = control
        self.rng = random.Random(seed)
        self.rules = {}
        self.selector = selectors.DefaultSelector()
        self.connections = set()
        self.timers = []
        self.serial = 0
        self.commands = b""
        self.selector.register(control, selectors.EVENT_READ, None)
        for sock, member, address in listeners:
            sock.setblocking(False)
            self.selector.register(sock, selectors.EVENT_READ, (member, address))

    def run(self):
        while True:
            wait = max(0.0, self.timers[0][0] - time.monotonic()) if self.timers else None
            for key, events in self.selector.select(wait):
                if key.fileobj is self.control:
                    if not self.take_command():
                        return
                elif isinstance(key.data, tuple):
                    self.accept(key.fileobj, *key.data)
                elif not key.data.closed:
                    self.move(key.data, key.fileobj, events)
            while self.timers and self.timers[0][0] <= time.monotonic():
                connection = heapq.heappop(self.timers)[2]
                if not connection.closed:
                    self.go_on(connection)

    def take_command(self):
        got = self.control.recv(65536)
        if not got:
            return False
        self.commands += got
        *lines, self.commands = self.commands.split(b"\n")
        for line in lines:
            old, self.rules = self.rules, json.loads(line)
            for c in list(self.connections):
                was_cut = any(old.get(p.link, {}).get("cut") for p in (c.there, c.back))
                if self.refused(c) or (was_cut and self.rng.random() < 0.5):
                    self.close(c)  # a partition outlasts half of the connections
                else:
                    self.go_on(c)
            self.control.sendall(b"\n")
        return True

    def refused(self, c):
        return any(self.rules.get(key, {}).get("refuse") for key in (c.there.link, c.back.link, c.address))

    def accept(self, listener, member, address):
        try:
            client, _ = listener.accept()
        except OSError:
            return
        server = socket.socket()
        for sock in (client, server):
            sock.setblocking(False)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if server.connect_ex(address) not in (0, errno.EINPROGRESS):
            reset(client)
            server.close()
            return
        c = Connection(client, server, member)
        self.connections.add(c)
        self.selector.register(client, selectors.EVENT_READ, c)
        self.selector.register(server, selectors.EVENT_READ, c)

    def close(self, c):
        if not c.closed:
            c.closed = True
            self.connections.discard(c)
            for sock in (c.client, c.server):
                self.wait_for(sock, 0, c)
                reset(sock)

    def wait_for(self, sock, events, c):
        key = self.selector.get_map().get(sock)
        if events == 0:  # epoll would still tell of a connection that broke, again and again
            if key is not None:
                self.selector.unregister(sock)
        elif key is None:
            self.selector.register(sock, events, c)
        elif key.events != events:
            self.selector.modify(sock, events, c)

    def move(self, c, sock, events):
        pipe = c.there if sock is c.client else c.back
        try:
            if events & selectors.EVENT_READ:
                self.read(c, pipe)
        except BlockingIOError:
            pass
        except OSError:
            self.close(c)
        if not c.closed:
            self.go_on(c)

    def read(self, c, pipe):
        got = pipe.source.recv(65536)
        if not got:
            pipe.ended = True
        elif pipe is c.there and pipe.link is None:
            self.greet(c, got)
        else:
            self.queue(c, pipe, got)

    def greet(self, c, got):
        """Bytes before the name pass; the rules apply as soon as the name is known."""
        c.greeting += got
        found = NAME.search(c.greeting)
        if found or len(c.greeting) > GREETING_BYTES:
            c.name(int(found.group(1)) if found else 0)
        if self.refused(c):
            self.close(c)
        else:
            self.queue(c, c.there, got)

    def queue(self, c, pipe, got):
        rule = self.rules.get(pipe.link, {})
        if rule.get("lose") and self.rng.random() < rule["lose"]:
            try:
                pipe.sink.send(got[:self.rng.randrange(len(got) + 1)])
            except OSError:
                pass
            self.close(c)
            return
        due = time.monotonic()
        if rule.get("delay"):
            due += rule["delay"] / 1000 * (1 + self.rng.random())
        pipe.last = max(due, pipe.last)
        if rule.get("rate"):
            pipe.last += len(got) / rule["rate"]
        pipe.queue.append((pipe.last, got))
        pipe.size += len(got)

    def go_on(self, c):
        """Sends the pieces that are due; returns the events to wait for."""
        waits = {c.client: 0, c.server: 0}
        try:
            for pipe in (c.there, c.back):
                cut = self.rules.get(pipe.link, {}).get("cut")
                if not cut and self.send(c, pipe):
                    waits[pipe.sink] |= selectors.EVENT_WRITE
                if not pipe.ended and pipe.size < QUEUE_BYTES and not cut:
                    waits[pipe.source] |= selectors.EVENT_READ
        except OSError:
            self.close(c)
            return
        if c.there.told_end and c.back.told_end:
            self.close(c)
            return
        for sock, events in waits.items():
            self.wait_for(sock, events, c)

    def send(self, c, pipe):
        """True: the receiver accepts no more for now."""
        now = time.monotonic()
        while pipe.queue:
            due, data = pipe.queue[0]
            if due > now:
                if pipe.timer != due:
                    pipe.timer = due
                    self.serial += 1
                    heapq.heappush(self.timers, (due, self.serial, c))
                return False
            try:
                sent = pipe.sink.send(data)
            except BlockingIOError:
                return True
            pipe.size -= sent
            if sent < len(data):
                pipe.queue[0] = (due, data[sent:])
            else:
                pipe.queue.popleft()
        if pipe.ended and not pipe.told_end:
            pipe.told_end = True
            pipe.sink.shutdown(socket.SHUT_WR)
        return False


class Links:
    """The driver's side: starts the process, and sends it rules."""

    def __init__(self, routes, seed):
        """routes: (advertised address, member, address where it listens)"""
        listeners = []
        for told, member, address in routes:
            sock = socket.socket()
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.bind(told)
            sock.listen(128)
            listeners.append((sock, member, address))
        self.rules = {}
        self.control, other = socket.socketpair()
        self.pid = os.fork()
        if self.pid == 0:
            signal.signal(signal.SIGINT, signal.SIG_IGN)
            status = 1
            try:
                self.control.close()
                Proxy(other, listeners, seed).run()
                status = 0
            finally:
                os._exit(status)
        other.close()
        for sock, _, _ in listeners:
            sock.close()

    def set(self, rules):
        """Returns when the process applies them."""
        if rules != self.rules:
            self.rules = rules
            self.control.sendall(json.dumps(rules).encode() + b"\n")
            if self.control.recv(1) != b"\n":
                raise RuntimeError("the process of the links has ended")

    def close(self):
        self.control.close()
        os.waitpid(self.pid, 0)
