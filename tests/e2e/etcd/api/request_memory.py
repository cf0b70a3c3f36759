"""The cases of request-memory.sh."""
import concurrent.futures
import contextlib
import os
import re
import socket
import subprocess
import threading

from cases import PORTS, TIMEOUT, case, follower, leader, plain, run, same, status, until
from client import MIB, Failure, Gateway, Grpc, below, fresh, puts, to_json

PORT, VALUE = leader(), b"v" * MIB
LINE = b'{"key":"w","value":"%s"}\n' % VALUE
threads = concurrent.futures.ThreadPoolExecutor(30)


def metric(name, port=PORT):
    return int(re.search(rf"\nraftd_request_memory_{name} (\d+)", plain(port, "GET", "/metrics").body.decode())[1])


def exhaustion(port):
    return [one for one in status(port)["conditions"] if one["code"] == "request_memory_exhausted"]


def await_release():
    until(lambda: all(metric("bytes", port) == metric("waiting", port) == 0 for port in PORTS))


def http(method, path, body=None):
    """These two return whether the request was served."""
    answer = plain(PORT, method, path, body, {"Content-Type": "application/x-ndjson"})
    if answer.status != 200:
        same((answer.status, answer.getheader("Retry-After"), answer.getheader("Raftd-Cause")), (429, "1", "memory"))
    return answer.status == 200


def etcd(function, **fields):
    try:
        answer = function(**fields)
    except Failure as error:
        same(error.args, (8, "etcdserver: too many requests"))
        return False
    if "value" not in fields:
        same([kv.value for kv in answer.kvs], [VALUE] * answer.count)
    return True


def large_requests():
    yield lambda: http("POST", "/db/w", VALUE)
    yield lambda: http("POST", "/db/", LINE)
    yield lambda: http("POST", "/txn", LINE)
    yield lambda: http("POST", "/txn", iter([LINE]))
    yield lambda: etcd(Grpc(follower()).put, key=b"w", value=VALUE)
    yield lambda: http("GET", "/db/r/0")
    yield lambda: etcd(Grpc(PORT).merged_range, **below(b"r/"))
    for client in Grpc(PORT), Gateway(PORT):
        yield lambda c=client: etcd(c.put, key=b"w", value=VALUE)
        yield lambda c=client: etcd(c.range, key=b"r/0")
        yield lambda c=client: etcd(c.range, **below(b"r/"))
        yield lambda c=client: etcd(c.range, **below(b"r/"), sort_target="MOD")


@contextlib.contextmanager
def holder(path, trickle):
    """A client that gets the budget, and then sends only `trickle`, ten times a second."""
    def send():
        while not has_ended.wait(0.1):
            client.sendall(trickle)

    has_ended = threading.Event()
    await_release()
    with socket.create_connection(("127.0.0.1", PORT), TIMEOUT) as client, client.makefile("rb") as answer:
        client.sendall(f"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {8 * MIB}\r\n"
                       "Expect: 100-continue\r\n\r\n".encode())
        same(answer.readline() + answer.readline(), b"HTTP/1.1 100 Continue\r\n\r\n")
        threads.submit(send)
        try:
            yield answer
        finally:
            has_ended.set()


def raftctl(*arguments, **more):
    return subprocess.run([os.environ["RAFTCTL"], "-servers", f"127.0.0.1:{PORT}", "-timeout", "60s", *arguments],
                          capture_output=True, **more)


@case()
def a_request_that_exceeds_the_budget_is_served():
    Grpc(PORT).txn(success=puts(b"r/0", b"r/1", value=VALUE))
    Gateway(PORT).txn(success=puts(*[b"many/%d" % i for i in range(16000)]))
    assert http("POST", "/v3/kv/put", iter([to_json(dict(key=b"w", value=VALUE))]))
    assert all(request() for request in large_requests())
    same([exhaustion(port) for port in PORTS], [[], []])


@case()
def requests_that_wait_are_served_when_memory_is_released():
    with holder("/txn", b" "):
        futures = [threads.submit(until, request) for request in large_requests()]
        until(lambda: metric("waiting") >= len(futures) - 1)
    assert all(future.result() for future in futures)


@case()
def a_read_of_the_past_needs_no_claim():
    revision = Grpc(PORT).put(key=b"past", value=VALUE).header.revision
    with holder("/txn", b" "):
        assert http("GET", f"/db/past?at={revision}")


@case()
def a_stalled_client_loses_its_memory():
    with holder("/v3/kv/put", b"") as answer:
        until(lambda: http("POST", "/txn", LINE))
        assert b" 429 " in answer.readline()


@case()
def large_requests_are_refused_until_a_slow_client_is_cut_off():
    client, key, before = Grpc(PORT), fresh(), metric("refusals_total")
    lease = client.grant(TTL=600).ID
    with holder("/txn", b" ") as answer:
        futures = [threads.submit(request) for request in large_requests()]
        retrying = threads.submit(raftctl, "put", "w", input=VALUE)
        until(lambda: metric("waiting") > 0)
        same(client.set(key), Gateway(PORT).get(key).mod_revision)
        same(len(client.range(**below(key), sort_target="MOD").kvs), 1)
        same(client.keepalive(ID=lease).TTL, 600)
        assert http("GET", "/health") and http("POST", "/txn", b'{"key":"s","value":""}')
        same([future.result() for future in futures], [False] * len(futures))
        assert metric("refusals_total") >= before + len(futures)
        assert retrying.result().returncode == 0, retrying.result().stderr
        assert b" 408 " in answer.readline()


@case()
def refusals_that_persist_are_reported():
    def is_reported():
        if b"raise -max-request-memory" in raftctl("status").stdout:
            return True
        with holder("/txn", b" "):
            http("POST", "/txn", LINE)

    until(is_reported)
    [condition] = exhaustion(PORT)
    same(condition["severity"], "warning")
    metrics = plain(PORT, "GET", "/metrics").body
    assert b'raftd_condition{code="request_memory_exhausted",severity="warning"} 1' in metrics
    with open(f"{os.environ['DIR']}/node.{PORTS.index(PORT) + 1}.log") as log:
        until(lambda: "large requests are refused for lack of memory" in log.read())
    same(exhaustion(follower()), [])
    await_release()


run()
