"""A cluster of real etcd members becomes a raftd cluster when its members are restarted."""
import contextlib
import http.server
import json
import os
import random
import resource
import shutil
import signal
import subprocess
import sys
import threading
import time

from cases import TIMEOUT, case, plain, run, same, until
from client import MIB, Failure, Grpc
from several import ETCD, HOME, RAFTD, Clients, Cluster, await_ready, etcdctl, listing, member_list, succeeds

RAFTCTL = os.path.join(os.path.dirname(RAFTD[0]), "raftctl")
WAITS = "waiting until 2 of etcd's 3 voters are ready to take over; this member can still be changed back to etcd"


def await_members(members, expected):
    await_ready(members)
    until(lambda: all(member_list(member) == expected for member in members))


def etcd_refuses(member):
    member.start(ETCD)
    assert member.process.wait(TIMEOUT) != 0 and ".touch" in member.output(), member.output()[-400:]


def exits(member, text, *flags, **options):
    member.start(RAFTD, *flags, **options)
    same(member.process.wait(TIMEOUT), 1)
    assert text in member.output(), member.output()[-400:]


@case()
def all_at_once():
    with Cluster(3) as cluster, Clients(cluster[:]):
        learner = cluster.add(cluster[0], cluster[:], "--learner")
        learner.start(ETCD)
        until(lambda: all(urls for _, _, urls, _ in member_list(cluster[0])))
        expected = member_list(cluster[0])
        cluster.stop()
        for member in cluster:
            member.start(RAFTD)
        await_members(cluster, expected)
        same(sum(" joined: " in member.output() for member in cluster), 3)
        same({path.name for member in cluster for path in member.data.iterdir()}, {"member", "raftd-data"})


@case()
def stale_flags_long_names_and_several_urls():
    with Cluster(3) as cluster:
        first, second, third = cluster
        second.name = "long." * 30 + "name"
        second.start(ETCD)
        both = f"{third.peer_url},http://127.0.0.2:{third.port + 20}"
        third_id = next(m.ID for m in succeeds(first.call, "members").members if m.name == third.name)
        until(lambda: etcdctl(first, "member", "update", f"{third_id % 2**64:x}", "--peer-urls", both).returncode == 0)
        for member in cluster:
            until(lambda: second.name in [name for name, *_ in member_list(member)])
            succeeds(member.call, "range", key=b"applied")
        expected = sorted((name, urls[:1], *rest) for name, urls, *rest in member_list(first))
        for _ in "takeover", "restart":
            cluster.stop()
            first.start(RAFTD, "--initial-advertise-peer-urls=http://stale.invalid:2380")
            second.start(RAFTD)
            third.start(RAFTD, "--listen-peer-urls=" + both, "--initial-advertise-peer-urls=" + both)
            await_members(cluster, expected)
            until(lambda: "peer_url_unused" in first.conditions())


@case()
def one_at_a_time():
    with Cluster(3, "--snapshot-count=20") as cluster, Clients(cluster) as clients:
        first, second, third = cluster
        expected = member_list(first)
        first.stop(signal.SIGTERM)
        before = first.files()
        first.start(RAFTD)
        until(lambda: first.says(WAITS) and first.says(f":{third.port + 20} runs etcd"))
        same((first.conditions(), first.get("/livez").status), ({"takeover_waiting"}, 200))
        clients.await_writes()
        same([line for line in first.output().splitlines() if "ERROR" in line], [])
        same(first.stop(signal.SIGTERM), 0)
        same(first.files(), before)
        first.start(ETCD)
        await_ready(cluster)

        first.start(RAFTD)
        until(lambda: first.says(WAITS))
        clients.await_writes(30)
        second.start(RAFTD)
        await_ready([first, second])
        assert "imported etcd's data:" in second.output() and "importing" not in first.output()
        same(member_list(first), [("", [third.peer_url], [], False), *expected[:2]])
        until(lambda: "takeover_incomplete" in second.conditions())
        third.rejects("put", key=b"to etcd")
        for member in first, second:
            etcd_refuses(member)
            member.start(RAFTD)
        clients.await_writes()
        third.start(RAFTD)
        await_members(cluster, expected)
        until(lambda: all(one["voter"] for one in cluster_of(first)))
        until(lambda: all(member.conditions() == {"etcd_files_remain"} for member in cluster))
        second.stop()
        clients.await_writes()
        etcd_refuses(third)
        third.start(RAFTD)


def cluster_of(member):
    return json.loads(member.get("/cluster").body)["members"]


