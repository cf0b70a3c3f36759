"""Watches that read the store's history. resume.sh gives the members short logs."""
import contextlib
import json
import os

from cases import PORTS, await_ready, case, connect, follower, frozen, leader, noise, plain, run, same, status, until
from client import Gateway, Grpc, below, fresh

MANY = 5000 if os.environ["SHORT"] else 100000


def load(keys, value="v"):
    lines = "".join(json.dumps({"key": key.decode(), "value": value}) + "\n" for key in keys)
    same(plain(leader(), "POST", "/db/", lines, {"Content-Type": "application/x-ndjson"}).status, 200)


@contextlib.contextmanager
def plain_watch(port, prefix, since):
    with contextlib.closing(connect(port)) as connection:
        connection.request("GET", f"/db/?watch&prefix={prefix.decode()}&since={since}")
        with connection.getresponse() as answer:
            same(answer.status, 200)
            yield map(json.loads, answer)


def changes(lines, count):
    """The next ones, and the revision that follows them."""
    found = []
    for line in lines:
        if "key" in line:
            found.append(line)
        elif len(found) >= count or "revision" not in line:
            return found, line.get("revision")


def snapshots_sent():
    return sum(int(plain(port, "GET", "/metrics").body.split(b"\nraftd_snapshots_sent_total ")[1].split()[0])
               for port in PORTS)


@case(Grpc, Gateway)
def running_watches_go_on_when_their_member_installs_a_snapshot(client):
    port, c, key, quiet_key = follower(), Grpc(leader()), fresh(), fresh()
    revisions, before = [c.set(key, b"0")], snapshots_sent()
    with client(port).watch(**below(key), prev_kv=True) as watch, client(port).watch(key=quiet_key) as quiet, \
            plain_watch(port, key, revisions[0]) as lines:
        last, first_port = status(port)["log_last"], leader()

        def is_beyond_the_log():
            revisions.extend([c.set(key, b"%d" % (len(revisions) + i)) for i in range(20)])
            c.set(fresh(), noise(1 << 20))  # more than is in flight to the member
            return status(first_port)["log_first"] > last + 400

        with frozen(port):
            until(is_beyond_the_log)
        count = len(revisions) - 1
        same([(e.kv.mod_revision, e.kv.value, e.prev_kv.value) for e in watch.events(count)],
             [(revisions[i + 1], b"%d" % (i + 1), b"%d" % i) for i in range(count)])
        same([(line["etag"], line["value"]) for line in changes(lines, count)[0]],
             [(revisions[i + 1], str(i + 1)) for i in range(count)])
        same(c.set(quiet_key), quiet.events(1)[0].kv.mod_revision)
    assert snapshots_sent() > before


@case()
def a_deletion_that_memory_does_not_list_comes_as_one_revision():
    """The keys take more than 32 MiB."""
    port, c, prefix, other = follower(), Grpc(leader()), fresh(), fresh()
    keys = [prefix + b"%06d" % i + b"k" * 440 for i in range(80000)]
    load(keys)
    since = c.set(other)
    with Grpc(port).watch(**below(prefix), prev_kv=True) as watch, Grpc(port).watch(key=keys[-1]) as single, \
            Grpc(port).watch(key=other) as quiet, plain_watch(port, prefix, since) as lines:
        # The HTTP API waits for a long deletion, where a call of etcd's has a deadline.
        revision = json.loads(plain(leader(), "DELETE", "/db/?prefix=" + prefix.decode()).body)["revision"]
        found, end = changes(lines, 1)
        same(([line["key"].encode() for line in found], end), (keys, revision))
        same([(e.kv.key, e.prev_kv.value) for e in next(watch).events], [(key, b"v") for key in keys])
        same(single.events(1)[0].kv.mod_revision, revision)
        same(c.set(other), quiet.events(1)[0].kv.mod_revision)
    await_ready()


@case()
def a_watch_catches_up_on_values_that_were_overwritten():
    prefix = fresh()
    since = Grpc(leader()).set(fresh())
    keys = [prefix + b"%d" % i for i in range(MANY // 2)]
    values = ["a" * 200, "b" * 200]
    for value in values:
        load(keys, value)
    with plain_watch(follower(), prefix, since) as lines:
        found = [(line["key"].encode(), line["value"]) for line in changes(lines, MANY)[0]]
    same(sorted(found, key=lambda change: change[0]), [(key, value) for key in sorted(keys) for value in values])


@case()
def many_quiet_watches_resume_from_the_beginning():
    count, prefix = MANY // 50, fresh()
    c = Grpc(follower())
    revision = c.set(prefix + b"7/old")
    with c.stream("watch") as stream:
        for i in range(count):
            stream.send(create_request=dict(**below(prefix + b"%d/" % i), start_revision=2 + i % 500))
        answers = [next(stream) for _ in range(count + 1)]
        same([(a.watch_id, a.events[0].kv.mod_revision) for a in answers if not a.created], [(7, revision)])
        revision = c.set(prefix + b"%d/new" % (count - 1))
        same(stream.events(1)[0].kv.mod_revision, revision)


run()
