#!/usr/bin/env python3
"""compare.py SEED COUNT ETCD_PORT RAFTD_PORT...: sends the same random requests to a real etcd and to
members of raftd, through the JSON gateway, and compares every answer and every event of some watches.

Revisions of raftd have gaps, so each is translated to the one that etcd gave the same write."""
import base64
import http.client
import json
import queue
import random
import sys
import threading

REVISIONS = {"revision", "create_revision", "mod_revision", "start_revision", "min_mod_revision", "max_mod_revision",
             "min_create_revision", "max_create_revision"}
KEYS = [b"a", b"a/1", b"a/2", b"a/3", b"a0", b"b", b"b\0", b"c\xff", b"d", b"\0", b"\xff\xff"]
LEASES = [1, 2, 2 ** 63 - 1, -7]
TIMEOUT = 120


def b64(data):
    return base64.b64encode(data).decode()


def post(connection, path, request):
    connection.request("POST", "/v3/" + path, json.dumps(request))
    return connection.getresponse()


def connect(port):
    return http.client.HTTPConnection("127.0.0.1", int(port), timeout=TIMEOUT)


def translate(value, revisions):
    """The message with other revisions, and without what differs between any two servers."""
    if isinstance(value, list):
        return [translate(item, revisions) for item in value]
    if not isinstance(value, dict):
        return value
    return {name: revisions(int(item)) if name in REVISIONS else translate(item, revisions)
            for name, item in value.items() if name not in ("header", "error", "details")}


class Requests:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.revisions = [0]

    def some(self, chance, **fields):
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def revision(self):
        return self.random.choice([0] + self.revisions[-8:])

    def keys(self, ranges=0.5):
        key = b"" if self.random.random() < 0.005 else self.random.choice(KEYS)
        return {"key": b64(key), **self.some(ranges, range_end=b64(self.random.choice(KEYS)))}

    def value(self):
        return b64(self.random.choice([b"", b"x", b"y", b"\0\xff" * 100]))

    def range(self):
        request = {**self.keys(0.7), **self.some(0.3, limit=self.random.randint(-1, 3)),
                   **self.some(0.1, keys_only=True, count_only=True, min_mod_revision=self.revision(),
                               max_mod_revision=self.revision(), min_create_revision=self.revision(),
                               max_create_revision=self.revision())}
        if self.random.random() < 0.4:  # etcd's order of equal ones is by key only when it ascends
            target = self.random.choice(["KEY", "VERSION", "CREATE", "MOD", "VALUE"])
            request.update(sort_target=target, sort_order="DESCEND" if target == "KEY" else "ASCEND")
        return request

    def put(self):
        return {**self.keys(0), **self.some(0.8, value=self.value()), **self.some(0.3, prev_kv=True),
                **self.some(0.1, lease=self.random.choice(LEASES)),
                **self.some(0.04, ignore_value=True, ignore_lease=True)}

    def delete_range(self):
        request = {**self.keys(0.2), **self.some(0.5, prev_kv=True)}
        end = base64.b64decode(request.get("range_end", ""))
        if end <= base64.b64decode(request["key"]):  # etcd's search for duplicates is wrong for these
            request.pop("range_end", None)
        return request

    def compare(self):
        target, field, value = self.random.choice([
            ("VERSION", "version", self.random.randint(0, 3)), ("CREATE", "create_revision", self.revision()),
            ("MOD", "mod_revision", self.revision()), ("VALUE", "value", self.value()),
            ("LEASE", "lease", self.random.choice(LEASES + [0]))])
        return {**self.keys(0.2), "target": target, field: value, "result": self.random.randint(0, 3)}

    def ops(self, depth):
        if depth < 2 and self.random.random() < 0.25:  # etcd misses duplicates between nested ones
            return [{"request_txn": self.txn(depth + 1)}, {"request_range": self.range()}]
        kinds = self.random.choices(["range", "put", "put", "delete_range"], k=self.random.randint(0, 3))
        return [{"request_" + kind: getattr(self, kind)()} for kind in kinds]

    def txn(self, depth=0):
        return {"compare": [self.compare() for _ in range(self.random.randint(0, 2))],
                "success": self.ops(depth), "failure": self.ops(depth)}

    def next(self):
        lease = {"ID": self.random.choice(LEASES), "TTL": 100000, "keys": True}
        return self.random.choices(
            [("kv/range", self.range()), ("kv/put", self.put()), ("kv/deleterange", self.delete_range()),
             ("kv/txn", self.txn()), ("lease/grant", lease), ("lease/revoke", lease), ("lease/timetolive", lease),
             ("lease/leases", {})], [8, 8, 2, 12, 3, 1, 1, 1])[0]


