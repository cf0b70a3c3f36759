"""historians.py -- clients that change keys, undo, compact and ask for the past, and record it for replay.py.

Their keys are apart from those of users.py, whose check needs each value to be written only once."""
import base64
import collections
import json
import sys
import time
import urllib.parse

from clients import Answer, Connection
import gateway
from replay import Changes, Compact, Edit, CompactRevision, Read, Refusal, Undo
from users import FAILED, User, Watcher, parse, short

ALL = "h/"
STEM = ALL + "long/" + "0123456789" * 410
TABLES = (ALL + "a/", ALL + "b/", STEM[:600])
KEYS = [table + row for table in TABLES for row in ("", "1", "2", "3", "4", "5")]
KEYS += [STEM[:480], STEM[:481], STEM[:511], STEM[:2000], STEM[:4095] + "-", STEM[:4096]]
JSON = "Accept: application/json\r\n"
LINES = "Accept: application/x-ndjson\r\n"


def end_of(prefix):
    return prefix[:-1] + chr(ord(prefix[-1]) + 1)


def line_of(kv):
    """etcd's KeyValue as a line of a listing or a watch; that of a deletion has no version."""
    line = {"key": sys.intern(base64.b64decode(kv["key"]).decode()), "etag": int(kv["mod_revision"])}
    if "version" in kv:
        line["value"] = short(base64.b64decode(kv.get("value", "")).decode())
    return line


def is_compacted(answer):
    return answer.status == 400 and b"required revision has been compacted" in answer.body


