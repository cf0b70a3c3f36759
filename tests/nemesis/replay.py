#!/usr/bin/python3
"""replay.py -- checks what members told about the past (historians.py) against the replay of all changes.

    replay.py FILE          checks the file "past" of a run again

The replay is what one watch has had, and each acknowledged edit must be in it. Where the compact revision has passed
that watch, the replay has a hole, and what reaches into one is only counted. The compact revision never falls, so each
question for it bounds it from above for all earlier answers, and from below for all later ones."""
import bisect
import collections
import itertools
import json
import math
import re
import sys

from revisions import Findings, Listing, Watch

# An acknowledged transaction. sets: {key: [value, ttl or 0]}.
Edit = collections.namedtuple("Edit", "sets deletes revision")
# The keys from `begin` up to `end`, which is excluded, at a revision. lines: as in a listing.
Read = collections.namedtuple("Read", "api member begin end revision lines invoked")
# All changes of the prefix from `first` to `last`, oldest first, with "previous". exhausted: the
# member said that it has no older ones.
Changes = collections.namedtuple("Changes", "api member prefix first last lines exhausted returned")
# Of the revision `undone`, or of a prefix to the revision `to`; the others are None.
# answer: the numbers in it.
Undo = collections.namedtuple("Undo", "undone prefix to status answer")
# outcome: done compacted unknown
Compact = collections.namedtuple("Compact", "revision outcome invoked returned")
CompactRevision = collections.namedtuple("CompactRevision", "revision invoked returned")
# 410, "gone" or "compacted". needs: the revision to read at, or the first of the changes.
Refusal = collections.namedtuple("Refusal", "what member needs of_changes returned")
# The run has neither a small -history-size nor a disk that may be full.
OnlyCompact = collections.namedtuple("OnlyCompact", "")

KINDS = (Edit, Read, Changes, Undo, Compact, CompactRevision, Refusal, OnlyCompact, Watch)


def load(path):
    kinds = {kind.__name__: kind for kind in KINDS}
    kinds["Watch"] = lambda listing, streams: Watch(Listing(*listing), streams)
    with open(path) as f:
        return [kinds[kind](*fields) for kind, *fields in map(json.loads, f)]


def content(line):
    """What both APIs tell of a key or a change; None: the key is absent."""
    return line and (line["key"], line["etag"], line.get("value"))


def value(line):
    return line and line.get("value")


def expires(line):
    return bool(line and line.get("ttl"))


def difference(got, expected):
    """The first pair that differs, for a message."""
    return next(f"{one} instead of {other}"
                for one, other in itertools.zip_longest(got, expected) if one != other)


class Span:
    """The keys from a listing on, as far as its watch came."""

    def __init__(self, listing, steps):
        self.first = self.last = listing.revision
        self.changes = {}  # revision: lines
        self.versions = {line["key"]: ([self.first], [line]) for line in listing.lines}
        for self.last, lines, _, _ in steps:
            if lines:
                self.changes[self.last] = lines
            for line in lines:
                revisions, versions = self.versions.setdefault(line["key"], ([], []))
                revisions.append(self.last)
                versions.append(line if "value" in line else None)
        self.revisions = list(self.changes)
        self.keys = sorted(self.versions)

    def get(self, key, revision):
        revisions, versions = self.versions.get(key, ([], []))
        i = bisect.bisect_right(revisions, revision)
        return versions[i - 1] if i > 0 else None

    def has_changed(self, key, after, last):
        revisions, _ = self.versions[key]
        return bisect.bisect_right(revisions, after) < bisect.bisect_right(revisions, last)

    def between(self, prefix, first, last):
        revisions = self.revisions[bisect.bisect_left(self.revisions, first):bisect.bisect_right(self.revisions, last)]
        return [line for revision in revisions for line in self.changes[revision] if line["key"].startswith(prefix)]


