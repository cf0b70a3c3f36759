"""The cases of memory.sh."""
import base64
import concurrent.futures
import contextlib
import json
import os
import random
import shutil
import socket
import threading
import zlib

from cases import PIDS, TIMEOUT, case, connect, follower, leader, own_megabytes, plain, run, same, status, until
from client import Failure, Gateway, Grpc, below, to_json

MEMORY_MAX_MB = 128
KEYS = [b"k/%05d" % i for i in range(int(os.environ["RAFTD_TEST_MEGABYTES"]))]
NOISE = random.randbytes(1000 * 1000)
ALL = below(b"k/")
ANSWERED = 60  # keys; they fit the answer of a write
UNAVAILABLE, INTERNAL = 14, 13
STALLED = 200  # watches whose clients never read
threads = concurrent.futures.ThreadPoolExecutor(20)


def value_of(key):
    return key + NOISE[len(key) + int(key[2:]) % 3:]  # base64 ends in each of its three ways


# ---- the members' memory ----

@contextlib.contextmanager
def little_memory(what):
    def sample():
        while not has_ended.wait(0.01):
            peaks[:] = map(max, peaks, map(own_megabytes, PIDS.values()))

    peaks, has_ended = [0] * len(PIDS), threading.Event()
    sampler = threads.submit(sample)
    try:
        yield
        until(lambda: len({status(port)["applied"] for port in PIDS}) == 1)
    finally:
        has_ended.set()
        sampler.result()
        os.write(2, f"{what}: the members took {peaks} MB\n".encode())
    assert 0 < max(peaks) < MEMORY_MAX_MB, f"the members took {peaks} MB"


# ---- watches: each reader returns the keys that came, with the checksums of their values ----

def summary_of(key, value, previous):
    return key, zlib.crc32(value or b""), zlib.crc32(previous or b"")


def read_grpc(stream, in_fragments):
    summaries = []
    while True:
        answer = next(stream)
        assert answer.events, answer
        summaries += [summary_of(event.kv.key, event.kv.value, event.prev_kv and event.prev_kv.value)
                      for event in answer.events]
        if not answer.fragment:
            return summaries
        assert in_fragments and len(answer.events) == 1


