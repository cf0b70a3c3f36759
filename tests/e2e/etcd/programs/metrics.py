"""The cases of metrics.sh."""
import collections
import contextlib
import json
import os
import re
import threading
import time

from cases import PORTS, case, follower, followers, frozen, leader, noise, plain, run, same, status, until
from client import METHODS, Failure, Gateway, Grpc, encode, failure, fresh, to_json

ETCD = int(os.environ["ETCD_PORT"])
PEER_LABELS = {"sent_bytes_total": "To", "sent_failures_total": "To", "received_bytes_total": "From",
               "round_trip_time_seconds_count": "To"}
OWN_LABEL_VALUES = {"etcd_server_id", "etcd_server_version", "etcd_cluster_version",
                    "etcd_server_client_requests_total"}


def text_of(port):
    return plain(port, "GET", "/metrics").body.decode()


def samples(port):
    """The values by name and set of labels."""
    found = re.findall(r"^((?:etcd|grpc)_\w+)(\S*) (\S+)$", text_of(port), re.M)
    return {(name, frozenset(re.findall(r'(\w+)="([^"]*)"', labels))): float(value) for name, labels, value in found}


def total(port, name, **labels):
    values = [value for (other, has), value in samples(port).items() if other == name and has >= set(labels.items())]
    assert values, (name, labels)
    return sum(values)


@contextlib.contextmanager
def growth(port, *names):
    """Gives a function that returns the series of these names that have grown, and by how much."""
    before = collections.Counter(samples(port))
    yield lambda: {key: n for key, n in (collections.Counter(samples(port)) - before).items() if key[0] in names}


def hex_id(port):
    return f"{int(status(port)['id']):x}"


@case()
def etcd_has_each_name_with_the_same_type_labels_and_buckets():
    def types(port):
        return set(re.findall(r"^# TYPE ((?:etcd|grpc)_\w+) (\w+)$", text_of(port), re.M))

    def is_comparable(name, labels=()):
        """This etcd has no peers, and shows Lock, Election and Health only after their first call. Before
        3.5 it has no AuthStatus and no time of compaction, and before 3.7 no RangeStream."""
        if name == "etcd_debugging_mvcc_db_compaction_last" and not is_3_5_or_later:
            return False
        if dict(labels).get("grpc_method") == "RangeStream" or name in OWN_LABEL_VALUES and labels:
            return False
        if dict(labels).get("grpc_method") == "AuthStatus" and not is_3_5_or_later:
            return False
        return "_peer_" not in name and dict(labels).get("grpc_service", "etcdserverpb.").startswith("etcdserverpb.")

    is_3_5_or_later = '"etcdserver":"3.4.' not in plain(ETCD, "GET", "/version").body.decode()
    Grpc(ETCD).get(b"key")  # etcd_server_client_requests_total appears with the first call
    until(lambda: "etcd_cluster_version{" in text_of(ETCD))  # etcd sets it after its election
    same({one for one in types(PORTS[0]) - types(ETCD) if is_comparable(one[0])}, set())
    ours, theirs = samples(PORTS[0]), samples(ETCD)
    assert len(ours) > 300
    same({key for key in set(ours) - set(theirs) if is_comparable(*key)}, set())
    for name in OWN_LABEL_VALUES:
        same(*({label for other, labels in found if other == name for label, _ in labels} for found in (ours, theirs)))


@case()
def a_member_shows_its_identity():
    for port in PORTS:
        version = json.loads(plain(port, "GET", "/version").body)
        same(total(port, "etcd_server_id", server_id=hex_id(port)), 1)
        same(total(port, "etcd_server_version", server_version=version["etcdserver"]), 1)
        same(total(port, "etcd_cluster_version", cluster_version=version["etcdcluster"].removesuffix(".0")), 1)
        same(total(port, "etcd_server_is_learner"), 0)


