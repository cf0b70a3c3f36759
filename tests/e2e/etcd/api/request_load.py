"""The cases of request-load.sh."""
import concurrent.futures
import contextlib
import os
import socket

from cases import PIDS, case, connect, leader, noise, own_megabytes, plain, run, same, until
from client import MIB, Failure, Grpc, below, encode, puts, to_json

PORT = leader()
KEYS, VALUE = [b"t/%d" % i for i in range(90)], noise(100000)  # 8.6 MiB


def lines(keys, value):
    return b"".join(b'{"key":"%s","value":"%s"}\n' % (key, value) for key in keys)


def post(path, body):
    return plain(PORT, "POST", path, body).status


def post_chunked(path, body):
    return post(path, iter([body]))


@contextlib.contextmanager
def upload(path, length=None):
    """A connection whose body the member has asked for. Without a length it is chunked."""
    with contextlib.closing(connect(PORT)) as connection:
        connection.putrequest("POST", path)
        connection.putheader(*(("Content-Length", length) if length else ("Transfer-Encoding", "chunked")))
        connection.putheader("Expect", "100-continue")
        connection.endheaders()
        same(connection.sock.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        yield connection


def break_off(connection):
    """A stalled upload gets 408 instead if another request has had to wait for its memory."""
    connection.sock.shutdown(socket.SHUT_WR)
    same(connection.getresponse().status, 400)


def call(method, request):
    try:
        Grpc(PORT).raw("/etcdserverpb.KV/" + method, request)
    except Failure as error:
        same(error.args, (8, "etcdserver: too many requests"))
        return 429
    return 200


def at_once(count, send, name, request):
    peak = 0
    with concurrent.futures.ThreadPoolExecutor(count) as threads:
        futures = [threads.submit(send, name, request) for _ in range(count)]
        while concurrent.futures.wait(futures, 0.005).not_done:
            peak = max(peak, own_megabytes(PIDS[PORT]))
    statuses = [future.result() for future in futures]
    os.write(2, f"{name}: {peak} MB, {statuses.count(200)} of {count} served\n".encode())
    same(set(statuses) - {429}, {200})
    assert 0 < peak < 400, f"the member took {peak} MB"


@case()
def transactions_of_the_http_api():
    at_once(48, post, "/txn", lines(KEYS, VALUE))


@case()
def chunked_transactions():
    at_once(48, post_chunked, "/txn", lines(KEYS, VALUE))


@case()
def chunked_transactions_that_outgrow_the_budget_do_not_all_fail():
    at_once(12, post_chunked, "/txn", lines(KEYS, VALUE * 5))


@case()
def a_chunked_transaction_claims_memory_as_it_grows():
    body = lines(KEYS, VALUE)
    with upload("/txn") as first:
        first.send(b"%x\r\n%s\r\n" % (len(body), body))
        same(post_chunked("/txn", lines(KEYS[:30], VALUE)), 200)
        first.send(b"0\r\n\r\n")
        same(first.getresponse().status, 200)


@case()
def a_sorted_range_fits_beside_the_largest_transaction():
    same(post("/txn", lines(KEYS, VALUE)), 200)
    with upload("/txn", 63 * MIB) as largest:
        same(call("Range", encode("Range", dict(below(b"t/"), sort_target="MOD"))), 200)
        break_off(largest)


@case()
def single_keys_do_not_wait_for_memory():
    value = b"v" * (3 * MIB // 2)
    with upload("/txn", 63 * MIB) as first, upload("/txn", 22 * MIB) as second:  # 255 of 256 MiB
        same(post("/db/single", value), 200)
        assert plain(PORT, "GET", "/db/single").body == value
        break_off(second)
        break_off(first)


@case()
def transactions_by_grpc():
    at_once(48, call, "Txn", encode("Txn", dict(success=puts(*KEYS, value=VALUE))))


@case()
def transactions_at_the_gateway():
    at_once(48, post, "/v3/kv/txn", to_json(dict(success=puts(*KEYS, value=VALUE))))


@case()
def sorted_ranges():
    """The values are compressed, and the budget must count their plain size."""
    for part in range(2):
        same(post("/txn", lines([b"r/%d/%d" % (part, i) for i in range(6000)], b"v" * 10000)), 200)
    at_once(8, call, "Range", encode("Range", dict(below(b"r/"), sort_target="MOD")))


@case()
def a_slow_reader_loses_its_memory():
    """It needs the keys of sorted_ranges. The reader never stalls, but would take ten minutes."""
    def another_is_served():
        with contextlib.suppress(ConnectionResetError):
            answer.read(500000)
        return call("Range", encode("Range", request)) == 200

    request = dict(below(b"r/"), sort_target="MOD")
    with contextlib.closing(connect(PORT)) as connection:
        connection.request("POST", "/v3/kv/range", to_json(request))
        answer = connection.getresponse()
        same((answer.status, another_is_served()), (200, False))
        until(another_is_served)


run()
