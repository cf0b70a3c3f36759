"""The cases of write-responses.sh."""
import concurrent.futures
import contextlib
import json
import os
import re
import socket
import struct
import time

from cases import PIDS, PORTS, TIMEOUT, case, connect, follower, frozen, leader, own_megabytes, plain, run, same, until
from client import MIB, Failure, Gateway, Grpc, below, encode, failure, fresh, grpc_path, to_json

BUDGET_MB = int(os.environ["RAFTD_TEST_MEGABYTES"])
CLIENTS = 80 + 4 * BUDGET_MB
VALUE = b"v" * MIB
READ_KEY = {"request_range": {"key": b"large/0"}}
READ_PREFIX = {"request_range": below(b"large/")}
DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
SLOW_BYTES_A_SECOND = 30000


def lost_swap(read, key):
    """Its comparison fails. It then reads, and writes `key`."""
    return {"compare": [{"key": b"large/0", "target": "MOD", "mod_revision": 1}],
            "failure": [read, {"request_put": {"key": key}}]}


def metric(name, port):
    return int(re.search(rf"\nraftd_request_memory_{name} (\d+)", plain(port, "GET", "/metrics").body.decode())[1])


def exists(key):
    return bool(Grpc(leader()).range(key=key).count)


def in_http1(request):
    body = to_json(request)
    return b"POST /v3/kv/txn HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def frame(kind, flags, stream, payload):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def await_frame(frames, kind):
    """Skips to the next frame of this kind on stream 1."""
    while True:
        size, found, _, stream = struct.unpack(">IBBI", b"\0" + frames.read(9))
        frames.read(size)
        if (found, stream) == (kind, 1):
            return


def http2_head(window):
    fields = {":method": "POST", ":scheme": "http", ":authority": "localhost", ":path": grpc_path("txn"),
              "content-type": "application/grpc"}
    head = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in fields.items()).encode()
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window))
            + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)) + frame(HEADERS, 4, 1, head))


def http2_body(request):
    message = encode("Txn", request)
    body = struct.pack(">BI", 0, len(message)) + message
    return [frame(DATA, at + 16384 >= len(body), 1, body[at:at + 16384]) for at in range(0, len(body), 16384)]


def in_http2(request, window=65535):
    return http2_head(window) + b"".join(http2_body(request))


def open_without_reading(port):
    """With small segments the kernel buffers little of the response."""
    client = socket.socket()
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1000)
    client.settimeout(TIMEOUT)
    client.connect(("127.0.0.1", port))
    return client


def is_served(client, read):
    key = fresh()
    try:
        answer = client.txn(**lost_swap(read, key))
    except Failure as error:
        same(error.args, (8, "etcdserver: too many requests"))
        assert not exists(key), "a write that is refused has no effect"
        return False
    same(answer.responses[0].response_range.kvs[0].value, VALUE)
    return True


