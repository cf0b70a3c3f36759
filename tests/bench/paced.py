#!/usr/bin/env python3
"""Clients that keep a pace, for scripts/bench/scale.sh. Each prints "ready" when it begins.

paced.py watch PORT SECONDS COUNT   opens so many watches and changes their key twice a second;
                                    prints the median of the ms from the PUT until this process
                                    has read the change from all of them
paced.py reach PORT SECONDS COUNT   the same, until the last socket has it, by the kernel's time
                                    stamps; this process reads later, and leaves the processors to
                                    the server, as clients on other machines would
paced.py send 0 SECONDS COUNT       the reference for that, without raftd: the ms of one send on
                                    each of so many connections
paced.py renew PORT SECONDS COUNT   writes so many keys with a time to live and renews each every
                                    10 s, evenly; prints the renewals a second
"""
import resource
import select
import socket
import statistics
import struct
import sys
import time

SO_TIMESTAMPNS = 35
port, seconds, count = map(int, sys.argv[2:])
poll, sockets = select.epoll(), {}


def request(line, body=b""):
    return (b"%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nContent-Length: %d\r\n\r\n%s"
            % (line, len(body), body))


def connect():
    s = socket.create_connection(("127.0.0.1", port))
    sockets[s.fileno()] = s
    poll.register(s, select.EPOLLIN)
    return s


def receive(s):
    return s.recv(4096) or sys.exit("the server closed a connection")


def ask(s, line, body=b""):
    s.sendall(request(line, body))
    assert receive(s).startswith(b"HTTP/1.1 20")


def open_watches():
    watches = []
    for _ in range(count):
        watches.append(s := connect())
        s.sendall(request(b"GET /db/?prefix=watched&watch"))
        while b"revision" not in receive(s):
            pass
    print("ready", flush=True)
    return watches


def arrival(s):
    """Of the change; the line of a revision may come before."""
    while True:
        data, stamps, _, _ = s.recvmsg(4096, 64)
        assert data, "the server closed a connection"
        if b"watched" in data:
            whole, ns = struct.unpack("qq", stamps[0][2])
            return whole + ns / 1e9


def reach():
    watches, writer, took = open_watches(), connect(), []
    for s in watches:
        s.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    for _ in range(2 * seconds):
        time.sleep(0.1)
        began = time.time()
        ask(writer, b"PUT /db/watched", b"v" * 256)
        time.sleep(0.3)
        took.append(max(map(arrival, watches)) - began)
    print(1000 * statistics.median(took))


def watch():
    open_watches()
    writer, took = connect(), []
    for _ in range(2 * seconds):
        began, left = time.monotonic(), count
        ask(writer, b"PUT /db/watched", b"v" * 256)
        while left > 0:
            time.sleep(0.002)  # else each send wakes this process, at the server's cost
            events = poll.poll(10) or sys.exit("a change did not come")
            left -= sum(b"watched" in receive(sockets[fd]) for fd, _ in events)
        took.append(time.monotonic() - began)
        time.sleep(max(0, 0.5 - took[-1]))
    print(1000 * statistics.median(took))


def send():
    listener, took = socket.create_server(("127.0.0.1", 0)), []
    pairs = [(socket.create_connection(listener.getsockname()), listener.accept()[0]) for _ in range(count)]
    print("ready", flush=True)
    for _ in range(2 * seconds):
        began = time.monotonic()
        for _, sender in pairs:
            sender.send(b"v" * 330)
        took.append(time.monotonic() - began)
        for receiver, _ in pairs:
            receive(receiver)
        time.sleep(0.4)
    print(1000 * statistics.median(took))


def renew():
    idle, sent = [connect() for _ in range(256)], 0
    ask(idle[0], b"POST /db/", b"".join(b'{"key":"session-%d","value":"","ttl":30}\n' % i for i in range(count)))
    time.sleep(1)  # the members commit these keys
    print("ready", flush=True)
    began = time.monotonic()
    while (passed := time.monotonic() - began) < seconds:
        while idle and sent < passed * count / 10:
            idle.pop().sendall(request(b"PATCH /db/session-%d" % (sent * 7919 % count)))
            sent += 1
        time.sleep(0.0005)
        for fd, _ in poll.poll(0):
            assert receive(sockets[fd]).startswith(b"HTTP/1.1 204")
            idle.append(sockets[fd])
    print(sent / seconds)


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
{"watch": watch, "reach": reach, "send": send, "renew": renew}[sys.argv[1]]()
