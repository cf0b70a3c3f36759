"""The services Lock and Election. locks.sh prepares the cases."""
import concurrent.futures
import contextlib
import json
import os
import signal
import subprocess
import time

from cases import PIDS, PORTS, TIMEOUT, case, connect, follower, followers, leader, plain, run, same, until
from client import METHODS, Gateway, Grpc, below, encode, failure, fresh, grpc_path, to_json

POOL = concurrent.futures.ThreadPoolExecutor(16)


def new_name():
    return fresh() + b"name"


def new_lease(c, seconds=1000):
    return c.grant(TTL=seconds).ID


def candidates(c, name):
    return [kv.key for kv in c.range(**below(name + b"/"), sort_target="CREATE").kvs or []]


def key_of(name, lease):
    return b"%s/%x" % (name, lease)


def wait(c, method, name, lease, **more):
    """The future of a call that has put its key."""
    future = POOL.submit(c.call, method, dict(name=name, lease=lease, **more))
    until(lambda: c.get(key_of(name, lease)))
    return future


def begin_lock(c, name, lease, timeout=TIMEOUT):
    """A future of gRPC, which needs no thread."""
    return c.channel.unary_unary(grpc_path("lock")).future(encode("Lock", dict(name=name, lease=lease)), timeout)


def metric(port, name):
    return int(plain(port, "GET", "/metrics").body.split(b"\n%s " % name)[1].split()[0])


def outcome(function, **fields):
    """The answer without what differs between two clusters, or the error."""
    try:
        answer = function(**fields)
    except Exception as error:
        return error.args
    for part in answer.values():
        if isinstance(part, dict):
            part.update({name: True for name in ["rev", "create_revision", "mod_revision"] if name in part})
    return answer.body


def story(c, name, a, b):
    """The outcomes of calls that do not wait."""
    for lease in [a, b, -a]:
        c.grant(ID=lease, TTL=1000)
    yield outcome(c.lock, name=name, lease=a + 99)
    yield outcome(c.campaign, name=name, lease=a + 99)
    for request in [dict(name=name, lease=a)] * 2 + [dict(lease=-a)]:
        yield outcome(c.lock, **request)
    for key in [b"", key_of(name, a), key_of(name, a), key_of(b"", -a)]:
        yield outcome(c.unlock, key=key)
    yield outcome(c.leader, name=name)
    won = c.campaign(name=name, lease=b, value=b"1").leader
    yield dict(won, rev=won.rev == c.get(won.key).create_revision)
    yield outcome(c.campaign, name=name, lease=b, value=b"2")
    for change in [c.proclaim, c.resign]:
        yield outcome(change)
        for key in [{}, dict(won, rev=won.rev + 1), dict(won, key=b"other"), dict(won, lease=a + 99), won]:
            yield outcome(change, leader=key)
            yield outcome(c.leader, name=name)
    me = c.status().leader
    for change in [c.remove, c.promote]:
        yield outcome(change, ID=5)
    yield outcome(c.promote, ID=me)
    yield outcome(c.move, targetID=5)
    yield outcome(c.move, targetID=me)
    yield outcome(c.defragment)
    yield outcome(c.alarm, action="DEACTIVATE")


@case()
def answers_and_errors_are_those_of_etcd():
    name = new_name()
    expected = list(story(Grpc(int(os.environ["REAL_ETCD"])), name, 0xabc, 0xabd))
    for got, wanted in zip(story(Grpc(leader()), name, 0xabc, 0xabd), expected, strict=True):
        same(got, wanted)


@case(Grpc, Gateway)
def waiters_at_all_members_win_in_their_order(client):
    clients, name = [client(port) for port in PORTS * 2], new_name()
    leases = [new_lease(c) for c in clients][::-1]
    with clients[1].stream("observe", dict(name=name)) if client is Grpc else contextlib.nullcontext() as observer:
        futures = [wait(c, "campaign", name, lease, value=b"%d" % lease) for c, lease in zip(clients, leases)]
        for i, c in enumerate(clients):
            won = futures[i].result().leader
            same([future.done() for future in futures[i + 1:]], [False] * (len(clients) - i - 1))
            same((won.key, c.leader(name=name).kv.value), (key_of(name, leases[i]), b"%d" % leases[i]))
            if observer:
                same(next(observer).kv.key, won.key)
            c.resign(leader=won)


@case()
def no_two_hold_a_lock():
    name, counter = new_name(), fresh()

    def count(c):
        lease = new_lease(c)
        for _ in range(10):
            key = c.lock(name=name, lease=lease).key
            c.set(counter, (c.get(counter).value or b"") + b"x")
            c.unlock(key=key)

    Grpc(leader()).set(counter)
    list(POOL.map(count, [client(port) for port in PORTS for client in [Grpc, Gateway]]))
    same(len(Grpc(leader()).get(counter).value), 60)


@case()
def the_services_and_etcdctl_exclude_each_other():
    c = Grpc(follower())
    for method, command in [("lock", ["lock"]), ("campaign", ["elect", "proposal"])]:
        name, lease = new_name(), new_lease(c)
        c.call(method, dict(name=name, lease=lease))
        with subprocess.Popen(["etcdctl", command[0], name, *command[1:]], stdout=subprocess.PIPE) as etcdctl:
            try:
                line = POOL.submit(etcdctl.stdout.readline)
                until(lambda: len(candidates(c, name)) == 2)
                time.sleep(0.3)
                assert not line.done()
                c.unlock(key=key_of(name, lease))
                same([line.result(TIMEOUT).strip()], candidates(c, name))
                again = wait(c, method, name, lease)
                time.sleep(0.3)
                assert not again.done()
            finally:
                etcdctl.terminate()
        again.result()


