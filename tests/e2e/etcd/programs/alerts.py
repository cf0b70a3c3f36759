"""The cases of alerts.sh. They ask its Prometheus, which has the rules of alerts.yml."""
import contextlib
import json
import math
import os
import sys
import threading
import urllib.parse

from cases import PORTS, case, leader, noise, plain, run, same, status, until
from client import Failure, Gateway, Grpc, below

PROMETHEUS = int(os.environ.get("PROMETHEUS_PORT", 0))
VALUE = noise(60000)
# A busy machine raises these for a moment. The mixin waits for minutes before it believes them.
BY_THE_CLOCK = "Slow.*|MemberDown|NoMajority"


def ask(path):
    answer = plain(PROMETHEUS, "GET", "/api/v1/" + path)
    same(answer.status, 200)
    return json.loads(answer.body)["data"]


def query(expression, label="instance"):
    """The values that are numbers, by that label."""
    series = ask("query?query=" + urllib.parse.quote(expression))["result"]
    values = [(one["metric"].get(label), float(one["value"][1])) for one in series]
    return {name: value for name, value in values if math.isfinite(value)}


def rules(kind):
    return [rule for group in ask("rules")["groups"] for rule in group["rules"] if rule["type"] == kind]


def firing():
    return {rule["name"] for rule in rules("alerting") if rule["state"] == "firing"}


def instances(ports):
    return {f"127.0.0.1:{port}" for port in ports}


def overwrite(client):
    client.set(b"changing", VALUE)


@contextlib.contextmanager
def repeated(action, ports):
    """A thread for each of these members does the action again and again."""
    def repeat(client):
        while not done.wait(0.05):
            action(client)

    done = threading.Event()
    threads = [threading.Thread(target=repeat, args=[Grpc(port)]) for port in ports]
    for thread in threads:
        thread.start()
    try:
        yield
        assert all(thread.is_alive() for thread in threads), "a client has failed"
    finally:
        done.set()
        for thread in threads:
            thread.join()


@case()
def keys_and_their_history_fill_the_file():
    client, limit = Grpc(leader()), int(os.environ["RAFTD_MAX_DB_SIZE"])
    for i in range(limit * 3 // 4 // len(VALUE)):
        client.set(b"data/%d" % i, VALUE)
    for _ in range(limit // 4 // len(VALUE)):
        overwrite(client)
    applied = status(leader())["applied"]
    until(lambda: all(status(port)["applied"] >= applied for port in PORTS))


def usual_work(client):
    """With the errors and the broken streams that the clients of a healthy cluster have."""
    overwrite(client)
    client.get(b"changing")
    client.watch(key=b"changing").close()
    with contextlib.suppress(Failure):
        client.revoke(ID=12345)
    with contextlib.suppress(Failure):
        client.range(key=b"changing", revision=1)


def is_quiet_and_has_data():
    for rule in rules("recording"):
        values = query(rule["name"])
        if not values or (None not in values and set(values) != instances(PORTS)):
            print("no data for", rule["name"], values, file=sys.stderr)
            return False
    active = [rule["name"] for rule in rules("alerting") if rule["state"] != "inactive"]
    if active:
        print("active:", active, file=sys.stderr)
    return not active


@case()
def all_rules_have_data_and_none_fires():
    client = Grpc(PORTS[0])
    renewals = client.stream("keepalive", {"ID": client.grant(TTL=600).ID})
    streams = {"etcdserverpb.Watch": 1, "etcdserverpb.Lease": 1}
    with renewals, Gateway(PORTS[1]).watch(key=b"quiet"):
        with repeated(usual_work, PORTS):
            until(lambda: len(query("count_over_time(etcd_server_has_leader[1m]) >= 5")) == 3)
            until(is_quiet_and_has_data)
            for name in ["calls:begun", "clients:bytes_in", "clients:bytes_out", "peers:bytes_in", "peers:bytes_out",
                         "proposals:committed", "proposals:applied", "memory:resident"]:
                until(lambda: min(query(name).values(), default=0) > 0)
        until(lambda: query("streams:open", "grpc_service") == streams)
    # By the size of the file, the rule for the quota would have fired.
    same(set(query("max_over_time(raftd_store_file_bytes[5m]) > 0.95 * etcd_server_quota_backend_bytes")),
         instances(PORTS))
    same(query(f'count_over_time(ALERTS{{alertname!~"{BY_THE_CLOCK}"}}[5m])', "alertname"), {})
    same({rule["health"] for rule in rules("alerting") + rules("recording")}, {"ok"})


@case()
def a_full_store_is_reported():
    client = Grpc(leader())
    with contextlib.suppress(Failure):
        for i in range(1000):
            client.set(b"more/%d" % i, VALUE)
    until(lambda: {"NearQuota", "Growth"} <= firing())
    client.delete(**below(b"more/"))
    until(lambda: "NearQuota" not in firing())


@case()
def a_lost_member_is_reported():
    members = Grpc(leader()).members().members
    lost = [one for one in members if int(one.clientURLs[0].rpartition(":")[2]) not in PORTS]
    same(len(lost), 1)
    until(lambda: set(query('ALERTS{alertname="MemberDown", To!=""}', "To")) == {f"{lost[0].ID % (1 << 64):x}"})
    until(lambda: not {"NoLeader", "NoMajority"} & firing())


@case()
def a_lost_majority_is_reported():
    def try_to_write():
        with contextlib.suppress(Failure):
            client.set(b"key")

    client = Grpc(PORTS[0], hasleader="true")
    until(lambda: {"NoLeader", "NoMajority"} <= firing())
    same(set(query('ALERTS{alertname="NoLeader"}')), instances(PORTS))
    until(lambda: try_to_write() or "CallsFail" in firing())


run()
