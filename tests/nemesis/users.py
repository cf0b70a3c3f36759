"""users.py -- clients that use locks, transactions and watches, and record a history for revisions.py.

Each transaction also sets a key of its own below RECEIPTS, which nobody deletes. So the last listing
tells of each one without an answer whether it took effect, and at which revision."""
import collections
import json
import math
import sys
import time
import zlib

from clients import Answer, Caller, Connection, NEVER_APPLIED, NotSent
from replay import Refusal
from revisions import SHORT_TTL_S, Listing, Probe, Watch, Write, etags

ALL, LOCKS, RECEIPTS = "x/", "x/lock/", "done/"
TABLES = ("x/a/", "x/a0", "x/b/")  # the second is the first key after the range of the first
ROWS = ("", "1", "2", "3", "4")
WATCHED = (ALL, ALL, LOCKS, "x/a")
FAILED = (NotSent, OSError, ValueError)


def short(value):
    """A value as the history has it."""
    return value if len(value) < 40 else f"{value[:20]}... {zlib.crc32(value.encode())}"


def shorten(line):
    if "etag" in line:
        line["key"] = sys.intern(line["key"])
        if "value" in line:
            line["value"] = short(line["value"])
    return line


def parse(text):
    try:
        return json.loads(text, object_hook=shorten)
    except ValueError as e:  # must not pass for a broken connection
        raise RuntimeError(f"a whole line is not JSON: {text[:200]}") from e


class User(Caller):
    def run(self):
        while not self.stopping.wait(self.rng.random() * 0.03):
            self.step()
        self.hang_up()

    def expect(self, what, answer, *statuses):
        """Whether there is an answer with one of these; reports one that no fault explains."""
        if isinstance(answer, Answer) and answer.status not in (*statuses, *NEVER_APPLIED, 504):
            self.wrong(f"{what}: {answer.status} {answer.body[:200]}")
        return isinstance(answer, Answer) and answer.status in statuses

    def get(self, member, path, headers):
        try:
            return self.ask(member, "GET", path, headers, b"", self.deadline())
        except FAILED:
            return None

    def list(self, prefix, member=None):
        """A listing; None: no answer."""
        member = member or self.rng.choice(self.cluster.inside())
        invoked = time.monotonic()
        answer = self.get(member, f"/db/?prefix={prefix}", "Accept: application/x-ndjson\r\n")
        if not self.expect(f"the listing of {prefix}", answer, 200):
            return None
        lines = [parse(text) for text in answer.body.splitlines()]
        revision = answer.index("raftd-index")
        self.history.append(Listing(prefix, member.number, revision, lines, invoked, time.monotonic()))
        return self.history[-1]

    def value(self):
        return self.body_of(self.next_number()).decode()

    def change(self, method, path, headers="", body="", sets=(), deletes=(), prefix=None, conditions=()):
        """Sends and records a write. Returns its revision if it was acknowledged, else 0."""
        sets = {key: [short(value), ttl] for key, (value, ttl) in dict(sets).items()}
        conditions = dict(conditions)
        invoked = time.monotonic()
        answer = self.write(method, path, headers, body.encode(), self.deadline())
        returned = time.monotonic()
        outcome, said = answer, {}
        if not self.expect(f"{method} {path}", answer, 200, 201, 204, *([404, 412] if conditions else [])):
            if isinstance(answer, Answer):
                outcome = "never" if answer.status in NEVER_APPLIED else "unknown"
        elif answer.status >= 400:
            outcome = "refused"
            failed = [parse(text)["key"] for text in answer.body.splitlines()] if path == "/txn" else conditions
            if not failed or not set(failed) <= set(conditions):
                self.wrong(f"{path} with the conditions {conditions} is refused for {failed}")
            self.history += [Probe(key, conditions[key], False, invoked, returned)
                             for key in failed if conditions.get(key)]
        elif answer.status == 200:
            outcome, said = "done", parse(answer.body)
        else:
            outcome, said = "done", {"revision": answer.index("etag" if sets else "raftd-index")}
        revision = said["revision"] if outcome == "done" else 0
        self.history.append(Write(sets, [*deletes], prefix, conditions, outcome, revision, said.get("deleted"), invoked,
                                  returned))
        return revision

    def transact(self, ttls, deletes=(), conditions=()):
        """Gives new values to the keys of `ttls`, which is {key: seconds or 0}."""
        sets = {key: (self.value(), ttl) for key, ttl in ttls.items()}
        sets[f"{RECEIPTS}{self.next_number()}"] = ("", 0)
        fields = collections.defaultdict(dict)
        for key, (value, ttl) in sets.items():
            fields[key] = {"value": value, "ttl": ttl} if ttl else {"value": value}
        for key in deletes:
            fields[key]["delete"] = True
        for key in conditions:
            fields[key]["etag"] = conditions[key]
        lines = [json.dumps({"key": key, **rest}) + "\n" for key, rest in fields.items()]
        self.rng.shuffle(lines)
        return self.change("POST", "/txn", body="".join(lines), sets=sets, deletes=deletes, conditions=conditions)

    def mark(self, ttl=0):
        """A change that every watch sees."""
        return self.transact({f"{prefix}mark{ttl}": ttl for prefix in WATCHED})

    def all_expired(self):
        listing = self.list(ALL)
        return listing is not None and not any(0 < line.get("ttl", 0) <= SHORT_TTL_S for line in listing.lines)


