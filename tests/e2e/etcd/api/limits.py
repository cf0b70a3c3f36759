"""The limits of raftd-etcd(7) that take long to reach."""
import contextlib
import time

from cases import case, connect, follower, plain, run, same, until
from client import MIB, Gateway, Grpc, below, failure, fresh, to_json


@case()
def answers_are_bounded_and_a_watch_gets_all_old_values():
    c, p = Grpc(follower()), fresh()
    for i in range(65):
        c.set(p + b"%d" % i, bytes(MIB))
    same(len(c.range(**below(p), keys_only=True).kvs), 65)
    code, text = failure(c.txn, success=[dict(request_range=below(p))] * 4)
    assert code == 8 and "256 MiB" in text, text
    with c.watch(**below(p)) as watch, c.watch(**below(p), prev_kv=True) as with_values:
        code, text = failure(c.delete, **below(p), prev_kv=True)
        assert code == 13 and "has applied" in text, text
        same(len(next(watch).events), 65)
        same([len(event.prev_kv.value) for event in next(with_values).events], [MIB] * 65)


@case()
def unread_answers_are_bounded_and_small_calls_go_on():
    port, p = follower(), fresh()
    c, request = Grpc(port), to_json(dict(below(p), sort_target=3))
    for i in range(48):
        c.set(p + b"%d" % i, bytes(MIB))
    with contextlib.ExitStack() as unread:
        def status_of_unread(body):
            connection = unread.enter_context(contextlib.closing(connect(port)))
            connection.request("POST", "/v3/kv/range", body)
            return unread.enter_context(connection.getresponse()).status

        # 64 MiB each, in base64. Only those that are sorted wait in memory.
        same([status_of_unread(to_json(below(p))) for _ in range(7)], [200] * 7)
        statuses = [status_of_unread(request) for _ in range(7)]
        same(statuses[:3] + statuses[-1:], [200, 200, 200, 429])
        same(c.set(p + b"small"), c.get(p + b"small").mod_revision)
    until(lambda: plain(port, "POST", "/v3/kv/range", request).status == 200)
    c.delete(**below(p))


@case()
def a_client_that_reads_nothing_is_cut_off_after_30_seconds():
    port, key, began = follower(), fresh(), time.monotonic()
    c = Grpc(port)
    with Grpc(port).watch(key=key), Gateway(port).watch(key=key), c.watch(key=key) as reader:
        for _ in range(24):
            same(c.set(key, bytes(MIB)), reader.events(1)[0].kv.mod_revision)
        until(lambda: b"\nraftd_watches 1\n" in plain(port, "GET", "/metrics").body)
        assert time.monotonic() - began >= 30
        same(c.set(key), reader.events(1)[0].kv.mod_revision)


run()
