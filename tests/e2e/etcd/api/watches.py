"""The service Watch in a healthy cluster."""
import concurrent.futures
import random

from cases import PORTS, case, follower, leader, plain, run, same, until
from client import COMPACTED, MIB, Gateway, Grpc, below, fresh, puts


def revisions(events):
    return [event.kv.mod_revision for event in events]


def refusal(reason):
    return dict(created=True, canceled=True, watch_id=-1, cancel_reason=reason)


# These wait for their notification during the other cases.
QUIET = {client: client(follower()).watch(key=b"quiet", progress_notify=True) for client in [Grpc, Gateway]}


@case()
def watches_of_a_stream_have_their_ids():
    c, key = Grpc(follower()), fresh()
    with c.stream("watch") as stream:
        same([stream.ask(create_request=dict(key=key, watch_id=i)).watch_id for i in [0, 2, 0, 0, 99]],
             [None, 2, 1, 3, 99])
        same(stream.ask(create_request=dict(key=key, watch_id=2)).body,
             refusal("mvcc: duplicate watch ID provided on the WatchStream"))
        stream.send(cancel_request=dict(watch_id=404))
        stream.send()
        same(stream.ask(cancel_request=dict(watch_id=2)).body, dict(watch_id=2, canceled=True))
        same(stream.ask(cancel_request={}).body, dict(canceled=True))
        revision = c.set(key)
        same(sorted(next(stream).watch_id for _ in range(3)), [1, 3, 99])
        answer = stream.ask(progress_request={})
        same((answer.body, answer.revision), (dict(watch_id=-1), revision))
        same(stream.ask(create_request=dict(key=key, watch_id=2)).body, dict(watch_id=2, created=True))


@case(Grpc, Gateway)
def an_impossible_watch_is_refused(client):
    for request, reason in [(dict(key=b"b", range_end=b"a"), "mvcc: watcher range is empty"),
                            (dict(key=b"b", range_end=b"b"), "mvcc: watcher range is empty"),
                            (dict(key=b"b", start_revision=-1), "etcdserver: " + COMPACTED)]:
        with client(follower()).stream("watch", dict(create_request=request)) as stream:
            same(next(stream).body, refusal(reason))
            assert client is Grpc or not list(stream)


@case(Grpc, Gateway)
def events_follow_the_range_the_filters_and_prev_kv(client):
    c, p = client(follower()), fresh()
    a, b = p + b"a", p + b"ab"
    wanted = [(below(p), "01234"), (dict(key=a), "023"), (dict(key=b, range_end=b"\0"), "14"),
              (dict(key=p, range_end=b), "023"), (dict(range_end=b"\0"), "01234"),
              (dict(below(p), filters=["NOPUT"]), "34"), (dict(below(p), filters=["NODELETE"]), "012")]
    if client is Grpc:
        wanted.append((dict(below(p), filters=[b"\0"]), "34"))  # packed
    watches = [c.watch(**request) for request, _ in wanted]
    with c.watch(**below(p), prev_kv=True) as watch:
        kvs = [c.set(key, value) and c.get(key) for key, value in [(a, b"1"), (b, b""), (a, b"3")]]
        revision = c.delete(**below(p)).revision
        same([event.prev_kv for event in watch.events(5)], [None, None, kvs[0], kvs[2], kvs[1]])
    events = [dict(kv=kv) for kv in kvs] + [dict(type="DELETE", kv=dict(key=k, mod_revision=revision)) for k in [a, b]]
    for watch, (request, numbers) in zip(watches, wanted):
        with watch, c.watch(**request, start_revision=kvs[0].mod_revision) as from_history:
            for one in [watch, from_history]:
                same(one.events(len(numbers)), [events[int(i)] for i in numbers])


@case()
def progress_comes_behind_all_events_and_not_before_the_start():
    c, writer, key = Grpc(follower()), Grpc(leader()), fresh()
    with c.watch(key=key) as watch:
        for _ in range(20):
            written, other = writer.set(key), writer.set(key + b"other")
            same(revisions(watch.ask(progress_request={}).events), [written])
            answer = next(watch)
            same((answer.body, answer.revision), (dict(watch_id=-1), other))
    with c.watch(key=key, start_revision=other + 10) as watch:
        watch.send(progress_request={})
        assert watch.ask(create_request=dict(key=b"quiet")).created
        expected = [revision for revision in [writer.set(key) for _ in range(12)] if revision >= other + 10]
        same(revisions(watch.events(len(expected))), expected)


@case(Grpc, Gateway)
def a_revision_is_split_only_on_request(client):
    c, p, value = client(follower()), fresh(), random.randbytes(700_000)
    for i in range(5):
        c.set(p + b"%d" % i, value)
    with c.watch(**below(p), prev_kv=True) as whole, c.watch(**below(p), prev_kv=True, fragment=True) as split:
        c.delete(**below(p))
        answer, parts = next(whole), [next(split) for _ in range(3)]
    same((answer.fragment, [event.prev_kv.value for event in answer.events]), (None, [value] * 5))
    same([part.fragment for part in parts], [True, True, None])
    same([event for part in parts for event in part.events], answer.events)


@case()
def a_deletion_of_many_keys_is_one_response():
    c, p = Grpc(follower()), fresh()
    keys = [p + b"%0100d" % i for i in range(3000)]
    for i in range(0, len(keys), 128):
        c.txn(success=puts(*keys[i:i + 128]))
    with c.watch(**below(p), prev_kv=True) as watch:
        c.delete(**below(p))
        same([event.prev_kv.key for event in next(watch).events], keys)


@case(Grpc, Gateway)
def a_watch_resumes_at_another_member_during_writes(client):
    c, p, seen = Grpc(leader()), fresh(), []
    last = c.set(p)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        written = pool.map(c.set, [p + b"%d" % (i % 7) for i in range(200)])
        while len(seen) < 200:
            with client(PORTS[last % 3]).watch(**below(p), start_revision=last + 1) as watch:
                seen += revisions(next(watch).events)
            last = seen[-1]
    same(seen, sorted(written))


@case(Grpc, Gateway)
def a_slow_watcher_holds_no_other_and_loses_nothing(client):
    c, key, written = client(follower()), fresh(), []
    with c.watch(key=key) as slow, c.watch(key=key) as fast:
        for _ in range(16):
            written.append(c.set(key, bytes(MIB // 2)))
            same(revisions(fast.events(1)), written[-1:])
        same(revisions(slow.events(16)), written)


@case()
def a_watch_outlasts_the_end_of_its_requests():
    c, key = Grpc(follower()), fresh()
    with c.watch(key=key) as watch:
        watch.end_requests()
        same([c.set(key), c.set(key)], revisions(watch.events(2)))


@case()
def a_stream_carries_many_watches():
    c, key = Grpc(follower()), fresh()
    with c.stream("watch") as stream:
        for _ in range(500):
            stream.send(create_request=dict(key=key))
        assert all(next(stream).created for _ in range(500))
        c.set(key, bytes(2000))
        same(sorted(next(stream).watch_id or 0 for _ in range(500)), list(range(500)))


@case(Grpc, Gateway)
def a_quiet_watch_is_notified_of_progress(client):
    with QUIET[client] as watch:
        answer = next(watch)
    same(answer.body, {})
    assert 0 < answer.revision <= client(leader()).range(key=b"quiet").revision


@case()
def watches_end_with_their_streams():
    until(lambda: all(b"\nraftd_watches 0\n" in plain(port, "GET", "/metrics").body for port in PORTS))


run()
