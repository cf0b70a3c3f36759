#!/usr/bin/env python3
"""The clients of scripts/bench/sharing.sh. Each reads its token from TOKEN.

sharing.py lister PORT SECONDS     keeps 80 listings of lister/ running, at 800 KB/s each
sharing.py leaker PORT SECONDS     opens 500 long polls a second, and closes only those that end
sharing.py filler PORT SECONDS     writes 200 values of 4 KB a second to filler/, which is full
sharing.py modest PORT SECONDS     reads, writes, lists and locks in turn; prints each call's name,
                                   its milliseconds, and 1 if it has failed

The first three print how many of their requests were refused.
"""
import http.client
import os
import resource
import select
import socket
import sys
import time

role, port, end = sys.argv[1], int(sys.argv[2]), time.monotonic() + int(sys.argv[3])
HEADERS = {"Authorization": "Bearer " + os.environ["TOKEN"], "Accept": "application/x-ndjson"}


def begin_get(path, more=""):
    lines = "".join(f"{name}: {value}\r\n" for name, value in HEADERS.items())
    s = socket.create_connection(("127.0.0.1", port))
    s.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{lines}{more}\r\n".encode())
    s.setblocking(False)
    return s


def call(connection, method, path, body=None, **headers):
    try:
        connection.request(method, path, body, {**HEADERS, **headers})
        answer = connection.getresponse()
        answer.read()
        return answer.status
    except (OSError, http.client.HTTPException):
        connection.close()
        return 0


def lister():
    listings, refused = set(), 0
    while time.monotonic() < end:
        listings.update(begin_get("/db/?prefix=lister/") for _ in range(min(4, 80 - len(listings))))
        for s in list(listings):
            try:
                data = s.recv(80000)
            except BlockingIOError:
                continue
            refused += data.startswith((b"HTTP/1.1 4", b"HTTP/1.1 5"))
            if not data:
                listings.remove(s)
                s.close()
        time.sleep(0.1)
    print(refused)


def leaker():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    polls, poll, refused = {}, select.epoll(), 0
    while time.monotonic() < end:
        for _ in range(5):
            s = begin_get("/db/leaker/missing?wait=10m", 'If-None-Match: "0"\r\n')
            polls[s.fileno()] = s
            poll.register(s, select.EPOLLIN)
        for fd, _ in poll.poll(0):
            polls.pop(fd).close()
            refused += 1
        time.sleep(0.01)
    print(refused)


def filler():
    connection, refused = http.client.HTTPConnection("127.0.0.1", port), 0
    while time.monotonic() < end:
        refused += call(connection, "PUT", f"/db/filler/{time.time_ns()}", os.urandom(4096)) == 507
        time.sleep(0.005)
    print(refused)


def modest():
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    calls = {
        "write": lambda: call(connection, "PUT", "/db/modest/key", b"v" * 100) in (201, 204),
        "read": lambda: call(connection, "GET", "/db/modest/key") == 200,
        "listing": lambda: call(connection, "GET", "/db/?prefix=modest/") == 200,
        "lock": lambda: (call(connection, "PUT", "/db/modest/lock?ttl=30", b"me", **{"If-None-Match": "*"}) == 201
                         and call(connection, "DELETE", "/db/modest/lock") == 204),
        "connect": lambda: call(http.client.HTTPConnection("127.0.0.1", port, timeout=5), "GET", "/livez") == 200,
    }
    while time.monotonic() < end:
        for name, function in calls.items():
            began = time.monotonic()
            has_failed = not function()
            print(name, f"{1000 * (time.monotonic() - began):.3f}", int(has_failed))
            time.sleep(0.001)


{"lister": lister, "leaker": leaker, "filler": filler, "modest": modest}[role]()
