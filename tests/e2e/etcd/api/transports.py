"""HTTP/1.1 and JSON, HTTP/2 and protobuf: their variants, and input that is wrong."""
import base64
import http.client
import json
import os
import random
import socket
import struct
import time

import grpc

from cases import PORTS, TIMEOUT, case, follower, leader, plain, run, same, until
from client import MIB, Failure, Gateway, Grpc, below, decode, encode, fails, failure, fresh, puts, to_json

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
CANCEL, HTTP_1_1_REQUIRED = 8, 13


def dial(port):
    return socket.create_connection(("127.0.0.1", port), TIMEOUT)


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


def head(stream, path, content_type="application/grpc", method="POST", **more):
    fields = {":method": method, ":scheme": "http", ":authority": "localhost", ":path": path,
              "content-type": content_type, **more}
    return frame(HEADERS, END_HEADERS, stream,
                 "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in fields.items()).encode())


def message(kind, **fields):
    data = encode(kind, fields)
    return struct.pack(">BI", 0, len(data)) + data


class Http2:
    def __init__(self, port):
        self.socket = dial(port)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input, self.send = self.socket.makefile("rb"), self.socket.sendall
        for byte in b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n":
            self.send(bytes([byte]))
        self.send(frame(SETTINGS, 0, 0) + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)))

    def await_frame(self, *kind_and_stream):
        """Its flags and payload."""
        while True:
            size, kind, flags, stream = struct.unpack(">IBBI", b"\0" + self.input.read(9))
            payload = self.input.read(size)
            if (kind, stream) == kind_and_stream:
                return flags, payload
            assert kind != GOAWAY, payload


@case()
def version_and_health_are_answered():
    same(json.loads(plain(follower(), "GET", "/version").body), dict(etcdserver="3.5.33", etcdcluster="3.5.0"))
    same(json.loads(plain(follower(), "GET", "/health").body), dict(health="true", reason=""))
    same(Grpc(follower()).raw("/grpc.health.v1.Health/Check", b""), b"\x08\x01")


@case()
def the_gateway_takes_each_prefix_and_spelling():
    c, p = Gateway(follower()), fresh()
    c.txn(success=puts(p + b"a", p + b"b", value=b"x"))
    expected = c.range(**below(p), limit=1, sort_order="DESCEND", keys_only=True)
    request = dict(key=p, rangeEnd=below(p)["range_end"], limit="1", sortOrder=2, keysOnly=True,
                   revision=None, new=[{}])
    same(c.range(**request), expected)
    same(c.txn(success=[dict(requestRange=request)]).responses[0].response_range.body, expected.body)
    for prefix in ["/v3", "/v3beta", "/v3alpha"]:
        same(c.raw(prefix + "/kv/range", to_json(request))["count"], "2")
        for empty in [b"", b" \n", b"null"]:
            same(len(c.raw(prefix + "/cluster/member/list", empty)["members"]), 3)
        same(c.raw(prefix + "/kv/lease/timetolive", b'{"ID":"404"}')["TTL"], "-1")
        same(plain(follower(), "GET", prefix + "/kv/range").status, 405)
    for line_end in ["\n", "\r\n"]:
        c.set(p, base64.encodebytes(bytes(range(256))).decode().replace("\n", line_end))
        same(c.get(p).value, bytes(range(256)))


@case()
def the_body_of_a_stream_may_have_several_requests():
    def results(path, *requests):
        body = b"\n".join(to_json(request) for request in requests)
        return [json.loads(line)["result"] for line in plain(follower(), "POST", path, body).body.splitlines()]

    lease = Gateway(follower()).grant(TTL=600).ID
    same([r.get("TTL") for r in results("/v3/lease/keepalive", dict(ID=lease), dict(ID=404))], ["600", None])
    watches = results("/v3/watch", *[dict(create_request=dict(key=fresh(), watch_id=i)) for i in [1, 2]],
                      *[dict(cancel_request=dict(watch_id=i)) for i in [2, 1]])
    same([(r["watch_id"], "canceled" in r) for r in watches], [("1", False), ("2", False), ("2", True), ("1", True)])