class Transactor(User):
    """Changes rows of several tables at once, with or without conditions, and deletes whole tables."""

    def step(self):
        chance = self.rng.random()
        keys = self.rng.sample([table + row for table in TABLES for row in ROWS], self.rng.randint(2, 8))
        ttls = {key: int(self.rng.random() < 0.1) for key in keys[2:]}
        if chance < 0.15:
            table = self.rng.choice(TABLES)
            self.change("DELETE", f"/db/?prefix={table}", prefix=table)
        elif chance < 0.55:
            self.transact(ttls, keys[:2])
        elif listing := self.list(ALL):
            self.transact(ttls, keys[1:2], {key: etags(listing).get(key, 0) for key in keys[:3]})


class Locker(User):
    """Takes a lock, renews it, and gives it back or lets it expire."""
    taken = 0

    def step(self):
        key, ttl, value = f"{LOCKS}{self.rng.randrange(10)}", self.rng.choice((1, 1, 2)), self.value()
        token = self.change("PUT", f"/db/{key}?ttl={ttl}s", "If-None-Match: *\r\n", value, {key: (value, ttl)},
                            conditions={key: 0})
        if token:
            self.taken += 1
            self.hold(key, token, ttl)
        else:
            self.wait(key)

    def hold(self, key, token, ttl):
        for _ in range(self.rng.randrange(5)):
            # Some come just when the time is over, to meet a deletion that is under way.
            if self.stopping.wait(self.rng.choice((0.05, 0.2, 0.5, ttl + self.rng.uniform(-0.02, 0.1)))):
                return
            if self.rng.random() < 0.2:
                token = self.transact({key: ttl}, conditions={key: token}) or token
            elif not self.renew(key, token):
                return
        if self.rng.random() < 0.4:
            self.change("DELETE", f"/db/{key}", f'If-Match: "{token}"\r\n', deletes=[key], conditions={key: token})

    def renew(self, key, token):
        """False: the answer says that it is over."""
        invoked = time.monotonic()
        answer = self.write("PATCH", f"/db/{key}", f'If-Match: "{token}"\r\n', b"", self.deadline())
        if not self.expect(f"PATCH {key}", answer, 204, 404, 412):
            return True
        self.history.append(Probe(key, token, answer.status == 204, invoked, time.monotonic()))
        if answer.status == 204 and answer.index() != token:
            self.wrong(f"PATCH {key} with If-Match {token} answers with the ETag {answer.index()}")
        return answer.status == 204

    def wait(self, key):
        listing = self.list(key)
        if listing is None or not listing.lines:
            return
        etag, invoked = etags(listing)[key], time.monotonic()
        member = self.rng.choice(self.cluster.inside())
        answer = self.get(member, f"/db/{key}?wait=250ms", f'If-None-Match: "{etag}"\r\n')
        if self.expect(f"waiting for {key}", answer, 200, 304, 404) and answer.status != 304:
            self.history.append(Probe(key, etag, False, invoked, time.monotonic()))
            if answer.status == 200 and answer.index() <= etag:
                self.wrong(f"waiting for {key} to change from {etag} ends with the ETag {answer.index()}")


