#!/usr/bin/env python3
"""compare.py SEED ROUNDS ETCD_PORT RAFTD_PORT...: sends the same random requests to a real etcd and to
members of raftd, through the JSON gateway, and compares every answer and every event of some watches.

A round has watches, which begin in the past, the present or the future, and requests. Between rounds it
compacts, or prints "stop" or "kill9" and the numbers of members, and reads a line when compare.sh has
restarted them. After the rounds, it sends each kind of value through each call that returns or compares
values, and leaves those values for the snapshot of compare.sh.

Revisions of raftd have gaps, so each is translated to the one that etcd gave the same write. A read or a
watch also names revisions within the gaps."""
import base64
import collections
import http.client
import itertools
import json
import random
import re
import sys

REVISIONS = {"revision", "create_revision", "mod_revision", "start_revision", "min_mod_revision", "max_mod_revision",
             "min_create_revision", "max_create_revision", "compact_revision"}
KEYS = [b"a", b"a/1", b"a/2", b"a/3", b"a0", b"b", b"b\0", b"c\xff", b"d", b"\0", b"\xff\xff"]
SHORT_VALUES = [b"", b"x", b"y", b"\0\xff" * 100]
LEASES = [1, 2, 2 ** 63 - 1, -7]
KEY_MAX = 4096
STANDING = [{"key": b"\0", "range_end": b"\0", "prev_kv": True}, {"key": b"a/2"},
            {"key": b"a/", "range_end": b"a0", "filters": ["NODELETE"]}, {"key": b"a/2", "range_end": b"c"}]
REQUESTS_IN_ROUND = 100
TIMEOUT = 60


def b64(data):
    return base64.b64encode(data).decode()


def long_keys(rng):
    """Beginnings of one long key, and keys that leave it at their last byte. LMDB takes 511 bytes, and release
    0.2.0 took 480, with its leases after 480 times 0xff."""
    stem = b"a/2" + bytes(rng.choices(b"\0/a\xff", k=KEY_MAX - 3))
    sizes = [64, 480, 481, KEY_MAX, rng.randint(482, 520), rng.randint(900, 1030), rng.randrange(1031, KEY_MAX)]
    return ([stem[:size] for size in sizes] + [stem[:size - 1] + rng.choice([b"\1", b"b"]) for size in sizes]
            + [b"\xff" * 480 + (1).to_bytes(8, "big"), b"\xff" * KEY_MAX])


def long_values(rng):
    """Values that raftd compresses, and values that it cannot. In either group, some are stored apart from their
    keys, because they take more than 32 KiB. They begin alike, so a comparison must go far into them."""
    noise = rng.randbytes(100_000)
    compressible = [noise[:2000] + b"a" * 2000, noise[:2000] + b"ab" * 1000, noise[:10] + b"a" * 200_000,
                    noise + b"a" * 100_000]
    return compressible + [noise[:4000], noise]


def neighbours(value):
    """The value itself, and others that differ from it only at the end."""
    return [value, value[:-1], value + b"\0", value[:-1] + b"\0", value[:-1] + b"\xff"]


def holds(request, key):
    """Whether the key is in the range of the request."""
    key, begin, end = (base64.b64decode(text) for text in (key, request["key"], request.get("range_end", "")))
    if not end:
        return key == begin
    return begin <= key and (end == b"\0" or key < end)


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
    return {name: revisions(int(item), name) if name in REVISIONS else translate(item, revisions)
            for name, item in value.items() if name not in ("header", "error", "details")}