def flood(port, framing, read):
    def is_served_with_peaks():
        reader = threads.submit(is_served, Grpc(port), read)
        while not concurrent.futures.wait([reader], 0.02).done:
            peaks[:] = map(max, peaks, map(own_megabytes, PIDS.values()))
        return reader.result()

    before = [own_megabytes(pid) for pid in PIDS.values()]
    peaks = list(before)
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(1) as threads:
        clients = [stack.enter_context(open_without_reading(port)) for _ in range(CLIENTS)]
        with frozen(port):
            for client in clients:
                client.sendall(framing(lost_swap(read, b"flood")))
        until(lambda: metric("bytes", port) > BUDGET_MB * MIB // 2)
        assert Gateway(port).put(key=b"small", value=b"1", prev_kv=True).revision
        assert Gateway(port).delete(**below(b"small"), prev_kv=True).revision
        until(is_served_with_peaks)
        peaks[:] = map(max, peaks, map(own_megabytes, PIDS.values()))
    os.write(2, f"the members took {before} MB before, and {peaks} MB at most\n".encode())
    until(lambda: all(metric("bytes", one) == 0 for one in PORTS))
    if not os.environ["SANITIZED"]:  # a sanitizer keeps freed memory
        # The margin is for gaps in the heap, and for the buffers between the members.
        assert max(peak - base for peak, base in zip(peaks, before)) < 1.5 * BUDGET_MB + 32, (before, peaks)


@case()
def each_write_of_a_batch_gets_its_response():
    def outcome(connection):
        with contextlib.closing(connection):
            answer = connection.getresponse()
            body = answer.read()
        assert answer.status in (200, 429), body
        return answer.status == 200 and len(json.loads(body)["responses"][0]["response_range"]["kvs"][0]["value"]) > MIB

    port, keys = leader(), [fresh() for _ in range(80)]
    Grpc(port).put(key=b"large/0", value=VALUE)
    connections = [connect(port) for _ in keys]
    with concurrent.futures.ThreadPoolExecutor(len(keys)) as threads:
        with frozen(port):
            for connection, key in zip(connections, keys):
                connection.request("POST", "/v3/kv/txn", to_json(lost_swap(READ_KEY, key)))
            outcomes = threads.map(outcome, connections)
        outcomes = list(outcomes)
    assert any(outcomes)
    same(outcomes, list(map(exists, keys)))


@case()
def a_write_with_any_kind_of_read_is_measured_and_served():
    """The largest possible output of a range exceeds the spare budget, so all are measured."""
    client, key = Grpc(follower()), fresh()
    past = client.put(key=key, value=b"old").revision
    client.put(key=key, value=b"new")
    reads = [{"key": key, "revision": past}, {**below(key), "revision": past}, {"key": b"z", "range_end": b"a"},
             {"key": b"large/", "range_end": b"\0", "limit": 1, "keys_only": True}, {"key": b"absent"}]
    answer = client.txn(success=[*({"request_range": read} for read in reads), {"request_put": {"key": b"a"}}])
    same([len(one.response_range.kvs or []) for one in answer.responses[:-1]], [1, 1, 0, 1, 0])
    future = {"request_range": {**below(key), "revision": 1 << 50}}
    same(failure(client.txn, **lost_swap(future, b"a"))[0], 11)


@case()
def unread_responses_of_the_gateway_stay_within_the_budget():
    flood(leader(), in_http1, READ_KEY)


@case()
def unread_ranges_of_grpc_stay_within_the_budget():
    flood(leader(), in_http2, READ_PREFIX)


@case()
def unread_responses_of_forwarded_writes_stay_within_the_budget():
    flood(follower(), in_http2, READ_KEY)


def send_and_await_response(stack, port, request):
    client = stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT))
    client.sendall(request)
    until(lambda: len(client.recv(4096, socket.MSG_PEEK)) == 4096)
    return client


def read_slowly_until(future, client, size):
    """The pace follows the clock, so the reader catches up after a delay."""
    began, received = time.monotonic(), 0
    while received < size:
        concurrent.futures.wait([future], max(0, began + received / SLOW_BYTES_A_SECOND - time.monotonic()))
        data = client.recv(4096)
        assert data, "the member has closed the connection"
        received += len(data)


def hold_short_response_to_long_request(stack, port):
    """Its window of 0 keeps the response pending."""
    client = stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT))
    frames = stack.enter_context(client.makefile("rb"))
    first, *rest = http2_body({"success": [{"request_put": {"key": fresh(), "value": VALUE[:100000]}}]})
    client.sendall(http2_head(0) + first)
    await_frame(frames, WINDOW_UPDATE)
    client.sendall(b"".join(rest))
    await_frame(frames, HEADERS)
    return client, frames


def wait_for_memory_in_vain(port):
    """Two waits outlast the time that the first full receive buffer gives a reader."""
    for _ in range(2):
        same(failure(Grpc(port).txn, success=[READ_KEY] * BUDGET_MB)[0], 8)


def slow_readers_and_short_responses_keep_their_connections():
    """Each member has one slow reader. Its response exceeds the kernel's buffers."""
    count = BUDGET_MB // 2
    write = {"success": [READ_KEY] * count + [{"request_put": {"key": fresh()}}]}
    requests = {follower(): in_http2(write, window=1 << 30), leader(): in_http1(write)}
    Grpc(leader()).put(key=b"large/0", value=VALUE)
    with concurrent.futures.ThreadPoolExecutor(4) as threads, contextlib.ExitStack() as stack:
        waited, readers = concurrent.futures.Future(), []
        for port, request in requests.items():  # a reader that starts late counts as stalled
            client = send_and_await_response(stack, port, request)
            readers.append(threads.submit(read_slowly_until, waited, client, count * MIB))
        short, frames = hold_short_response_to_long_request(stack, leader())
        waits = [threads.submit(wait_for_memory_in_vain, port) for port in requests]
        waited.set_result(concurrent.futures.wait(waits))
        same([future.exception() for future in readers + waits], [None] * 4)
        short.sendall(frame(WINDOW_UPDATE, 0, 1, struct.pack(">I", 65535)))
        await_frame(frames, DATA)


if BUDGET_MB <= 64:  # in a larger budget, one response does not make others wait
    case()(slow_readers_and_short_responses_keep_their_connections)

run()
