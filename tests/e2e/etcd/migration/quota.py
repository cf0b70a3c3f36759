"""--quota-backend-bytes, with the shapes of data that need more space in raftd than in etcd."""
import itertools
import re

from cases import case, noise, plain, run, same, until
from client import MIB, Failure
from single import PORT, begin, begin_with_keys, etcd, raftd

QUOTA = 16 * MIB
FLAGS = f"--quota-backend-bytes={QUOTA}", "--max-txn-ops=2000", "--backend-batch-limit=1"
NO_SPACE = 8, "etcdserver: mvcc: database space exceeded"


def metric(name):
    return float(re.search(rf"^{name} (\S+)", plain(PORT, "GET", "/metrics").body.decode(), re.M)[1])


def share_of_quota():
    """The ratio in etcd's alerting rules."""
    return metric("etcd_mvcc_db_total_size_in_bytes") / metric("etcd_server_quota_backend_bytes")


def fill(client, key_size, value_size, lease=0, numbers=itertools.count()):
    """Writes new keys until the quota is reached. They differ early, so they share no prefix."""
    count = min(2000, MIB // 4 // (key_size + value_size))
    try:
        for _ in range(1000):
            keys = [(b"%x" % next(numbers))[::-1].ljust(key_size, b".") for _ in range(count)]
            client.txn(success=[{"request_put": {"key": key, "value": noise(value_size), "lease": lease}}
                                for key in keys])
    except Failure as error:
        return same(error.args, NO_SPACE)
    raise AssertionError("the quota is not enforced")


def stays_writable(key_size, value_size, lease=0):
    begin()
    with etcd(*FLAGS) as client:
        if lease:
            client.grant(ID=lease, TTL=3600)
        fill(client, key_size, value_size, lease)
    with raftd(*FLAGS) as client:
        client.set(b"new", noise(MIB))
        assert share_of_quota() < 0.8, share_of_quota()  # below the threshold of any alert


@case()
def small_keys_with_a_lease():
    stays_writable(20, 0, lease=1)


@case()
def values_just_over_half_a_page():
    stays_writable(8, 2030)


@case()
def values_just_over_a_page():
    stays_writable(8, 4100)


@case()
def long_keys_with_a_lease_and_a_page_for_each_value():
    stays_writable(480, 1540, lease=1)


@case()
def longest_keys_with_a_lease():
    stays_writable(4096, 0, lease=1)


@case()
def the_quota_is_still_enforced():
    begin_with_keys()
    with raftd(*FLAGS) as client:
        same(metric("raftd_store_max_bytes"), 4 * QUOTA)
        fill(client, 8, 60000)
        until(lambda: share_of_quota() > 0.95)
        until(lambda: b"NOSPACE" in plain(PORT, "POST", "/v3/maintenance/alarm", "{}").body)
        client.delete(key=b"\0", range_end=b"\0")
        until(lambda: b"NOSPACE" not in plain(PORT, "POST", "/v3/maintenance/alarm", "{}").body)
        client.set(b"new")


@case()
def without_data_from_etcd_the_quota_is_exact():
    for quota, limit in (0, 64 << 30), (-1, 64 << 30), (2 << 30, 2 << 30), (1, 16 * MIB):
        begin()
        with raftd(f"--quota-backend-bytes={quota}"):
            same(metric("raftd_store_max_bytes"), limit)


run()