def open_http(port, path, body, segment_bytes):
    """The lines of the answer, with the framing of its chunks."""
    client = socket.socket()
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, segment_bytes)
    client.settimeout(TIMEOUT)
    client.connect(("127.0.0.1", port))
    client.sendall(f"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
    with client:
        lines = client.makefile("rb")
    assert b" 200 " in lines.readline()
    while lines.readline().strip():
        pass
    return lines


def pieces_of_chunk(lines):
    left = int(lines.readline(), 16)
    while left > 0:
        piece = lines.read(min(left, 1 << 20))
        assert piece, "the answer is cut"
        left -= len(piece)
        yield piece
    same(lines.read(2), b"\r\n")


def read_result(lines):
    """Some clients of the gateway need each line as one chunk."""
    return json.loads(b"".join(pieces_of_chunk(lines)))["result"]


def open_gateway(port, segment_bytes=0):
    """With small segments the kernel buffers little for a client that does not read."""
    lines = open_http(port, "/v3/watch", to_json({"create_request": {**ALL, "prev_kv": True}}), segment_bytes)
    assert read_result(lines)["created"]
    return lines


def read_gateway(lines):
    def field(event, record, name):
        return base64.b64decode(event.get(record, {}).get(name, ""))

    return [summary_of(field(event, "kv", "key"), field(event, "kv", "value"), field(event, "prev_kv", "value"))
            for event in read_result(lines)["events"]]


def checksum_of_line(lines):
    checksum = 0
    for piece in pieces_of_chunk(lines):
        checksum = zlib.crc32(piece, checksum)
    return checksum


def open_plain(port):
    connection = connect(port)
    connection.request("GET", f"/db/?prefix=k/&watch&since={status(port)['applied']}")
    return connection.getresponse()


def read_plain(lines):
    """The keys up to the end of their revision, or None if the watch is gone."""
    keys = []
    for line in map(json.loads, lines):
        if "gone" in line:
            return None
        if "key" in line:
            keys.append(line["key"].encode())
        elif keys:
            return keys


@contextlib.contextmanager
def watches_that_get(expected, port, gateways, in_fragments):
    """The body of the `with` makes one revision with these events."""
    with contextlib.ExitStack() as stack:
        stream = stack.enter_context(Grpc(port).watch(**ALL, prev_kv=True, fragment=in_fragments))
        parsed, *others = [stack.enter_context(open_gateway(port)) for _ in range(gateways)]
        lines = stack.enter_context(open_plain(port))
        for _ in range(STALLED):
            stack.enter_context(open_gateway(port, segment_bytes=1000))
        yield
        readers = [threads.submit(read_grpc, stream, in_fragments), threads.submit(read_gateway, parsed)]
        keys, checksums = threads.submit(read_plain, lines), threads.map(checksum_of_line, others)
        same(len(set(checksums)), min(len(others), 1))
        for reader in readers:
            same(sorted(reader.result()), expected)
        same(sorted(keys.result()), KEYS)


def deletions():
    return [summary_of(key, None, value_of(key)) for key in KEYS]


# ---- requests, which time out on a busy machine while a large revision is applied ----

def attempt(function, **fields):
    """None if it has timed out."""
    try:
        return function(**fields)
    except Failure as error:
        same(error.args[0], UNAVAILABLE)


def patiently(function, **fields):
    return until(lambda: attempt(function, **fields))


def last_revision():
    return patiently(Grpc(leader()).range, key=b"k").revision


def count_keys(client, **more):
    return patiently(client.range, **ALL, count_only=True, **more).count or 0


def undo_deletion():
    client = Grpc(leader())
    until(lambda: count_keys(client) < len(KEYS))
    path = f"/undo?revision={last_revision()}"
    until(lambda: plain(leader(), "POST", path + "&dry-run").status == 200)
    assert plain(leader(), "POST", path).status in (200, 503, 504)


def delete_and_undo(what, function, **fields):
    """The answer, or the status of an error."""
    def once():
        with little_memory(what):
            try:
                outcome = function(**fields)
            except Failure as error:
                outcome = error.args[0]
        undo_deletion()
        until(lambda: count_keys(Grpc(leader())) == len(KEYS))
        return outcome != UNAVAILABLE and outcome

    return until(once)


@contextlib.contextmanager
def all_or_nothing():
    def count_until_end():
        while not has_ended.wait(0.02):
            counts.add(count_keys(client, serializable=True))

    client, counts, has_ended = Grpc(follower()), set(), threading.Event()
    reader = threads.submit(count_until_end)
    try:
        yield
    finally:
        has_ended.set()
    reader.result()
    assert counts <= {0, len(KEYS)}, counts


# ---- answers with many keys ----

def summaries_of(kvs):
    return [summary_of(kv.key, kv.value, None) for kv in kvs]


def records(keys):
    return [summary_of(key, value_of(key), None) for key in keys]


def size_of_answer(port, method, path, body=None):
    with contextlib.closing(connect(port)) as connection:
        connection.request(method, path, body)
        answer = connection.getresponse()
        same(answer.status, 200)
        return sum(map(len, iter(lambda: answer.read(1 << 20), b"")))


# ---- the cases, of which each needs what the one before has left ----

@case()
def ended_watches_return_their_memory():
    """This case comes first, while the heap has no gaps."""
    port, count = leader(), 10000
    with Grpc(port).stream("watch") as stream:
        for i in range(count):
            stream.send(create_request={"key": b"w/%d" % i})
        assert not any(next(stream).canceled for _ in range(count))
        with_watches = own_megabytes(PIDS[port])
    until(lambda: own_megabytes(PIDS[port]) <= with_watches - 3)


@case()
def the_keys_are_written():
    client = Grpc(leader())
    for key in KEYS:
        patiently(client.put, key=key, value=value_of(key))
    same(count_keys(client), len(KEYS))
    with contextlib.closing(connect(leader())) as connection, open(os.environ["DIR"] + "/backup", "wb") as backup:
        connection.request("GET", "/backup")
        shutil.copyfileobj(connection.getresponse(), backup)


@case()
def reads_of_many_keys_take_little_memory():
    port, some = leader(), {"key": KEYS[0], "range_end": KEYS[ANSWERED]}
    with little_memory("reads"):
        assert size_of_answer(port, "POST", "/v3/kv/range", to_json(ALL)) > len(KEYS) * len(NOISE)
        by_value = patiently(Gateway(port).range, **some, sort_target="VALUE", sort_order="DESCEND")
        same(summaries_of(by_value.kvs), records(KEYS[:ANSWERED])[::-1])


@case(Gateway, Grpc)
def a_deletion_with_previous_values_takes_little_memory(kind):
    """The gateway's is forwarded. Each member has one copy of an answer, in protobuf."""
    keys, port = KEYS[:ANSWERED], follower() if kind is Gateway else leader()
    deletion = {"request_delete_range": {"key": keys[0], "range_end": KEYS[ANSWERED], "prev_kv": True}}
    answer = delete_and_undo("previous values", kind(port).txn, success=[deletion])
    same(summaries_of(answer.responses[0].response_delete_range.prev_kvs), records(keys))


@case()
def an_answer_that_is_too_large_takes_little_memory():
    same(delete_and_undo("too large", Gateway(leader()).delete, **ALL, prev_kv=True), INTERNAL)


@case()
def a_deletion_takes_little_memory():
    watches = watches_that_get(deletions(), leader(), gateways=6, in_fragments=False)
    with little_memory("deletion"), watches, all_or_nothing():
        attempt(Gateway(leader()).delete, **ALL)


@case()
def an_undo_takes_little_memory():
    puts = [summary_of(key, value_of(key), None) for key in KEYS]
    watches = watches_that_get(puts, follower(), gateways=1, in_fragments=True)
    with little_memory("undo"), watches, all_or_nothing():
        undo_deletion()


@case()
def the_history_of_a_large_revision_takes_little_memory():
    port = leader()
    path = f"/history/?revision={last_revision()}&limit={min(len(KEYS), 1000)}"
    with little_memory("history"):
        assert size_of_answer(port, "GET", path) > min(len(KEYS), 1000) * len(NOISE)


@case()
def a_revocation_takes_little_memory():
    client = Grpc(leader())
    lease = patiently(client.grant, TTL=36000).ID
    for key in KEYS:
        patiently(client.put, key=key, ignore_value=True, lease=lease)
    with little_memory("revocation"), open_gateway(follower()) as lines, all_or_nothing():
        attempt(client.revoke, ID=lease)
        same(sorted(read_gateway(lines)), deletions())


@case()
def a_restore_takes_little_memory_and_ends_the_watches():
    port = leader()
    cluster = json.loads(plain(port, "GET", "/cluster").body)["cluster"]
    with little_memory("restore"), contextlib.ExitStack() as stack, all_or_nothing():
        gateways = [stack.enter_context(open_gateway(port)) for _ in range(6)]
        stream = stack.enter_context(Grpc(port).watch(**ALL, prev_kv=True))
        lines = stack.enter_context(open_plain(port))
        backup = stack.enter_context(open(os.environ["DIR"] + "/backup", "rb"))
        headers = {"If-Match": f'"{cluster}"', "Content-Length": os.path.getsize(backup.name)}
        assert plain(port, "PUT", "/backup", backup, headers).status in (200, 503, 504)
        assert all("compact_revision" in read_result(gateway) for gateway in gateways)
        assert next(stream).compact_revision
        same(read_plain(lines), None)
    same(count_keys(Grpc(port)), len(KEYS))


run()