class Tenant(Locker):
    """Takes keys for more than a minute, renews some of them a few times, and lets them expire."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.renewals = []  # (key, token) of those to come

    def step(self):
        if self.renewals and self.rng.random() < 0.4:
            self.renew(*self.renewals.pop(self.rng.randrange(len(self.renewals))))
            return
        key, ttl, value = f"{ALL}long/{self.rng.randrange(12)}", SHORT_TTL_S + self.rng.randint(1, 10), self.value()
        token = self.change("PUT", f"/db/{key}?ttl={ttl}s", "If-None-Match: *\r\n", value, {key: (value, ttl)},
                            conditions={key: 0})
        if token:
            self.renewals += [(key, token)] * self.rng.choice((0, 0, 1, 3))
        self.stopping.wait(0.1)


class Watcher(User):
    """Follows a prefix from member to member, and begins again when several do not know the changes."""

    def __init__(self, cluster, number, seed, wrong, prefix):
        super().__init__(cluster, number, seed, wrong)
        self.prefix = prefix
        self.watch = None
        self.revision = 0  # all up to this has come
        self.refusals = 0  # 410 and "gone" since then

    def begin(self, listing):
        self.watch, self.revision, self.refusals = Watch(listing, []), listing.revision, 0
        self.history.append(self.watch)

    def refused(self, member):
        self.refusals += 1
        self.history.append(Refusal(f"the watch of {self.prefix}", member.number, self.revision + 1, True,
                                    time.monotonic()))

    def step(self):
        if self.refusals >= 3 or self.rng.random() < 0.05:
            self.watch = None
        if self.watch is None and self.rng.random() < 0.5 and self.list(self.prefix):
            self.begin(self.history.pop())
        self.visit()
        self.stopping.wait(self.rng.choice((0, 0, 0, 0.5)))

    def visit(self):
        """The limit of lines ends some streams in the middle of a revision."""
        member = self.rng.choice(self.cluster.inside())
        self.follow(member, self.rng.choice((0.3, 1, 3)), self.rng.choice((7, 100, 10000)))

    def resumes_at(self, member):
        """Whether the member tells of a change between a listing and the watch, and of one during it."""
        if not self.list(self.prefix):
            return False
        self.begin(self.history.pop())
        marks = [self.mark()]
        self.follow(member, 8, 2 * (len(set(WATCHED)) + 1), lambda: marks.append(self.mark()))
        return len(marks) == 2 and all(0 < mark <= self.revision for mark in marks)

    def follow(self, member, seconds, most, opened=lambda: None):
        """Reads one stream for so long, or for so many lines after its listing."""
        path = f"/db/?prefix={self.prefix}&watch" + (f"&since={self.revision}" if self.watch else "")
        invoked, listed, timed = time.monotonic(), [], []
        try:
            connection = Connection(member.real, self.stopping)
            with connection.socket:
                answer = connection.begin("GET", path, "", b"", invoked + seconds)
                if not self.expect(path, answer, 200, *([410] if self.watch else [])):
                    return
                if self.watch:
                    self.watch.streams.append([member.number, answer.status, timed])
                if answer.status == 410:
                    self.refused(member)
                    return
                opened()
                for line in map(parse, connection.lines(invoked + seconds)):
                    if self.watch:
                        timed.append([time.monotonic(), line])
                        if "gone" in line:
                            self.refused(member)
                        if "revision" in line:
                            self.revision, self.refusals = line["revision"], 0
                    elif "revision" in line:
                        self.begin(Listing(self.prefix, member.number, line["revision"], listed, invoked,
                                           time.monotonic()))
                        self.watch.streams.append([member.number, answer.status, timed])
                    else:
                        listed.append(line)
                    if len(timed) >= most:
                        return
                if not timed or "key" in timed[-1][1]:
                    self.wrong(f"{path} at member {member.number} ends in good order, "
                               "but without a revision or \"gone\"")
        except FAILED:
            pass


class Resident(Watcher):
    """Stays with a member through its faults: it goes on after a snapshot, and shows a stream that stalls."""

    def visit(self):
        inside = self.cluster.inside()
        self.follow(inside[self.number % len(inside)], 86400, math.inf)