def watch(port, request):
    """A queue of its events."""
    lines, events = post(connect(port), "watch", {"create_request": request}), queue.Queue()
    assert json.loads(lines.readline())["result"]["created"]

    def read():
        for line in lines:
            for event in json.loads(line)["result"].get("events", []):
                events.put(event)
    threading.Thread(target=read, daemon=True).start()
    return events


def comparable(answer, revisions):
    answer = translate(dict(answer, revision=answer.get("header", {}).get("revision", 0)), revisions)
    if "grantedTTL" in answer:
        answer["TTL"] = 90000 < int(answer["TTL"]) <= 100000
    for name in {"keys", "leases"} & set(answer):
        answer[name].sort(key=str)
    return answer


def two_faults(put):
    """Pairs of etcd's and raftd's error, where a Put has both faults and they name different ones."""
    pairs = [("key is not provided", name + " is provided") for name in ["value", "lease"]
             if put.get(name) and put.get("ignore_" + name)]
    if put.get("ignore_value"):
        pairs.append(("requested lease not found", "key not found"))
    return [("etcdserver: " + theirs, "etcdserver: " + ours) for theirs, ours in pairs]


def main(seed, count, etcd_port, *ports):
    requests, etcd, members = Requests(seed), connect(etcd_port), [connect(port) for port in ports]
    ours, theirs = {0: 0}, {0: 0}
    wanted = [{"key": b64(b"\0"), "range_end": b64(b"\0"), "prev_kv": True}, {"key": b64(b"a/2")},
              {"key": b64(b"a/"), "range_end": b64(b"a0"), "filters": ["NODELETE"]},
              {"key": b64(b"a/2"), "range_end": b64(b"c")}]
    watches = [(watch(etcd_port, one), watch(ports[i % len(ports)], one)) for i, one in enumerate(wanted)]
    last = ("kv/put", {"key": b64(b"a/2"), "value": b64(b"last")})
    errors = events = 0

    for i in range(int(count) + 1):
        path, request = requests.next() if i < int(count) else last
        expected = json.load(post(etcd, path, request))
        got = json.load(post(requests.random.choice(members), path, translate(request, ours.get)))
        if "header" in expected and "header" in got and int(expected["header"]["revision"]) not in ours:
            revision = int(expected["header"]["revision"])
            ours[revision] = int(got["header"]["revision"])
            theirs.setdefault(ours[revision], revision)
            requests.revisions.append(revision)
        errors += "code" in expected
        if path == "kv/txn" and "code" in expected and got.get("code") == expected["code"]:
            continue  # of several faults either may be named
        if path == "kv/put" and (expected.get("message"), got.get("message")) in two_faults(request):
            continue
        if comparable(expected, int) != comparable(got, theirs.get):
            sys.exit(f"request {i}: {path} {json.dumps(request)}\netcd:  {expected}\nraftd: {got}")
    for of_etcd, of_raftd in watches:
        expected = {"kv": {}}
        while expected["kv"].get("value") != last[1]["value"]:
            expected, got = of_etcd.get(timeout=TIMEOUT), of_raftd.get(timeout=TIMEOUT)
            events += 1
            if translate(expected, int) != translate(got, theirs.get):
                sys.exit(f"event\netcd:  {expected}\nraftd: {got}")
    print(f"{count} answers, {errors} of them errors, and {events} events agree")


if __name__ == "__main__":
    main(*sys.argv[1:])
