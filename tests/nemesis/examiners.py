"""examiners.py -- clients that ask the archive and the cluster about times, and record it for moments.py."""
import datetime
import json
import re
import time
import urllib.parse

import archives
from clients import Connection
from moments import Claim, Refused, Result, Start, Step, term
from users import FAILED, User

CHANGE = re.compile(rb'\{"key":"([^"]*)","etag":(\d+)(?:,"ttl":\d+)?(?:,"time":"([^"]*)")?')
GAUGE = re.compile(r"^raftd_archive_newest_(timestamp_seconds|revision)\{.*\} (\d+)$", re.M)


def now_ms():
    return time.time_ns() // 1000000


def ms_of(text):
    return round(datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp() * 1000)


def text_of(ms):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ms // 1000)) + f".{ms % 1000:03}Z"


class Annalist(User):
    """Replays the changes of all keys with their times. It moves on from a member that is silent."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.terms = None  # key: its term of the digest
        self.revision = self.digest = 0

    def begin(self, member):
        answer = self.get(member, "/db/?prefix=", "Accept: application/x-ndjson\r\n")
        if not self.expect("the listing of all keys", answer, 200):
            return
        self.terms, self.digest, self.revision = {}, 0, answer.index("raftd-index")
        self.apply(answer.body.splitlines())
        self.history.append(Start(self.revision, self.digest))

    def apply(self, lines):
        for line in lines:
            key, etag, _ = CHANGE.match(line).groups()
            self.digest -= self.terms.pop(key, 0)
            if not line.endswith((b',"deleted":true}', b',"expired":true}')):
                self.terms[key] = term(urllib.parse.unquote_to_bytes(key), int(etag))
                self.digest += self.terms[key]

    def take(self, changes):
        """Whole revisions."""
        revisions = {}
        for line in changes:
            revisions.setdefault(CHANGE.match(line).group(2, 3), []).append(line)
        for (revision, made), lines in revisions.items():
            self.apply(lines)
            self.history.append(Step(int(revision), self.digest, ms_of(made.decode()), now_ms()))

    def follow(self, member):
        until, changes = time.monotonic() + 0.5 * self.cluster.slow, []
        connection = Connection(member.real, self.stopping)
        with connection.socket:
            answer = connection.begin("GET", f"/db/?watch&details&since={self.revision}", "", b"", until)
            if answer.status == 410:
                self.terms = None
            if not self.expect("the watch of all keys", answer, 200, 410) or answer.status == 410:
                return
            for line in connection.lines(until):
                if line.startswith(b'{"key":'):
                    changes.append(line)
                elif line.startswith(b'{"revision":'):
                    self.take(changes)
                    self.revision, changes = max(self.revision, json.loads(line)["revision"]), []
                    if time.monotonic() > until:  # a stream that never pauses causes no timeout
                        return

    def step(self):
        member = self.rng.choice(self.cluster.inside())
        if self.terms is None:
            self.begin(member)
            return
        try:
            self.follow(member)
        except FAILED:
            pass


class Examiner(User):
    """Rebuilds times from the archive as it is at that moment, and notes how far it claims to reach."""

    def __init__(self, cluster, number, seed, wrong, archivist, annalist):
        super().__init__(cluster, number, seed, wrong)
        self.archivist, self.annalist = archivist, annalist
        self.began_ms = now_ms()

    def read_periods(self):
        periods = self.archivist.periods()
        for p in periods:
            p["first_ms"], p["last_ms"] = ms_of(p["first_time"]), ms_of(p["last_time"])
        if periods:
            self.history.append(Claim("-list", periods[-1]["last_revision"], periods[-1]["last_ms"], now_ms()))
        return periods

    def read_metrics(self):
        try:
            with open(f"{self.archivist.directory}/archive.prom") as f:
                gauges = dict(GAUGE.findall(f.read()))
        except FileNotFoundError:
            return
        self.history.append(Claim("archive.prom", int(gauges["revision"]), 1000 * int(gauges["timestamp_seconds"]),
                                  now_ms()))

    def rebuild(self, at, periods, healed=False):
        """A time that is still to come would stand for the present."""
        at, path = min(at, now_ms() - 2), self.archivist.directory + ".moment"
        done = self.archivist.rebuild("-before", text_of(at), path)
        if done.returncode == 1:
            listed = any(p["first_ms"] <= at <= p["last_ms"] for p in periods)
            self.history.append(Refused(at, listed, healed, done.stderr))
            return
        if done.returncode != 0:
            self.wrong(f"the rebuild of {text_of(at)} ends with status {done.returncode}: {done.stderr}")
            return
        backup = archives.read_backup(path)
        reached = max((p["last_revision"] for p in periods if p["first_revision"] <= backup.revision), default=0)
        digest = sum(term(key, record.revision) for key, record in backup.keys.items())
        self.history.append(Result("rebuilds", at, reached, backup.revision, digest))

    def ask_cluster(self, at):
        """This shows that the check has the rule of get -at."""
        at, reached = min(at, now_ms() - 2), self.annalist.revision
        answer = self.get(self.rng.choice(self.cluster.inside()), f"/db/?limit=1&at={text_of(at)}", "")
        if self.expect("a read at a time", answer, 200, 410) and answer.status == 200:
            self.history.append(Result("reads", at, reached, answer.index("raftd-at"), None))

    def any_time(self):
        """Often that of a change, which may be wrong, or the millisecond before it."""
        record = self.rng.choice(self.annalist.history)
        if isinstance(record, Step) and self.rng.random() < 0.5:
            return record.time - self.rng.randrange(2)
        return self.rng.randint(self.began_ms, now_ms())

    def step(self):
        self.read_metrics()
        periods = self.read_periods()
        if periods and self.annalist.history:
            end = periods[-1]["last_ms"]
            times = (end, end, end - self.rng.randrange(1000), now_ms(), self.any_time())
            self.rebuild(self.rng.choice(times), periods)
            self.ask_cluster(now_ms() - self.rng.randrange(2000))
        self.stopping.wait(0.1 * self.cluster.slow)

    # ---- after the faults, in the main thread ----

    def has_reached(self, at):
        periods = self.read_periods()
        return bool(periods) and periods[-1]["last_ms"] >= at

    def examine_all(self, healed_at):
        self.read_metrics()
        periods = self.read_periods()
        self.rebuild(healed_at, periods, healed=True)
        for _ in range(20):
            self.rebuild(self.any_time(), periods)