class Requests:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.all_keys = KEYS + long_keys(self.random)
        self.long_values = long_values(self.random)
        self.present = 1  # revisions are etcd's
        self.compacted = 1

    def some(self, chance, **fields):
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def revision(self):
        return self.random.choice([0, *range(max(1, self.present - 7), self.present + 1)])

    def past(self):
        """Mostly within the history; else at one of its ends, or beyond."""
        recent = max(self.compacted, self.present - 5)
        return self.random.choices(
            [self.random.randint(self.compacted, self.present), self.random.randint(recent, self.present),
             self.compacted, max(1, self.compacted - 1), self.random.randint(1, self.compacted), self.present + 1],
            [12, 6, 2, 1, 1, 1])[0]

    def key(self):
        return b64(self.random.choice(self.all_keys))

    def keys(self, ranges=0.5):
        key = "" if self.random.random() < 0.005 else self.key()
        return {"key": key, **self.some(ranges, range_end=self.key())}

    def value(self):
        return b64(self.random.choice(self.long_values if self.random.random() < 0.15 else SHORT_VALUES))

    def range(self):
        request = {**self.keys(0.7), **self.some(0.3, limit=self.random.randint(-1, 3)),
                   **self.some(0.5, revision=self.past()),
                   **self.some(0.1, keys_only=True, count_only=True, min_mod_revision=self.revision(),
                               max_mod_revision=self.revision(), min_create_revision=self.revision(),
                               max_create_revision=self.revision())}
        if self.random.random() < 0.4:  # etcd's order of equal ones is by key only when few ascend
            few = sum(holds(request, b64(key)) for key in self.all_keys) <= 12
            target = self.random.choice(["KEY", "VERSION", "CREATE", "MOD", "VALUE"]) if few else "KEY"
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

    def watch(self):
        return {"key": self.key(), "start_revision": self.past(),
                **self.some(0.8, range_end=self.random.choice([self.key(), b64(b"\0")]), prev_kv=True),
                **self.some(0.3, filters=[self.random.choice(["NOPUT", "NODELETE"])])}

    def compaction(self):
        return {"revision": self.past(), "physical": True}

    def lone_range(self):
        """In a Txn etcd takes a revision below 0 for a compacted one."""
        return {**self.range(), **self.some(0.02, revision=-1)}

    def lease(self):
        return {"ID": self.random.choice(LEASES), "TTL": 100000, "keys": True}

    def next(self):
        path, make = self.random.choices(
            [("kv/range", self.lone_range), ("kv/put", self.put), ("kv/deleterange", self.delete_range),
             ("kv/txn", self.txn), ("lease/grant", self.lease), ("lease/revoke", self.lease),
             ("lease/timetolive", self.lease), ("lease/leases", dict)], [14, 10, 2, 12, 3, 1, 1, 1])[0]
        return path, make()


class Watch:
    def __init__(self, port, request):
        self.connection = connect(port)
        self.lines = post(self.connection, "watch", {"create_request": request})
        self.created = self.next()

    def next(self):
        return json.loads(self.lines.readline())["result"]

    def finish(self, last):
        """Its events up to that revision, and how it was cancelled, if it was."""
        events, answer = [], self.created
        while not answer.get("canceled") and not (events and revision_of(events[-1]) >= last):
            answer = self.next()
            events += answer.get("events", [])
        self.lines.close()
        self.connection.close()
        return [event for event in events if revision_of(event) <= last], answer if answer.get("canceled") else {}


def revision_of(event):
    return int(event["kv"]["mod_revision"])


def as_watched(event, request):
    """What a watch makes of an event that has prev_kv: a list of one or none."""
    if not holds(request, event["kv"]["key"]) or "NO" + event.get("type", "PUT") in request.get("filters", []):
        return []
    return [{name: item for name, item in event.items() if name != "prev_kv" or request.get("prev_kv")}]


def unchanged(revision, _):
    return revision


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


def differ(what, request, expected, got):
    text = f"{what} {json.dumps(request)}\netcd:  {expected}\nraftd: {got}"
    sys.exit(re.sub(r"[\w+/=]{60,}", lambda long: f"{long[0][:8]}...{len(long[0])}...{long[0][-8:]}", text))