@case()
def a_snapshot_restored_on_every_member():
    with Cluster(3) as cluster:
        expected = member_list(cluster[0])
        for program in ETCD, RAFTD:  # the second round is the runbook on a cluster that runs raftd
            value = program[-1].encode()
            succeeds(cluster[0].call, "put", key=b"saved", value=value)
            same(etcdctl(cluster[0], "snapshot", "save", HOME / "saved").returncode, 0)
            succeeds(cluster[0].call, "put", key=b"saved", value=b"too late")
            cluster.stop()
            for member in cluster:
                shutil.rmtree(member.data)
                subprocess.run(["etcdctl", "snapshot", "restore", HOME / "saved", *member.identity(), listing(cluster)],
                               check=True, capture_output=True)
                member.start(RAFTD, "--initial-cluster=")
            await_members(cluster, expected)
            same([succeeds(member.call, "range", key=b"saved").kvs[0].value for member in cluster], [value] * 3)


@case()
def every_member_raises_the_quota():
    with Cluster(3, f"--quota-backend-bytes={64 * MIB}") as cluster:
        cluster.stop()
        shutil.rmtree(cluster[2].data)
        for member in cluster[:2]:
            member.start(RAFTD)
        await_ready(cluster[:2])
        for _ in range(2):  # it joins with an empty directory, and is then restarted
            cluster[2].start(RAFTD, "--initial-cluster-state=existing")
            await_ready(cluster)
            assert all(b"\nraftd_store_max_bytes %d\n" % (256 * MIB) in one.get("/metrics").body for one in cluster)


@case()
def the_membership_changes_meanwhile():
    """By its own log, the first member and any other are a majority."""
    with Cluster(3) as cluster, Clients(cluster):
        first, second, third = cluster
        first.start(RAFTD)
        until(lambda: first.says(WAITS))
        [first_id] = [m.ID for m in succeeds(second.call, "members").members if m.name == first.name]
        succeeds(second.call, "remove", ID=first_id)
        fourth = cluster.add(second, [second, third])
        fourth.start(ETCD)
        await_ready([fourth])
        second.start(RAFTD)
        until(lambda: second.says(WAITS) and first.says(f":{second.port + 20} runs raftd"))
        succeeds(third.call, "put", key=b"etcd still serves")
        assert not first.guard.exists() and not second.guard.exists()
        fourth.start(RAFTD)
        await_ready([second, fourth])
        assert succeeds(fourth.call, "range", key=b"etcd still serves").kvs
        same([name for name, *_ in member_list(fourth)], ["", "m2", "m4"])
        until(lambda: first.says("does not expect this member"))
        third.start(RAFTD)


@case()
def a_renewal_by_the_last_etcd_leader_is_honoured():
    """Without a quorum, that leader renews leases until it steps down."""
    ttl = 5
    with Cluster(3, "--election-timeout=2500", "--heartbeat-interval=100") as cluster:
        leader, first, second = sorted(cluster, key=lambda member: not is_leader(member))
        lease = leader.call("grant", TTL=ttl).ID
        leader.call("put", key=b"leased", lease=lease)
        for member in first, second:
            member.start(RAFTD)
        client, renewed_at = Grpc(leader.port), None
        while is_leader(leader):
            sent_at = time.monotonic()
            with contextlib.suppress(Failure):
                renewed_at = sent_at if client.keepalive(ID=lease).TTL else renewed_at
            time.sleep(0.1)
        until(lambda: not succeeds(first.call, "range", key=b"leased").kvs)
        assert time.monotonic() >= renewed_at + ttl


def is_leader(member):
    status = member.call("status")
    return status.leader == status.header.member_id


def without_space():
    resource.setrlimit(resource.RLIMIT_FSIZE, (4 * MIB, 4 * MIB))


def fill(member):
    for number in range(6):
        succeeds(member.call, "put", key=b"large/%d" % number, value=random.randbytes(MIB))


def found_without_a_second_copy(cluster):
    """The first member votes, but cannot receive the data."""
    first, second, third = cluster
    fill(first)
    first.start(RAFTD, preexec_fn=without_space)
    lease = succeeds(second.call, "grant", TTL=4).ID
    third.stop()
    second.start(RAFTD)
    until(lambda: second.says("serves no keys until 2 voters have it (now: 1)"))
    first.stop()
    return lease