@case(Grpc, Gateway)
def changes_and_events_count_as_in_etcd(transport):
    def check(port, others):
        client, prefix = transport(port), fresh()
        with contextlib.ExitStack() as stack:
            grown = {one: stack.enter_context(growth(one, *expected)) for one in (port, *others)}
            watch = stack.enter_context(client.watch(key=prefix, range_end=prefix + b"z"))
            leases = [client.grant(TTL=600).ID for _ in range(2)]
            client.put(key=prefix + b"a", lease=leases[0])
            client.set(prefix + b"b", bytes(1000000))  # its event is sent in parts
            client.set(prefix + b"c")
            failure(client.put, key=prefix + b"d", lease=12345)
            client.revoke(ID=leases[0])
            events = 0
            while events < 4:
                events += len(next(watch).body["events"])
            for one in grown:
                wanted = {name: n for name, n in expected.items() if one == port or name not in of_watches}
                until(lambda: {name: n for (name, _), n in grown[one]().items()} == wanted)
        until(lambda: total(port, "etcd_debugging_mvcc_watcher_total") == 0)

    of_watches = {"etcd_debugging_mvcc_watcher_total": 1, "etcd_debugging_mvcc_events_total": 4}
    expected = {"etcd_mvcc_put_total": 3, "etcd_mvcc_delete_total": 1, "etcd_debugging_mvcc_keys_total": 2,
                "etcd_debugging_lease_granted_total": 2, "etcd_debugging_lease_revoked_total": 1, **of_watches}
    check(ETCD, [])
    Grpc(leader()).set(fresh())
    until(lambda: len({total(one, "etcd_debugging_mvcc_keys_total") for one in PORTS}
                      | {Grpc(leader()).range(key=b"\0", range_end=b"\0", count_only=True).count}) == 1)
    check(follower(), [leader()])


@case()
def concurrent_puts_count_once():
    def write():
        client = Grpc(leader())
        for _ in range(200):
            client.set(key, noise(20000))

    key, before = fresh(), total(leader(), "etcd_mvcc_put_total")
    writers = [threading.Thread(target=write) for _ in range(4)]
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    same(total(leader(), "etcd_mvcc_put_total") - before, 800)


@case()
def reads_revisions_and_compactions_are_shown():
    port = leader()
    client = Grpc(port)
    with growth(port, "etcd_mvcc_range_total", "etcd_server_client_requests_total") as grown:
        revision = client.put(key=fresh()).header.revision
        client.get(b"key")
        same({name: n for (name, _), n in grown().items()},
             {"etcd_mvcc_range_total": 1, "etcd_server_client_requests_total": 2})
    same(total(port, "etcd_debugging_mvcc_db_compaction_last"), 0)
    began = int(time.time())
    client.compact(revision=revision)
    for one in PORTS:
        until(lambda: total(one, "etcd_debugging_mvcc_compact_revision") == revision)
        same(total(one, "etcd_debugging_mvcc_current_revision"), revision)
        assert began <= total(one, "etcd_debugging_mvcc_db_compaction_last") <= time.time()


@case(Grpc, Gateway)
def calls_count_as_in_etcd_and_only_at_the_member_that_was_asked(transport):
    def counted(port):
        client, key = transport(port), fresh()
        with growth(port, *names) as grown:
            client.set(key, b"value")
            client.set(key, b"other")
            client.get(key)
            failure(client.range, key=key, revision=1 << 40)
            failure(client.put, key=b"")
            failure(client.revoke, ID=12345)
            return grown()

    names = "grpc_server_started_total", "grpc_server_handled_total", "grpc_server_handling_seconds_count"
    with growth(leader(), *names) as at_leader:
        ours = counted(follower())
        same(at_leader(), {})
    same(sum(ours.values()), 6 * len(names))
    same(ours, counted(ETCD))


@case()
def the_bytes_of_clients_are_those_of_their_messages():
    def counts():
        return [total(port, f"etcd_network_client_grpc_{way}_bytes_total") for way in ("received", "sent")]

    port, key = follower(), fresh()
    client, expected = Grpc(port), counts()
    # The pool makes the long answer.
    for method, request in ("put", {"key": key, "value": bytes(200000)}), ("range", {"key": key}):
        message = encode(METHODS[method][2], request)
        expected[0] += len(message)
        expected[1] += len(client.raw("/etcdserverpb." + METHODS[method][0], message))
    same(counts(), expected)


