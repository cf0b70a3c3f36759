"""For clients.sh: calls of the Python module. Arguments: keys, lost, or count."""
import contextlib
import os
import sys

import raftd_client as raftd

client = raftd.Client(os.environ["MEMBERS"].split(), timeout=300)


@contextlib.contextmanager
def raises(kind):
    try:
        yield
    except kind:
        return
    raise AssertionError(f"no {kind}")


def keys():
    for key in ("..", "py/é +%2F?#&/../x"):
        for value in (b"", b"\xff\0\n", "\ufeffé\u2028\r\n".encode() * 100000):
            entry = raftd.Entry(key, value, client.put(key, value, etag=0, ttl=900))
            assert client.get(key) == entry and client.list(key) == [entry] and client.list(key, after=key) == []
            with raises(raftd.Conflict):
                client.transaction([raftd.Step("py/never", "1"), raftd.Step(key, etag=0)])
            with raises(raftd.Conflict):
                client.delete(key, etag=1)
            with raises(ValueError):
                client.increment(key)
            assert client.delete(key, etag=entry.etag) and not client.delete(key)
    assert client.get("py/never") is None
    with raises(raftd.Rejected):
        client.put("py/large", bytes(5000000))
    with raftd.Lock(client, "py/lock", 900, timeout=0):
        with raises(raftd.LockTimeout), raftd.Lock(client, "py/lock", timeout=0.2):
            pass
    with raises(raftd.NotApplied):
        raftd.Client([os.environ["CLOSED"]], timeout=0).put("py/never", "1")


def lost():
    assert client.increment("py/lost-response", 5) == 5
    assert client.increment("py/overtaken") == 2
    with raises(raftd.UnknownOutcome):
        client.put("py/put", "1")


def count():
    while not os.path.exists("stop"):
        os.write(1, b"%d\n" % client.increment("counter"))


{"keys": keys, "lost": lost, "count": count}[sys.argv[1]]()
