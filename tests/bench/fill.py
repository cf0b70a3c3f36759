#!/usr/bin/python3
"""fill.py PORT COUNT: writes so many keys with 256 bytes each to etcd or raftd, through gRPC."""
import collections
import sys

import grpc


def field(number, content):
    size = len(content)
    return bytes([8 * number + 2] + ([size] if size < 128 else [128 + size % 128, size // 128])) + content


port, count = map(int, sys.argv[1:])
channel = grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)])
txn, calls = channel.unary_unary("/etcdserverpb.KV/Txn"), collections.deque()
before, after = field(2, field(2, field(1, b"stored-#########") + field(2, b"v" * 256))).split(b"#########")
for first in range(0, count, 128):
    puts = b"".join(b"%s%09d%s" % (before, i, after) for i in range(first, min(count, first + 128)))
    calls.append(txn.future(puts, 60))
    if len(calls) == 16:
        calls.popleft().result()
for call in calls:
    call.result()