@case()
def bodies_come_in_chunks_or_after_100_continue():
    c, key = Gateway(follower()), fresh()
    for size in [1, MIB]:
        body = to_json(dict(key=key, value=b"c" * size))
        c.raw("/v3/kv/put", (body[i:i + 7 + size // 100] for i in range(0, len(body), 7 + size // 100)))
        same(c.get(key).value, b"c" * size)
        body = to_json(dict(key=key, value=b"e" * size))
        with dial(follower()) as s:
            s.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"
                      b"Content-Length: %d\r\n\r\n" % len(body))
            same(s.makefile("rb").read(25), b"HTTP/1.1 100 Continue\r\n\r\n")
            s.sendall(body)
            same(s.makefile("rb").readline(), b"HTTP/1.1 200 OK\r\n")
        same(c.get(key).value, b"e" * size)


@case()
def a_huge_request_is_refused():
    with dial(follower()) as s:
        s.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"
                  b"Content-Length: 99000000\r\n\r\n")
        answer = http.client.HTTPResponse(s)
        answer.begin()
        same((answer.status, json.load(answer)["error"]), (400, "etcdserver: request is too large"))
    c = Grpc(follower())
    fails(3, "request is too large", c.set, b"huge", bytes(9 * MIB))
    same(c.get(b"huge"), None)


@case()
def pipelined_calls_are_answered_after_a_half_close():
    key = fresh()
    body = to_json(dict(key=key, ID=404))
    with dial(follower()) as s:
        for path in [b"kv/put", b"lease/keepalive", b"kv/range"] * 10:
            s.sendall(b"POST /v3/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                      % (path, len(body), body))
        s.shutdown(socket.SHUT_WR)
        same(s.makefile("rb").read().count(b"HTTP/1.1 200 "), 30)
    same(Gateway(leader()).get(key).version, 10)


@case()
def malformed_json_is_refused():
    c = Gateway(follower())
    bodies = [b"{", b"[]", b"1", b"\xff", b'{"key":"\xc3', b'{"key":1}', b'{"key":"!"}', b'{"key":["YQ=="]}',
              b"[" * 10_000, b'{"' + "\u20ac".encode() * 200]
    fields = [b'"limit":"x"', b'"limit":1.5', b'"limit":"99999999999999999999"', b'"limit":{}', b'"sort_order":"UP"',
              b'"keys_only":"yes"', b'"many":[%s0]' % (b"0," * 50_000)]
    for body in bodies + [b'{"key":"YQ==",%s}' % field for field in fields]:
        same((body, failure(c.raw, "/v3/kv/range", body)[0]), (body, 3))
    same(failure(c.raw, "/v3/watch", b'{"create_request":1}')[0], 3)


@case()
def protobuf_may_have_unknown_and_repeated_fields():
    c, key = Grpc(follower(), unknown="metadata"), fresh()
    unknown = b"\x78\x01" + b"\x79" + bytes(8) + b"\x7a\x01x" + b"\x7d" + bytes(4)
    c.call("put", encode("Put", dict(key=b"first", value=b"x")) + unknown + encode("Put", dict(key=key)))
    same((c.get(key).value, c.get(b"first")), (b"x", None))


@case()
def malformed_protobuf_fails_only_its_call():
    c, p, chance = Grpc(follower()), fresh(), random.Random(1)
    with c.watch(key=b"beside") as watch:
        for data in [b"\x0a", b"\x0a\x05a", b"\xff" * 11, b"\x0f", b"\x0a" + b"\xff" * 9 + b"\x01"]:
            for method in ["range", "put", "txn", "grant", "watch", "keepalive"]:
                same((method, data, failure(c.call, method, data)[0]), (method, data, 13))
        nested = b""
        for _ in range(2000):
            nested = encode("Txn", dict(success=[dict(request_txn=nested)]))
        fails(3, "too many operations in txn request", c.call, "txn", nested)
        fails(12, "raftd does not support compressed messages", c.raw, "/etcdserverpb.KV/Put",
              encode("Put", dict(key=p, value=bytes(1000))), compression=grpc.Compression.Gzip)
        valid = encode("Txn", dict(compare=[below(b"m/")], success=puts(b"m/a"), failure=[
            dict(request_txn=dict(success=[dict(request_range=dict(key=b"m/a", limit=1))]))]))
        for at in list(range(len(valid))) * 5:
            try:
                c.call("txn", valid[:at] + bytes([chance.randrange(64)]) + valid[at + 1:])
            except Failure as error:
                assert error.args[0] in (3, 5, 11, 13) and error.args[1].startswith("etcdserver: "), error
        same(c.set(b"beside"), watch.events(1)[0].kv.mod_revision)


@case()
def a_call_that_is_not_served_names_the_way_of_raftd():
    for method, path, way in [
            ("etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", "raftd-etcd(7)"),
            ("etcdserverpb.KV/%41" + "x" * 500, "%ff" + "x" * 500, "raftd-etcd(7)")]:
        for code, text in [failure(Grpc(leader()).raw, "/" + method, b""),
                           failure(Gateway(leader()).raw, "/v3/" + path, b"{}")]:
            assert code == 12 and way in text, (code, text)


@case()
def http2_carries_only_grpc_in_frames_of_any_size():
    h, key = Http2(follower()), fresh()
    put = message("Put", key=key)
    h.send(head(1, "/v3/kv/range", "application/json") + frame(DATA, END_STREAM, 1, b"{}"))
    same(h.await_frame(RST_STREAM, 1)[1], struct.pack(">I", HTTP_1_1_REQUIRED))
    for stream, incomplete in [(3, b""), (5, put[:3]), (7, put[:-1])]:
        h.send(head(stream, "/etcdserverpb.KV/Put") + frame(DATA, END_STREAM, stream, incomplete))
        same(h.await_frame(HEADERS, stream)[0], END_HEADERS | END_STREAM)
    for i in range(50):
        h.send(frame(PING, 0, 0, b"%8d" % i))
        same(h.await_frame(PING, 0), (ACK, b"%8d" % i))
    h.send(head(9, "/etcdserverpb.KV/Put") + b"".join(frame(DATA, 0, 9, bytes([byte])) for byte in put) +
           frame(DATA, END_STREAM, 9))
    same(decode("put", h.await_frame(DATA, 9)[1][5:]).revision, Grpc(leader()).get(key).create_revision)
    h.send(frame(DATA, 0, 0, b"no stream"))
    h.await_frame(GOAWAY, 0)
    same(h.input.read(), b"")


@case()
def only_a_post_of_grpc_within_its_timeout_writes():
    h, key, streams = Http2(leader()), fresh(), iter(range(1, 100, 2))

    def put(**how):
        stream = next(streams)
        h.send(head(stream, "/etcdserverpb.KV/Put", **how) + frame(DATA, END_STREAM, stream, message("Put", key=key)))
        return stream

    for method in ["GET", "HEAD", "PUT"]:
        put(method=method)
    for end in ["+json", "-web", "x"]:
        put(content_type="application/grpc" + end)
    put(**{"grpc-timeout": "1n"})
    for end in ["", "+proto", "; charset=utf-8"]:
        h.await_frame(DATA, put(content_type="application/grpc" + end))
    same(Grpc(leader()).get(key).version, 3)


@case()
def a_deadline_inside_a_message_resets_the_stream():
    h, prefix = Http2(leader()), fresh()
    for i in range(4):
        Grpc(leader()).put(key=prefix + bytes([i]), value=bytes(MIB))
    for seconds in 1, 3, 9, 27:  # until the response begins in time; also the stream's number
        h.send(head(seconds, "/etcdserverpb.KV/Range", **{"grpc-timeout": f"{seconds}S"})
               + frame(DATA, END_STREAM, seconds, message("Range", **below(prefix))))
        if not h.await_frame(HEADERS, seconds)[0] & END_STREAM:
            break
    time.sleep(seconds / float(os.environ.get("CLOCK_RATE", 1)))  # by the member's clock
    h.send(frame(WINDOW_UPDATE, 0, seconds, struct.pack(">I", 1 << 30)))
    same(h.await_frame(RST_STREAM, seconds)[1], struct.pack(">I", CANCEL))


@case()
def a_grpc_call_in_http1_is_told_to_offer_h2_alone():
    key, headers = fresh(), {"Content-Type": "application/grpc"}
    call = follower(), "POST", "/etcdserverpb.KV/Put", message("Put", key=key)
    answer = plain(*call, headers)
    assert answer.status == 505 and b"offer only h2" in answer.body, answer.body
    same(plain(*call).status, 404)
    with dial(follower()) as s:  # The body of a stream has no end.
        s.sendall(b"POST /etcdserverpb.Watch/Watch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/grpc\r\n"
                  b"TE: trailers\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n\0\0\0\0\0\r\n")
        answer = http.client.HTTPResponse(s)
        answer.begin()
        same((answer.status, answer.headers["grpc-status"], answer.read()), (200, "12", b""))
        assert "offer only h2" in answer.headers["grpc-message"]
    same(Grpc(leader()).get(key), None)


@case()
def thousands_of_cancelled_calls_leave_the_connection_usable():
    p = fresh()
    calls = [("KV/Put", message("Put", key=p)), ("KV/Range", message("Range", **below(p))),
             ("Watch/Watch", message("Watch", create_request=dict(key=p, prev_kv=True))),
             ("Lease/LeaseKeepAlive", message("Lease", ID=404)), ("KV/Put", message("Put", key=p)[:-1])]
    for port in [leader(), follower()]:
        h = Http2(port)
        for batch in range(30):
            streams = range(200 * batch + 1, 200 * batch + 201, 2)
            h.send(b"".join(head(i, "/etcdserverpb." + calls[i % 5][0]) + frame(DATA, 0, i, calls[i % 5][1])
                            for i in streams))
            if batch % 2:  # some calls get further
                h.await_frame(HEADERS, streams[0])
            h.send(b"".join(frame(RST_STREAM, 0, i, struct.pack(">I", CANCEL)) for i in streams))
        h.send(head(9001, "/etcdserverpb.KV/Put") + frame(DATA, END_STREAM, 9001, message("Put", key=p + b"last")))
        same(decode("put", h.await_frame(DATA, 9001)[1][5:]).revision, Grpc(port).get(p + b"last").mod_revision)
        until(lambda: all(b"\nraftd_watches 0\n" in plain(one, "GET", "/metrics").body for one in PORTS))


@case(Grpc, Gateway)
def abandoned_snapshots_do_not_block_the_next(client):
    def completes():
        try:
            return sum(len(part.blob) for part in c.stream("snapshot", {})) > MIB
        except Failure as error:
            same(error.args, (8, "etcdserver: too many requests"))

    c = client(follower())
    c.set(b"large", random.randbytes(MIB))
    for _ in range(3):
        with c.stream("snapshot", {}) as stream:
            next(stream)
        until(completes)


run()