@case()
def nothing_is_served_or_expires_before_a_majority_has_the_data():
    with Cluster(3) as cluster:
        first, second, _ = cluster
        lease = found_without_a_second_copy(cluster)
        second.start(RAFTD)
        until(lambda: second.says("serves no keys"))
        ends = time.monotonic() + 7  # beyond the lease's TTL, and the allowance for etcd's renewals
        while time.monotonic() < ends:
            second.rejects("put", key=b"early")
            time.sleep(0.2)
        first.start(RAFTD)
        assert succeeds(second.call, "timetolive", ID=lease).grantedTTL
        assert not succeeds(first.call, "range", key=b"early").kvs


@case()
def members_that_will_not_return_can_be_removed():
    with Cluster(5) as cluster:
        first, founder, full, *others = cluster
        fill(first)
        full.start(RAFTD, preexec_fn=without_space)
        first.start(RAFTD)
        succeeds(founder.call, "put", key=b"last")
        for member in others:
            member.stop()
        founder.start(RAFTD)
        until(lambda: founder.says("until 3 voters have it (now: 2)"))
        until(lambda: succeeds(first.call, "range", key=b"last", serializable=True).kvs)
        first.rejects("range", key=b"last")
        for member in others:
            subprocess.run([RAFTCTL, "-servers", founder.url, "members", "remove", member.name, "-yes"], check=True,
                           stdout=sys.stderr)
        assert succeeds(first.call, "range", key=b"last").kvs


@case()
def a_founder_that_was_left_out_of_an_abandonment():
    with Cluster(3) as cluster:
        first, second, third = cluster
        found_without_a_second_copy(cluster)
        first.abandon()
        for member in first, third:
            member.start(ETCD)
        succeeds(third.call, "put", key=b"afterwards")
        first.stop(signal.SIGTERM)
        third.start(RAFTD)
        until(lambda: third.says("has taken over older data"))
        first.start(RAFTD)
        assert succeeds(first.call, "range", key=b"afterwards").kvs
        second.abandon()
        second.start(RAFTD)
        assert succeeds(second.call, "range", key=b"afterwards").kvs


@case()
def refusals_change_nothing():
    with Cluster(3) as cluster, Clients(cluster) as clients:
        first, second, third = cluster
        fill(first)
        first.stop()
        elsewhere = f"http://127.0.0.2:{first.port + 20}"
        exits(first, "knows this member at", "--initial-advertise-peer-urls=" + elsewhere,
              "--listen-peer-urls=" + elsewhere)
        exits(first, "is also named m2", "--name=m2")
        secret = HOME / "secret"
        secret.touch(0o600)
        secret.write_text("s" * 64)
        first.start(RAFTD, env={**os.environ, "RAFTD_SECRET": secret})
        clients.await_writes()
        second.start(RAFTD)
        until(lambda: second.says("set the same RAFTD_SECRET"))
        second.stop(signal.SIGTERM)
        first.start(RAFTD)
        until(lambda: first.says(WAITS))
        exits(second, "restart the members as etcd", preexec_fn=without_space)
        assert not first.guard.exists() and [path.name for path in second.data.iterdir()] == ["member"]
        second.start(ETCD)
        clients.await_writes()
        third.start(RAFTD)
        await_ready([first, third])
        second.start(RAFTD)
        await_ready(cluster)
        second.abandon()  # it would come back without its votes
        second.start(RAFTD)
        until(lambda: second.says("does not expect this member"))


@case()
def a_member_that_fails_a_check_does_not_count():
    with Cluster(3) as cluster:
        first, second, third = cluster
        for number in range(17):
            succeeds(first.call, "put", key=b"large/%d" % number, value=random.randbytes(MIB))
        first.stop(signal.SIGTERM)
        first.start(RAFTD, env={**os.environ, "RAFTD_MAX_DB_SIZE": "16M"})
        until(lambda: first.says("cannot take over: the data needs up to"))
        second.start(RAFTD)
        until(lambda: second.says("cannot take part") and second.says(WAITS))
        assert not first.guard.exists() and not second.guard.exists()
        first.start(ETCD)
        succeeds(third.call, "put", key=b"etcd serves again")


@case()
def an_http_proxy_before_one_member_fences_nobody():
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            with contextlib.suppress(OSError):
                answer = plain(first.port + 30, "POST", self.path, self.rfile.read(int(self.headers["Content-Length"])),
                               {"Content-Type": "application/json"})
                self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s"
                                 % (answer.status, len(answer.body), answer.body))

    with Cluster(3) as cluster:
        first, second, third = cluster
        second.stop()
        succeeds(first.call, "put", key=b"the first member would import")
        cluster.stop()
        with http.server.ThreadingHTTPServer(("127.0.0.1", first.port + 20), Proxy) as proxy:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            first.start(RAFTD, f"--listen-peer-urls=http://127.0.0.1:{first.port + 30}")
            until(lambda: first.says("its own address accepts no peer link"))
            second.start(RAFTD)
            until(lambda: second.says("a proxy must pass TCP"))
            until(lambda: first.says(f"has no peer link to this member at 127.0.0.1:{first.port + 20}"))
            proxy.shutdown()
        assert not first.guard.exists() and not second.guard.exists()
        first.start(RAFTD)
        await_ready([first, second])