class Check(Findings):
    def __init__(self, history):
        super().__init__()
        of = {kind: [record for record in history if isinstance(record, kind)] for kind in KINDS}
        self.spans = [Span(watch.listing, self.steps(watch)) for watch in of[Watch]]
        self.counts = collections.Counter()
        self.only_compact = bool(of[OnlyCompact])
        self.compacts = of[Compact]
        self.above = sorted((compacted.invoked, compacted.revision) for compacted in of[CompactRevision])
        below = sorted((record.returned, record.revision)
                       for record in of[CompactRevision] + [c for c in self.compacts if c.outcome == "done"])
        self.below = list(itertools.accumulate(below, lambda before, now: (now[0], max(before[1], now[1]))))
        self.lowest = min((compacted.revision for compacted in of[CompactRevision]), default=0)
        self.origins = {}  # (revision, key): time, user and client
        self.counts["compact revisions"] = len({compacted.revision for compacted in of[CompactRevision]})
        for kind, check in ((Edit, self.check_edit), (Read, self.check_read), (Changes, self.check_changes),
                            (Undo, self.check_undo), (Compact, self.check_compact),
                            (CompactRevision, self.check_compact_revision),
                            (Refusal, self.check_refusal)):
            for record in of[kind]:
                check(record)

    def fail(self, rule, text):
        """Leaves out the middle of long keys."""
        super().fail(rule, re.sub(r"\w{80,}", lambda long: f"{long[0][:4]}...{len(long[0])}...{long[0][-4:]}", text))

    def span(self, what, first, last):
        """One that has the keys at both revisions; None: there is a hole."""
        found = next((span for span in self.spans if span.first <= first and last <= span.last), None)
        self.counts[what if found else "in a hole"] += 1
        return found

    # ---- the compact revision ----

    def compact_revision_at_most(self, time):
        i = bisect.bisect_left(self.above, (time, 0))
        return self.above[i][1] if i < len(self.above) else math.inf

    def compact_revision_at_least(self, time):
        i = bisect.bisect_left(self.below, (time, 0))
        return self.below[i - 1][1] if i > 0 else 0

    def check_compact_revision(self, compacted):
        if compacted.revision < self.compact_revision_at_least(compacted.invoked):
            self.fail("the compact revision holds",
                      f"{compacted} after it was {self.compact_revision_at_least(compacted.invoked)}")
        if self.only_compact and compacted.revision > self.lowest and not any(
                c.revision == compacted.revision and c.invoked < compacted.returned for c in self.compacts):
            self.fail("the compact revision has a cause", f"nobody has compacted to {compacted}")

    def check_compact(self, compact):
        self.counts["compactions"] += compact.outcome == "done"
        if compact.outcome == "compacted" and not any(
                c.outcome != "compacted" and c.revision >= compact.revision and c.invoked < compact.returned
                for c in self.compacts):
            self.fail("never refused", f"{compact} follows no other")

    def check_refusal(self, refusal):
        """The compact revision's own changes are kept, unless they lacked space."""
        self.counts["refusals"] += 1
        compacted = self.compact_revision_at_most(refusal.returned)
        may_lack_its_changes = refusal.of_changes and (not self.only_compact or compacted == self.lowest)
        if refusal.needs >= compacted + may_lack_its_changes:
            self.fail("never refused", f"{refusal}, but the compact revision was at most {compacted}")

    # ---- the replay ----

    def check_edit(self, edit):
        span = self.span("edits", edit.revision - 1, edit.revision)
        if span is None:
            return
        due = {key: list(what) for key, what in edit.sets.items()}
        due.update((key, [None, 0]) for key in edit.deletes if span.get(key, edit.revision - 1))
        lines = span.changes.get(edit.revision, [])
        if due != {line["key"]: [value(line), line.get("ttl", 0)] for line in lines}:
            self.fail("the replay is whole", f"the watch has {lines} for {edit}")

    def check_read(self, read):
        where = f"the read of {read.begin[:20]} at {read.revision} by {read.api} of member {read.member}"
        if read.revision < self.compact_revision_at_least(read.invoked):
            self.fail("the compact revision holds", f"{where} is below {self.compact_revision_at_least(read.invoked)}")
        span = self.span(f"reads by {read.api}", read.revision, read.revision)
        if span is None:
            return
        then = [span.get(key, read.revision) for key in span.keys if read.begin <= key < read.end]
        got, expected = [*map(content, read.lines)], [*map(content, filter(None, then))]
        if got != expected:
            self.fail("a read is the replay", f"{where} has {difference(got, expected)}")

    def check_changes(self, changes):
        where = f"{changes.api} of member {changes.member} from {changes.first} to {changes.last}"
        for line in changes.lines:
            origin = [line.get(name) for name in ("time", "user", "client", "expired")]
            if "time" in line and self.origins.setdefault((line["etag"], line["key"]), origin) != origin:
                self.fail("members agree", f"{where} has {origin} at {line['etag']}, and another has not")
        span = self.span(f"changes by {changes.api}", changes.first - 1, changes.last)
        if span is None:
            return
        due = span.between(changes.prefix, changes.first, changes.last)
        got, expected = [*map(content, changes.lines)], [*map(content, due)]
        if got != expected:
            self.fail("changes are the replay", f"{where} has {difference(got, expected)}")
            return
        got = [content(line.get("previous")) for line in changes.lines]
        expected = [content(span.get(line["key"], line["etag"] - 1)) for line in due]
        if got != expected:
            self.fail("the previous value", f"{where} has {difference(got, expected)}")
        older = span.between(changes.prefix, 0, changes.first - 1) if changes.exhausted else []
        if older:
            self.check_refusal(Refusal(f"more of {where}", changes.member, older[-1]["etag"], True, changes.returned))

    # ---- undo ----

    def check_undo(self, undo):
        if undo.status == 409:
            self.check_conflict(undo)
            return
        then, revision = undo.to or undo.undone - 1, undo.answer["revision"]
        changes = undo.answer["restored"] + undo.answer["deleted"] > 0
        before = revision - changes  # an undo with nothing to do names the revision that it saw
        span = self.span("undos", then, revision)
        if span is None:
            return
        since = span.between(undo.prefix or "", then + 1, undo.undone or before)
        due, counts = {}, collections.Counter(restored=0, deleted=0, skipped=0)
        for key in {line["key"] for line in since}:
            old, new = span.get(key, then), span.get(key, before)
            if expires(old) or expires(new):
                counts["skipped"] += 1
            elif undo.undone and span.has_changed(key, undo.undone, before):
                self.fail("an undo spares later changes", f"{undo} went over a change of {key[:20]}")
            elif value(old) != value(new):
                due[key] = value(old)
                counts["restored" if old else "deleted"] += 1
        lines = span.changes.get(revision, []) if changes else []
        if {line["key"]: value(line) for line in lines} != due or any(map(expires, lines)):
            self.fail("an undo is a read of then", f"{undo} made {lines} instead of {due}")
        elif any(undo.answer[name] != count for name, count in counts.items()):
            self.fail("an undo counts", f"{undo} instead of {dict(counts)}")
        self.counts["keys undone"] += len(due)
        self.counts["keys skipped"] += counts["skipped"]

    def check_conflict(self, undo):
        span = self.span("conflicts", undo.undone - 1, max((span.last for span in self.spans), default=0))
        if span is None:
            return
        keys = {line["key"] for line in span.changes.get(undo.undone, [])}
        if not any(span.has_changed(key, undo.undone, span.last) for key in keys):
            self.fail("never refused", f"{undo}, but none of its keys has changed")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    check = Check(load(sys.argv[1]))
    print(*(f"WRONG: {rule}: {text}" for rule, text in check.wrong), check.summary(), sep="\n")
    sys.exit(1 if check.wrong else 0)