@case()
def a_waiter_that_leaves_or_runs_out_of_time_is_withdrawn():
    c, name = Grpc(follower()), new_name()
    held = c.lock(name=name, lease=new_lease(c)).key
    with contextlib.closing(connect(follower())) as connection:
        connection.request("POST", "/v3/" + METHODS["lock"][1], to_json(dict(name=name, lease=new_lease(c))))
        cancelled = begin_lock(c, name, new_lease(c))
        until(lambda: len(candidates(c, name)) == 3)
    cancelled.cancel()
    late = begin_lock(c, name, new_lease(c), timeout=1)
    same(late.exception().code().name, "DEADLINE_EXCEEDED")
    until(lambda: candidates(c, name) == [held])


@case(Grpc, Gateway)
def a_waiter_fails_when_its_lease_expires(client):
    c, name = client(follower()), new_name()
    held = c.lock(name=name, lease=new_lease(c)).key
    code, text = failure(c.lock, name=name, lease=new_lease(c, 2))
    same(code, 2)
    assert text in ["mutex: session is expired", "etcdserver: requested lease not found"], text
    same(candidates(c, name), [held])


@case()
def hundreds_wait_without_a_thread():
    port, name = follower(), new_name()
    c = Grpc(port)
    leases = list(POOL.map(lambda _: new_lease(c), range(300)))
    held = c.lock(name=name, lease=new_lease(c)).key
    threads = len(os.listdir(f"/proc/{PIDS[port]}/task"))
    futures = {key_of(name, lease): begin_lock(c, name, lease, 5 * TIMEOUT) for lease in leases}
    until(lambda: metric(port, b"raftd_watches") == 2 * len(leases))
    assert len(os.listdir(f"/proc/{PIDS[port]}/task")) < threads + 10
    for key in candidates(c, name)[1:]:
        assert not futures[key].done()
        c.unlock(key=held)
        futures[key].result()
        held = key
    same(metric(port, b"raftd_watches"), 0)


@case()
def waits_outlast_a_restore():
    c, name = Grpc(follower()), new_name()
    first = c.campaign(name=name, lease=new_lease(c), value=b"1").leader
    waiter = wait(c, "campaign", name, new_lease(c), value=b"2")
    backup = plain(leader(), "GET", "/backup")
    missing = wait(c, "lock", name, new_lease(c))
    with c.stream("observe", dict(name=name)) as observer:
        same(next(observer).kv.value, b"1")
        cluster = '"%d"' % c.status().header.cluster_id
        same(plain(leader(), "PUT", "/backup", backup.body, {"If-Match": cluster}).status, 200)
        same(failure(missing.result), (2, "mutex: session is expired"))
        same(next(observer).kv.value, b"1")
        assert not waiter.done()
        c.resign(leader=first)
        same(next(observer).kv.key, waiter.result().leader.key)


@case()
def waits_and_calls_outlast_the_death_of_the_leader():
    """The unlock and the second lock go to the dead leader first."""
    old, (one, other), name = leader(), [Grpc(port) for port in followers()], new_name()
    held, leases = one.lock(name=name, lease=new_lease(one)).key, [new_lease(one) for _ in range(3)]
    waiter = wait(one, "campaign", name, leases[0])
    leaving = begin_lock(other, name, leases[1])
    until(lambda: metric(followers()[1], b"raftd_watches") == 2)
    with other.stream("observe", dict(name=name)) as observer:
        same(next(observer).kv.key, held)
        os.kill(PIDS[old], signal.SIGKILL)
        leaving.cancel()
        last = begin_lock(other, name, leases[2], 3 * TIMEOUT)
        other.unlock(key=held)
        same(next(observer).kv.key, waiter.result().leader.key)
    assert not last.done()
    one.resign(leader=waiter.result().leader)
    last.result()
    same(candidates(one, name), [key_of(name, leases[2])])


@case()
def a_member_that_stops_ends_its_waits_and_their_keys_keep_their_places():
    port, name = leader(), new_name()
    c, other = Grpc(port), Grpc(follower())
    held, leases = c.lock(name=name, lease=new_lease(c)).key, [new_lease(c), new_lease(c)]
    waiters = [wait(client(port), "lock", name, lease) for client, lease in zip([Grpc, Gateway], leases)]
    until(lambda: metric(port, b"raftd_watches") == 4)
    os.kill(PIDS[port], signal.SIGTERM)
    for waiter in waiters:
        same(failure(waiter.result), (14, "etcdserver: server stopped"))
    second = begin_lock(other, name, leases[1])
    until(lambda: other.get(key_of(name, leases[1])).version > 1)
    other.unlock(key=held)
    same(other.lock(name=name, lease=leases[0]).key, key_of(name, leases[0]))
    assert not second.done()


@case()
def the_history_names_the_client():
    c, name = Grpc(follower()), new_name()
    c.unlock(key=c.lock(name=name, lease=new_lease(c)).key)
    lines = plain(follower(), "GET", "/history/?prefix=" + name.decode()).body.splitlines()
    same([json.loads(line)["client"] for line in lines], ["127.0.0.1"] * 2)


run()