@case()
def a_vote_is_used_once():
    with Cluster(3) as cluster:
        first, second, third = cluster
        third.stop()
        succeeds(first.call, "put", key=b"in etcd")
        for member in first, second:
            member.start(RAFTD)
        succeeds(first.call, "put", key=b"in raftd")
        founder, other = sorted([first, second], key=lambda member: " joined: " in member.output())
        cluster.stop()
        (founder.data / "member/snap/raftd-marker").unlink()
        subprocess.run(["etcdctl", "defrag", "--data-dir", founder.data], check=True, capture_output=True)
        for member in founder, third:
            member.start(RAFTD)
        until(lambda: founder.says("was reset after a takeover") and third.says("cannot take part"))
        assert not third.guard.exists()
        (other.data / "member/snap/raftd-marker").unlink()  # the reset of all members imports again
        other.start(RAFTD)
        await_ready(cluster)
        same([kv.key for kv in succeeds(third.call, "range", key=b"in", range_end=b"io").kvs], [b"in etcd"])


@case()
def a_follower_that_has_not_installed_its_snapshot():
    """Its WAL has the snapshot's position, and its database is the previous one."""
    with Cluster(3, "--snapshot-count=5") as cluster:
        first, second, _ = cluster
        first.stop(signal.SIGTERM)
        previous = (first.data / "member/snap/db").read_bytes()
        first.start(ETCD)
        for number in range(30):
            succeeds(first.call, "put", key=b"%d" % number)
        first.stop()
        succeeds(second.call, "put", key=b"last")
        cluster.stop()
        (first.data / "member/snap/db").write_bytes(previous)
        exits(first, "take over with the other members", "--force-new-cluster")
        for member in first, second:
            member.start(RAFTD)
        same(succeeds(first.call, "range", key=b"0", range_end=b"z").count, 31)


def restart_at_random(member):
    member.stop()
    if member.guard.exists() or random.random() < 0.6:
        member.start(RAFTD)
    else:
        member.start(ETCD)
    time.sleep(random.choice([0, 0.1, 0.3, 1]) * random.random())


@case()
def random_restarts():
    for size in [random.choice([3, 5])] if os.environ["SHORT"] else [2, 3, 3, 4, 5]:
        with Cluster(size, f"--snapshot-count={random.choice([10, 10000])}") as cluster, Clients(cluster) as clients:
            expected = member_list(cluster[0])
            if size > 2:
                random.choice(cluster).stop()  # it lags
                clients.await_writes()
            for _ in range(4 * size):
                restart_at_random(random.choice(cluster))
            for member in cluster:
                if member.program is not RAFTD:
                    member.start(RAFTD)
            await_members(cluster, expected)


@case()
def kills_between_file_operations():
    if os.environ["SANITIZED"]:
        return  # the sanitizers allow no preloaded library
    rules = HOME.parent / "rules"
    with Cluster(3) as cluster:
        first, second, third = cluster
        first.stop()
        succeeds(second.call, "put", key=b"last")
        cluster.stop()
        for member in first, second:
            subprocess.run(["cp", "-a", "--sparse=always", member.data, f"{member.data}.saved"], check=True)
        for victim, other in (first, second), (second, first):
            number, was_killed = 0, True
            while was_killed:
                number += random.randint(1, int(os.environ.get("STRIDE", 200 if os.environ["SHORT"] else 50)))
                cluster.stop()
                for member in first, second:
                    shutil.rmtree(member.data)
                    subprocess.run(["cp", "-a", f"{member.data}.saved", member.data], check=True)
                rules.write_text(f"all:#{number}:kill\n")
                other.start(RAFTD)
                victim.start(RAFTD, env={**os.environ, "LD_PRELOAD": os.environ["IOFAULT"], "IOF_RULES": rules,
                                         "IOF_PATH": victim.data})
                until(lambda: victim.process.poll() is not None or "ready to serve" in victim.output())
                was_killed = "ready to serve" not in victim.output()
                victim.start(RAFTD)
                assert succeeds(victim.call, "range", key=b"last").kvs, number
                assert first.guard.exists() and second.guard.exists(), number
            assert number > 60, number


run()