@case(Grpc, Gateway)
def a_watch_is_open_until_its_client_cancels_it(transport):
    def open_watches():
        return (total(port, "grpc_server_started_total", **labels) - total(port, "grpc_server_handled_total", **labels))

    port, labels = follower(), {"grpc_service": "etcdserverpb.Watch", "grpc_type": "bidi_stream"}
    cancelled = total(port, "grpc_server_handled_total", grpc_code="Canceled", **labels)
    with transport(port).watch(key=fresh()):
        same(open_watches(), 1)
    until(lambda: open_watches() == 0)
    same(total(port, "grpc_server_handled_total", grpc_code="Canceled", **labels), cancelled + 1)


@case()
def a_stream_of_renewals_is_one_call():
    client = Grpc(follower())
    lease = client.grant(TTL=600).ID
    with growth(follower(), "grpc_server_started_total", "grpc_server_handled_total") as grown:
        with client.stream("keepalive") as stream:
            for _ in range(5):
                same(stream.ask(ID=lease).TTL, 600)
            same(list(grown().values()), [1])
        until(lambda: list(grown().values()) == [1, 1])


@case()
def a_lock_is_one_call_and_its_wait_is_not_timed():
    client = Gateway(follower())
    request = to_json({"name": fresh(), "lease": client.grant(TTL=600).ID})
    names = "grpc_server_started_total", "grpc_server_handled_total", "grpc_server_handling_seconds_count"
    with growth(follower(), *names) as grown:
        client.raw("/v3/lock/lock", request)
        same({(name, dict(labels)["grpc_service"], n) for (name, labels), n in grown().items()},
             {(name, "v3lockpb.Lock", 1) for name in names[:2]})


@case()
def peers_have_their_ids_traffic_and_round_trips():
    port, other = leader(), follower()
    for name, label in PEER_LABELS.items():
        found = {labels for one, labels in samples(port) if one == "etcd_network_peer_" + name}
        same(found, {frozenset([(label, hex_id(one))]) for one in followers()})
    sent = total(port, "etcd_network_peer_sent_bytes_total", To=hex_id(other))
    received = total(other, "etcd_network_peer_received_bytes_total", From=hex_id(port))
    Grpc(port).set(fresh(), noise(500000))
    until(lambda: total(port, "etcd_network_peer_sent_bytes_total", To=hex_id(other)) > sent + 500000)
    until(lambda: total(other, "etcd_network_peer_received_bytes_total", From=hex_id(port)) > received + 500000)
    until(lambda: total(port, "etcd_network_peer_round_trip_time_seconds_sum", To=hex_id(other)) > 0)
    until(lambda: total(other, "etcd_network_peer_round_trip_time_seconds_sum", To=hex_id(port)) > 0)


@case()
def writes_count_as_flushes_commits_and_entries():
    port = leader()
    names = ["etcd_disk_wal_fsync_duration_seconds_sum", "etcd_disk_backend_commit_duration_seconds_sum",
             "etcd_server_proposals_committed_total", "etcd_server_proposals_applied_total",
             "etcd_mvcc_db_total_size_in_bytes"]
    with growth(port, *names) as grown:
        Grpc(port).set(fresh(), noise(100000))
        plain(port, "GET", "/history/?limit=1")  # a quiet store commits for a read of the history
        until(lambda: len(grown()) == len(names))
    same([one for one in PORTS if total(one, "etcd_server_is_leader") == 1], [port])


@case()
def a_write_without_a_majority_is_pending_and_then_failed():
    port = leader()
    same([total(one, "etcd_server_proposals_failed_total") for one in PORTS], [0, 0, 0])
    client = Grpc(port)
    client.get(b"key")  # so it is connected

    def write():
        with contextlib.suppress(Failure):
            client.set(b"key")

    with frozen(*followers()):
        writer = threading.Thread(target=write)
        writer.start()
        until(lambda: total(port, "etcd_server_proposals_pending") == 1)
        writer.join()
        same(total(port, "etcd_server_proposals_pending"), 0)
        same(total(port, "etcd_server_proposals_failed_total"), 1)
        same(total(port, "grpc_server_handled_total", grpc_method="Put", grpc_code="Unavailable"), 1)
        until(lambda: total(port, "etcd_server_has_leader") == 0)
        changes = total(port, "etcd_server_leader_changes_seen_total")
    assert total(port, "etcd_server_leader_changes_seen_total") > changes


run()
