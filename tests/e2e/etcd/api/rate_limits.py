"""The rate limits of the users of rate_limits.sh. Each case has a user of its own."""
import contextlib
import hashlib
import json
import os
import re
import subprocess
import time

from cases import PORTS, case, connect, follower, leader, plain, run, same, until
from client import MIB, Failure, Gateway, Grpc, failure, fresh


def token(name):
    return hashlib.sha256(name.encode()).hexdigest()


def bearer(name):
    return {"Authorization": "Bearer " + token(name)}


def raftctl(*words):
    settings = {"RAFTCTL_TOKEN_FILE": os.environ["ADMIN_TOKEN_FILE"],
                "RAFTCTL_SERVERS": ",".join(f"127.0.0.1:{port}" for port in PORTS)}
    return subprocess.run([os.environ["RAFTCTL"], *words], env={**os.environ, **settings}, check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def limit(name, *options):
    raftctl("user", "limit", name, *options)
    for port in PORTS:  # after a linearizable read the member has applied it
        plain(port, "GET", "/db/none", headers=bearer("admin"))


def words(subject, number):
    step = "close a watch" if subject == "open watches" else "try again later"
    return (f"too many requests: this user's rate limit for {subject} on each member is {number}: {step}, "
            "or have it raised with raftctl user limit")


def limited_calls(port, call):
    metrics = plain(port, "GET", "/metrics", headers=bearer("admin")).body.decode()
    return int(re.search(rf'^raftd_calls_total{{.*call="{call}".*outcome="limited"}} (\d+)$', metrics, re.M)[1])


def first_refusal(attempt, rate):
    """Repeats until attempt gives a refusal, before which no more than the rate has passed."""
    began = time.monotonic()
    for passed in range(1000):
        if refusal := attempt():
            assert rate <= passed <= rate * (time.monotonic() - began + 1.1), passed
            return refusal
    raise AssertionError("nothing was refused")


def error_of(function, **fields):
    try:
        function(**fields)
    except Failure as error:
        return error.args
    return None


def refusal_in(answer):
    return answer.status == 429 and (answer.getheader("Raftd-Error"), answer.getheader("Raftd-Cause"),
                                     answer.body.decode())


@case(Grpc, Gateway)
def requests_beyond_the_limit_are_refused_at_that_member_and_for_that_user(client):
    name, port = "reader-" + client.__name__, follower()
    limit(name, "-requests", "2")
    reader = client(port, token=token(name))
    same(first_refusal(lambda: error_of(reader.range, key=b"k"), 2),
         (8, "etcdserver: " + words("requests per second", 2)))
    client(leader(), token=token(name)).range(key=b"k")
    for _ in range(10):
        client(port, token=token("admin")).range(key=b"k")
    until(lambda: error_of(reader.range, key=b"k") is None)
    limit(name, "-requests", "0")
    for _ in range(10):
        reader.range(key=b"k")


@case()
def a_range_stream_counts_as_a_request():
    limit("lister", "-requests", "2")
    lister = Grpc(follower(), token=token("lister"))
    same(first_refusal(lambda: error_of(lister.merged_range, key=b"k"), 2),
         (8, "etcdserver: " + words("requests per second", 2)))


@case()
def the_http_api_answers_429_and_top_and_metrics_show_it():
    port = leader()
    limit("reader-plain", "-requests", "2")
    same(first_refusal(lambda: refusal_in(plain(port, "GET", "/db/k", headers=bearer("reader-plain"))), 2),
         ("limited", "requests", f"raftd: {words('requests per second', 2)}\n"))
    same(limited_calls(port, "get"), 1)
    tables = raftctl("top", "-once")
    assert re.search(r"^USER .* LIMITED$", tables, re.M), tables
    assert re.search(r"^reader-plain .* 1$", tables, re.M), tables
    assert re.search(r"^admin .* 0$", tables, re.M), tables


@case(Grpc, Gateway)
def after_a_large_write_others_are_refused_but_reads_are_not(client):
    name, key = "writer-" + client.__name__, fresh()
    limit(name, "-write-bytes", "1K")
    writer = client(follower(), token=token(name))
    writer.set(key, b"x" * MIB)
    expected = 8, "etcdserver: " + words("bytes written per second", 1024)
    same(failure(writer.set, key, b"y"), expected)
    same(failure(writer.campaign, name=key, lease=1, value=b"y"), expected)
    same(len(writer.get(key).value), MIB)
    answer = plain(follower(), "POST", "/v3/kv/put", b'{"key": "aw=="}', bearer(name))
    assert 500 < int(answer.getheader("Retry-After")) <= 1024, answer.getheaders()
    limit(name, "-write-bytes", "10M")
    until(lambda: error_of(writer.put, key=key) is None)


@case()
def a_body_counts_whole_also_if_it_comes_after_its_request_has_begun():
    line = json.dumps({"key": "bulk", "value": "x" * 100000}).encode() + b"\n"
    writes = [("writer-plain", "/db/large", b"x" * MIB, 500), ("bulk", "/db/", [line] * 200, 19000)]
    for name, path, body, wait in writes:
        limit(name, "-write-bytes", "1K")
        same(plain(leader(), "POST", path, body, {**bearer(name), "Content-Type": "application/x-ndjson"}).status, 200)
        until(lambda: int(plain(leader(), "DELETE", "/db/none", None, bearer(name)).getheader("Retry-After", 0)) > wait)
        same(refusal_in(plain(leader(), "PUT", "/db/small", b"x", bearer(name)))[:2], ("limited", "write_bytes"))
    same(plain(leader(), "GET", "/db/small", headers=bearer("admin")).status, 404)


@case()
def renewals_are_never_refused():
    port, key = leader(), fresh().decode()
    renewer = Grpc(port, token=token("renewer"))
    lease = renewer.grant(TTL=1000).ID
    same(plain(port, "PUT", f"/db/{key}?ttl=1000", b"x", bearer("renewer")).status, 201)
    limit("renewer", "-requests", "1", "-write-bytes", "1")
    renewer.set(b"debt", b"x" * 10000)
    for _ in range(20):
        same(renewer.keepalive(ID=lease).TTL, 1000)
        same(Gateway(port, token("renewer")).keepalive(ID=lease).TTL, 1000)
        assert plain(port, "PATCH", f"/db/{key}", headers=bearer("renewer")).status < 300
    same(failure(renewer.set, b"debt")[0], 8)


def exhaust(name):
    """Puts the user beyond both rate limits at every member."""
    limit(name, "-requests", "1", "-write-bytes", "1")
    for port in PORTS:
        Grpc(port, token=token(name)).set(b"own/debt", b"x" * 10000)


def delete_if(key, **comparison):
    return {"compare": [{"key": key, **comparison}], "success": [{"request_delete_range": {"key": key}}]}


@case(Grpc, Gateway)
def releases_are_never_refused(client):
    name = "holder-" + client.__name__
    admin, holder = Grpc(leader(), token=token("admin")), client(leader(), token=token(name))
    releases = [lambda c, kv: c.unlock(key=kv.key),
                lambda c, kv: c.resign(leader={"key": kv.key, "rev": kv.create_revision}),
                lambda c, kv: c.revoke(ID=kv.lease),
                lambda c, kv: c.delete(key=kv.key),
                lambda c, kv: c.txn(**delete_if(kv.key, target=0, version=1)),
                lambda c, kv: c.txn(**delete_if(kv.key, target=1, create_revision=kv.create_revision)),
                lambda c, kv: c.txn(**delete_if(kv.key, target=2, mod_revision=kv.mod_revision)),
                lambda c, kv: c.txn(**delete_if(kv.key, target=3, value=b"me")),
                lambda c, kv: c.txn(**delete_if(kv.key, target=4, lease=kv.lease))]
    held = [(port, release, holder.campaign(name=fresh(), lease=holder.grant(TTL=1000).ID, value=b"me").leader.key)
            for port in (leader(), follower()) for release in releases]
    exhaust(name)
    for port, release, key in held:
        release(client(port, token=token(name)), admin.get(key))
        assert not admin.range(key=key).kvs, key


@case()
def the_http_api_releases_a_key_with_a_ttl_and_previews_an_undo():
    user = bearer("holder-plain")
    etag = plain(leader(), "PUT", "/db/held?ttl=1000", b"x", user).getheader("ETag")
    exhaust("holder-plain")
    same(plain(leader(), "DELETE", "/db/held", None, {**user, "If-Match": '"1"'}).status, 429)
    same(plain(leader(), "DELETE", "/db/own/debt", None, user).status, 429)
    same([plain(port, "DELETE", "/db/held", None, {**user, "If-Match": etag}).status
          for port in (follower(), leader(), leader())], [307, 204, 429])
    undo = "/undo?revision=" + etag.strip('"')
    until(lambda: plain(leader(), "POST", undo + "&dry-run", None, user).status != 429)
    same(plain(leader(), "POST", undo + "&dry-run=0", None, user).status, 429)


@case()
def a_request_that_releases_nothing_or_does_more_stays_limited():
    admin, deleter = Grpc(leader(), token=token("admin")), Grpc(follower(), token=token("deleter"))
    lease, foreign_lease, key = deleter.grant(TTL=1000).ID, admin.grant(TTL=1000).ID, b"own/lock"
    deleter.set(key, lease=lease)
    admin.set(b"foreign", lease=foreign_lease)
    exhaust("deleter")
    release, put = delete_if(key, target=0, version=1), [{"request_put": {"key": b"own/new"}}]
    for method, request in [
            ("delete", {"key": b"own/debt"}), ("unlock", {"key": b"own/none"}), ("unlock", {"key": b"foreign"}),
            ("unlock", {}), ("delete", {"key": key, "range_end": b"own0"}),
            ("revoke", {"ID": foreign_lease}), ("revoke", {"ID": 1}), ("revoke", {}),
            ("resign", {"leader": {"key": key, "rev": 1}}), ("txn", delete_if(key, target=0, version=2)),
            ("txn", delete_if(key, target=0, version=1, result=3)), ("txn", {**release, "failure": put}),
            ("txn", {**release, "success": release["success"] + put})]:
        same((request, failure(deleter.call, method, request)[0]), (request, 8))
    same(plain(leader(), "DELETE", "/db/foreign", None, bearer("deleter")).status, 429)
    deleter.revoke(ID=lease)


@case(Grpc, Gateway)
def a_watch_beyond_the_limit_is_refused_until_another_ends(client):
    name, port, key = "watcher-" + client.__name__, follower(), fresh()
    watcher = client(port, token=token(name))
    before = limited_calls(port, "Watch")

    def reason():
        with watcher.stream("watch", {"create_request": {"key": key}}) as stream:
            return next(stream).cancel_reason

    with watcher.watch(key=key) as older:
        limit(name, "-watches", "2")
        with watcher.watch(key=key):
            same(reason(), "rpc error: code = ResourceExhausted desc = etcdserver: " + words("open watches", 2))
            same(limited_calls(port, "Watch"), before + 1)
        until(lambda: reason() is None)
        watcher.set(key, b"v")
        same(older.events(1)[0].kv.value, b"v")


@case()
def watches_of_both_apis_share_the_limit():
    port = follower()
    limit("watcher-plain", "-watches", "2")

    @contextlib.contextmanager
    def watch():
        with contextlib.closing(connect(port)) as connection:
            connection.request("GET", "/db/?watch&prefix=none/", headers=bearer("watcher-plain"))
            with connection.getresponse() as answer:
                yield answer.status, answer.getheader("Raftd-Cause")

    def try_watch():
        with watch() as result:
            return result

    for _ in range(5):  # a watch that fails gives its place back
        same(plain(port, "GET", "/db/?watch&at=1", headers=bearer("watcher-plain")).status, 400)
    with Grpc(port, token=token("watcher-plain")).watch(key=b"k"):
        with watch() as first:
            same((first, try_watch()), ((200, None), (429, "watches")))
        until(lambda: try_watch() == (200, None))


@case()
def the_requests_of_a_stream_of_watches_wait_and_none_is_lost():
    limit("streamer", "-requests", "10")
    began = time.monotonic()
    with Grpc(follower(), token=token("streamer")).stream("watch") as stream:
        for number in range(1, 21):
            stream.send(create_request={"key": b"k", "watch_id": number})
        same([next(stream).body for _ in range(20)], [{"created": True, "watch_id": n} for n in range(1, 21)])
    assert time.monotonic() - began > 0.9


run()