class Edited:
    """The revisions of the latest acknowledged edits of all clients."""

    def __init__(self):
        self.revisions = collections.deque(maxlen=500)

    def choose(self, rng, reach=(1, 3, 20, 100, 500)):
        return self.revisions[-rng.randint(1, min(rng.choice(reach), len(self.revisions)))]

    def old_one(self, rng):
        return self.revisions[rng.randint(0, len(self.revisions) // 2)]

    def any_number(self, rng):
        """Often one that no change of these keys has."""
        return self.choose(rng) - rng.choice((0, 1, 1, 2))


class Historian(User):
    def __init__(self, cluster, number, seed, wrong, edited):
        super().__init__(cluster, number, seed, wrong)
        self.edited = edited

    def anybody(self):
        return self.rng.choice(self.cluster.inside())

    def refused(self, what, member, needs, of_changes=False):
        self.history.append(Refusal(what[:80], member and member.number, needs, of_changes, time.monotonic()))

    def call(self, member, method, request):
        """An answer of etcd's gateway that is 200 or says "compacted"; else None."""
        try:
            answer = self.ask(member, "POST", "/v3/kv/" + method, "", gateway.encode(request), self.deadline())
        except FAILED:
            return None
        if answer.status == 200 or is_compacted(answer):
            return answer
        self.expect(f"{method} at member {member.number}", gateway.failure(answer))
        return None

    def ask_compact_revision(self, member):
        """By a linearizable read below it; /status would have that of the member's store. 0: no answer."""
        invoked = time.monotonic()
        answer = self.get(member, f"/db/?prefix={ALL}&at=1", JSON)
        if not self.expect("the read at 1", answer, 200, 410):
            return 0
        compacted = json.loads(answer.body)["floor"] if answer.status == 410 else 1
        self.history.append(CompactRevision(compacted, invoked, time.monotonic()))
        return compacted


class Editor(Historian):
    """Changes keys, some with a ttl, undoes changes and compacts."""

    def step(self):
        chance = self.rng.random()
        if chance < 0.7 or not self.edited.revisions:
            self.edit()
        elif chance < 0.75:
            self.expect("a deletion", self.write("DELETE", f"/db/?prefix={self.rng.choice(TABLES)}", "", b"",
                                                 self.deadline()), 200)
        elif chance < 0.86:
            self.undo(undone=self.edited.choose(self.rng, (1, 1, 3, 500)))
        elif chance < 0.98:
            self.undo(prefix=self.rng.choice((ALL, *TABLES)), to=self.edited.any_number(self.rng))
        else:
            self.compact(self.edited.old_one(self.rng) - self.rng.randrange(2))

    def edit(self):
        """Returns its revision if it was acknowledged, else 0."""
        keys = self.rng.sample(KEYS, self.rng.randint(1, 4))
        deletes = keys[2:]
        sets = {key: (self.value(), int(self.rng.random() < 0.1)) for key in keys[:2]}
        lines = [{"key": key, "value": value, **({"ttl": ttl} if ttl else {})} for key, (value, ttl) in sets.items()]
        lines += [{"key": key, "delete": True} for key in deletes]
        answer = self.write("POST", "/txn", "", "\n".join(map(json.dumps, lines)).encode(), self.deadline())
        if not self.expect("an edit", answer, 200):
            return 0
        revision = parse(answer.body)["revision"]
        self.history.append(Edit({key: [short(value), ttl] for key, (value, ttl) in sets.items()}, deletes, revision))
        self.edited.revisions.append(revision)
        return revision

    def undo(self, undone=None, prefix=None, to=None):
        """True: it is done."""
        path = f"/undo?skip-ttl&revision={undone}" if undone else f"/undo?skip-ttl&prefix={prefix}&to={to}"
        answer = self.write("POST", path, JSON, b"", self.deadline())
        if not self.expect(path[:80], answer, 200, 410, *([409] if undone else [])):
            return False
        if answer.status == 410:
            self.refused(path, None, undone or to, of_changes=bool(undone))
        else:
            counts = {name: item for name, item in parse(answer.body).items() if isinstance(item, int)}
            self.history.append(Undo(undone, prefix, to, answer.status, counts))
        return answer.status == 200

    def compact(self, revision):
        """True: it is done."""
        invoked = time.monotonic()
        answer = self.call(self.anybody(), "compaction", {"revision": revision})
        outcome = "unknown" if answer is None else {200: "done", 400: "compacted"}[answer.status]
        self.history.append(Compact(revision, outcome, invoked, time.monotonic()))
        return outcome == "done"


class Reader(Historian):
    """Asks any member for the past. Its methods return whether they have recorded an answer with content."""

    def deadline(self):
        """Short, so that it soon finds a member that answers."""
        return time.monotonic() + self.rng.choice((0.2, 0.2, 1)) * self.cluster.slow

    def step(self):
        member = self.anybody()
        compacted = self.ask_compact_revision(member)
        if compacted == 0 or not self.edited.revisions:
            return
        if compacted > 1 and self.rng.random() < 0.1:
            self.has_all(member, compacted, 0.3)
        for _ in range(5):
            self.ask_anything(member)

    def ask_anything(self, member):
        revision = self.edited.any_number(self.rng)
        prefix, key = self.rng.choice((ALL, ALL, *TABLES)), self.rng.choice(KEYS)
        chance = self.rng.random()
        if chance < 0.15:
            self.read_key(member, key, revision)
        elif chance < 0.35:
            self.read_pages(prefix, revision, 100, lambda: member)
        elif chance < 0.4:
            self.read_pages(prefix, revision, 4, self.anybody)
        elif chance < 0.55:
            self.read_range(member, key, None, revision)
        elif chance < 0.75:
            self.read_range(member, prefix, end_of(prefix), revision)
        elif chance < 0.85:
            self.read_history(member, prefix, revision, self.rng.choice((10, 40)))
        else:
            self.watch(member, revision, self.edited.revisions[-1] + self.rng.choice((0, 0, 0, 10)), 0.2)

    def get_past(self, member, path, revision, headers, *statuses):
        answer = self.get(member, f"{path}at={revision}", headers)
        if not self.expect(f"{path:.40} at {revision} of member {member.number}", answer, 410, *statuses):
            return None
        if answer.status == 410:
            self.refused(path, member, revision)
            return None
        if answer.index("raftd-at") != revision:
            self.wrong(f"{path:.40} at {revision} has Raftd-At {answer.index('raftd-at')}")
        return answer

    def read_key(self, member, key, revision):
        invoked = time.monotonic()
        answer = self.get_past(member, f"/db/{key}?", revision, "", 200, 404)
        if answer is None:
            return False
        lines = []
        if answer.status == 200:
            lines.append({"key": key, "etag": answer.index(), "value": short(answer.body.decode())})
        self.history.append(Read("HTTP", member.number, key, key + "\0", revision, lines, invoked))
        return True

    def read_pages(self, prefix, revision, limit, next_member):
        invoked, lines, after = time.monotonic(), [], ""
        for _ in range(len(KEYS) + 1):
            member = next_member()
            answer = self.get_past(member, f"/db/?prefix={prefix}&limit={limit}&{after}", revision, LINES, 200)
            if answer is None:
                return False
            page = [parse(text) for text in answer.body.splitlines()]
            lines += page
            if len(page) < limit:
                break
            after = f"after={urllib.parse.quote(page[-1]['key'])}&"
        self.history.append(Read("HTTP", member.number, prefix, end_of(prefix), revision, lines, invoked))
        return True

    def read_range(self, member, begin, end, revision):
        invoked = time.monotonic()
        request = {"key": begin.encode(), "range_end": (end or "").encode(), "revision": revision}
        in_txn = self.rng.random() < 0.3
        if in_txn:
            answer = self.call(member, "txn", {"success": [{"request_range": request}]})
        else:
            answer = self.call(member, "range", request)
        if answer is None:
            return False
        if is_compacted(answer):
            self.refused(f"Range of {begin}", member, revision)
            return False
        result = json.loads(answer.body)
        if in_txn:
            result = result["responses"][0]["response_range"]
        lines = [*map(line_of, result.get("kvs", []))]
        self.history.append(Read("etcd", member.number, begin, end or begin + "\0", revision, lines, invoked))
        return True

    def read_history(self, member, prefix, last, limit):
        path = f"/history/?before={last + 1}&limit={limit}&previous&prefix={prefix}"
        answer = self.get(member, path, "")
        if not self.expect(f"{path:.80} of member {member.number}", answer, 200, 410):
            return False
        if answer.status == 410:
            self.refused(path, member, last, of_changes=True)
            return False
        lines = [parse(text) for text in reversed(answer.body.splitlines())]
        exhausted = not lines or "next" not in lines[0]
        if exhausted:
            first = lines[0]["etag"] if lines else last + 1
        else:  # the oldest revision of the page may have more
            first = lines[1]["etag"] + 1
            lines = [line for line in lines[1:] if line["etag"] >= first]
        self.history.append(Changes("/history", member.number, prefix, first, last, lines, exhausted, time.monotonic()))
        return True

    def watch(self, member, first, last, seconds):
        """Follows etcd's watch with prev_kv until it has `last`; records what came before a break, too."""
        request = {"key": ALL.encode(), "range_end": end_of(ALL).encode(), "start_revision": first, "prev_kv": True}
        until, lines, had = time.monotonic() + seconds, [], first - 1
        try:
            connection = Connection(member.real, self.stopping)
            with connection.socket:
                answer = connection.begin("POST", "/v3/watch", "", gateway.encode({"create_request": request}), until)
                if answer.status != 200:
                    self.expect(f"Watch at member {member.number}", gateway.failure(answer))
                    return False
                for message in map(parse, connection.lines(until)):
                    result = message.get("result")
                    if result is None:
                        self.expect(f"Watch at member {member.number}",
                                    gateway.failure(Answer(0, {}, json.dumps(message).encode())))
                        break
                    if result.get("canceled"):
                        self.refused(f"Watch: {json.dumps({**result, 'header': None})}", member, had + 1, True)
                        break
                    for event in result.get("events", []):
                        previous = {"previous": line_of(event["prev_kv"])} if "prev_kv" in event else {}
                        lines.append({**line_of(event["kv"]), **previous})
                        had = lines[-1]["etag"]
                    if had >= last:
                        break
        except FAILED:
            pass
        if lines:
            self.history.append(Changes("Watch", member.number, ALL, first, had, lines, False, time.monotonic()))
        return had >= last

    def has_all(self, member, last, seconds):
        """Whether the member answers everything from the compact revision up to `last`.
        It may lack the compact revision's own changes."""
        compacted = self.ask_compact_revision(member)
        return (compacted > 0 and self.read_pages(ALL, compacted, 100, lambda: member)
                and self.read_range(member, ALL, end_of(ALL), compacted) and self.read_history(member, ALL, last, 1000)
                and any(self.watch(member, first, last, seconds) for first in (compacted, compacted + 1)))


class FinalReader(Reader):
    """Checks each member after the faults have ended, when a slow answer must not count as missing history."""

    def deadline(self):
        return time.monotonic() + 30 * self.cluster.slow


class Chronicler(Watcher):
    """Has all changes, and begins again only when the compact revision has passed it."""

    def step(self):
        if self.refusals:
            self.watch = None
        self.follow(self.rng.choice(self.cluster.inside()), self.rng.choice((0.3, 0.6)), 100000)