class Comparison:
    def __init__(self, seed, etcd_port, ports):
        self.requests = Requests(seed)
        self.random = self.requests.random
        self.gaps = random.Random(seed)  # their sizes differ from run to run, and must not change the requests
        self.etcd_port, self.ports = etcd_port, ports
        self.etcd, self.members = connect(etcd_port), [connect(port) for port in ports]
        self.ours, self.theirs = {0: 0, -1: -1}, {0: 0}
        self.events = collections.defaultdict(list)  # by revision: etcd's, of all keys and with prev_kv
        self.watched = 1  # the revision up to which the standing watches have had all
        self.counts = collections.Counter()

    # ---- revisions ----

    def to_ours(self, revision, _):
        present = self.requests.present
        return self.ours[revision] if revision <= present else self.ours[present] + revision - present

    def to_gap(self, revision, name):
        """Any revision of raftd that means the same in this field."""
        if name == "revision" and 0 < revision < self.requests.present:
            return self.gaps.randrange(self.ours[revision], self.ours[revision + 1])
        if name == "start_revision" and self.requests.compacted < revision <= self.requests.present:
            return self.gaps.randint(self.ours[revision - 1] + 1, self.ours[revision])
        return self.to_ours(revision, name)

    def to_theirs(self, revision, _):
        return self.theirs.get(revision, f"raftd's {revision}")

    def note_revision(self, expected, got):
        if "header" in expected and "header" in got and int(expected["header"]["revision"]) not in self.ours:
            revision = self.requests.present = int(expected["header"]["revision"])
            self.ours[revision] = int(got["header"]["revision"])
            self.theirs.setdefault(self.ours[revision], revision)

    # ---- requests ----

    def ask(self, path, request):
        """Returns etcd's answer."""
        sent = translate(request, self.to_ours if path == "kv/compaction" else self.to_gap)
        expected = json.load(post(self.etcd, path, request))
        got = json.load(post(self.random.choice(self.members), path, sent))
        self.note_revision(expected, got)
        self.counts["answers"] += 1
        self.counts["errors"] += "code" in expected
        self.counts["below the compact revision"] += "compacted" in expected.get("message", "")
        self.counts["keys of the past"] += len(expected.get("kvs", [])) if request.get("revision") else 0
        if path == "kv/txn" and "code" in expected and got.get("code") == expected["code"]:
            return expected  # of several faults either may be named
        if path == "kv/put" and (expected.get("message"), got.get("message")) in two_faults(request):
            return expected
        if comparable(expected, unchanged) != comparable(got, self.to_theirs):
            differ(f"request {self.counts['answers']}: {path}", request, expected, got)
        return expected

    def compact(self):
        request = self.requests.compaction()
        if "code" not in self.ask("kv/compaction", request):
            self.requests.compacted = request["revision"]
            self.counts["compactions"] += 1

    # ---- watches ----

    def open_watch(self, request):
        return (request, Watch(self.etcd_port, request),
                Watch(self.random.choice(self.ports), translate(request, self.to_gap)))

    def make_last_event(self, request):
        """Returns its revision."""
        self.ask("kv/put", {"key": request["key"]})
        if "NOPUT" in request.get("filters", []):
            self.ask("kv/deleterange", {"key": request["key"]})
        return self.requests.present

    def compare_watch(self, request, of_etcd, of_raftd):
        """Returns etcd's events."""
        last, compacted = self.make_last_event(request), self.requests.compacted
        expected, their_end = of_etcd.finish(last)
        got, our_end = of_raftd.finish(self.ours[last])
        if translate(their_end, unchanged) != translate(our_end, self.to_theirs):
            differ("the end of the watch", request, their_end, our_end)
        if request.get("start_revision") == compacted and not their_end:
            # Of the compact revision's own revision etcd has lost prev_kv, and some versions the
            # deletions. So raftd is compared with what etcd sent before its Compact.
            own = [seen for event in self.events[compacted] for seen in as_watched(event, request)]
            expected = own + [event for event in expected if revision_of(event) > compacted]
            self.counts["events at the compact revision"] += len(own)
        for theirs, ours in itertools.zip_longest(translate(expected, unchanged), translate(got, self.to_theirs)):
            if theirs != ours:
                differ("an event of the watch", request, theirs, ours)
        self.counts["events"] += len(expected)
        self.counts["cancelled watches"] += bool(their_end)
        return expected

    def standing_watches(self):
        """They go on where those of the last round ended; the first is of all keys."""
        return [{**{name: b64(item) if isinstance(item, bytes) else item for name, item in request.items()},
                 "start_revision": self.watched + 1} for request in STANDING]

    # ---- rounds ----

    def round(self):
        wanted = self.standing_watches() + [self.requests.watch() for _ in range(5)]
        wanted.append({**wanted[0], "start_revision": self.requests.compacted})
        of_all_keys, *others = [self.open_watch(request) for request in wanted]
        for _ in range(REQUESTS_IN_ROUND):
            self.ask(*self.requests.next())
        for watch in others:
            self.compare_watch(*watch)
        for event in self.compare_watch(*of_all_keys):
            self.events[revision_of(event)].append(event)
        self.watched = self.requests.present

    def succeeds(self, path, request):
        """An error that both servers return would compare no value."""
        answer = self.ask(path, request)
        if "code" in answer:
            sys.exit(f"{path} fails in both servers: {answer}")

    def read_values(self, keys, revision):
        by_value = [{"sort_target": "VALUE", "sort_order": order} for order in ("ASCEND", "DESCEND")]
        for options in {}, {"keys_only": True}, *by_value, {**by_value[0], "keys_only": True, "limit": 3}:
            self.succeeds("kv/range", {**keys, "revision": revision, **options})

    def use_value(self, key, value):
        put, read = {"key": key, "prev_kv": True}, {"request_range": {"key": key}}
        self.succeeds("kv/put", {**put, "value": b64(value)})
        self.succeeds("kv/put", {**put, "ignore_value": True})
        for other, result in itertools.product(neighbours(value), ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]):
            compare = [{"key": key, "target": "VALUE", "result": result, "value": b64(other)}]
            self.succeeds("kv/txn", {"compare": compare})
            self.succeeds("kv/txn", {"compare": compare, "success": [{"request_put": {"key": b64(b"d")}}]})
        self.succeeds("kv/txn", {"success": [read, {"request_put": {**put, "ignore_value": True}}, read]})
        self.succeeds("kv/deleterange", put)
        self.succeeds("kv/txn", {"success": [{"request_put": {**put, "value": b64(value)}}, read]})

    def all_kinds_of_values(self):
        """Each key gets two values in turn. A restart then leaves their history only in the stores."""
        values = [b"small", *self.requests.long_values]
        keys = {"key": b64(b"v/"), "range_end": b64(b"v0")}
        first, revisions = self.requests.present + 1, []
        for turn in values[1:] + values[:1], values:
            live = self.open_watch({**keys, "prev_kv": True})
            for number, value in enumerate(turn):
                self.use_value(b64(b"v/%d" % number), value)
            revisions.append(self.requests.present)
            self.compare_watch(*live)
            self.read_values(keys, 0)
        self.restart("kill9", len(self.ports))
        for revision in revisions:
            self.read_values(keys, revision)
        self.compare_watch(*self.open_watch({**keys, "prev_kv": True, "start_revision": first}))

    def restart(self, how, count):
        print(how, *self.random.sample(range(1, len(self.ports) + 1), count), flush=True)
        input()
        for connection in self.etcd, *self.members:
            connection.close()  # the next request opens it again


def main(seed, rounds, etcd_port, *ports):
    comparison = Comparison(seed, etcd_port, ports)
    restarts = itertools.cycle([("kill9", len(ports)), ("stop", 1), ("stop", len(ports)), ("kill9", 1)])
    comparison.ask("kv/range", {"key": b64(b"a")})
    for number in range(1, int(rounds) + 1):
        comparison.round()
        if number % 2 == 0:
            comparison.compact()
        if number % 4 == 0 and number < int(rounds):
            comparison.restart(*next(restarts))
    comparison.all_kinds_of_values()
    print("all agree;", ", ".join(f"{name}: {count}" for name, count in comparison.counts.items()), file=sys.stderr)


if __name__ == "__main__":
    main(*sys.argv[1:])
