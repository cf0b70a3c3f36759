#!/usr/bin/python3
"""revisions.py -- checks a history of locks, transactions, listings and watches (users.py).

    revisions.py FILE       checks the file "revisions" of a run again

There is no search: a write's revision is in its answer, or is the ETag with which one of its unique
values was seen. That gives the order of the writes, and everything that was seen must follow from it.
Only expiries and deletions without an answer have no known revision. Times are seconds of the
machine's true monotonic clock."""
import bisect
import collections
import json
import math
import sys

# sets: {key: [value, ttl or 0]}; deletes: keys; prefix: of a deletion, or None; conditions:
# {key: ETag or 0}; outcome: done refused unknown never; deleted: the count in the answer.
Write = collections.namedtuple("Write", "sets deletes prefix conditions outcome revision deleted invoked returned")
# An answer about an ETag that the key is known to have had: renewed (204 to PATCH), or it is over.
Probe = collections.namedtuple("Probe", "key etag renewed invoked returned")
# lines: the objects as they came.
Listing = collections.namedtuple("Listing", "prefix member revision lines invoked returned")
# The changes after a listing. streams: [member, status, [[time, line]...]] of each connection;
# each asked for what follows the last {"revision":N} before it.
Watch = collections.namedtuple("Watch", "listing streams")
# A time in which a member's clock ran `rate` times as fast as the true one.
Era = collections.namedtuple("Era", "member rate begin end")

ROUNDING_S = 0.002  # members count whole milliseconds
SHORT_TTL_S = 60  # a new leader restarts such a TTL; a longer one goes on


def save(history, path):
    with open(path, "w") as f:
        f.writelines(json.dumps([type(record).__name__, *record]) + "\n" for record in history)


def load(path):
    kinds = {"Write": Write, "Probe": Probe, "Listing": Listing, "Era": Era,
             "Watch": lambda listing, streams: Watch(Listing(*listing), streams)}
    with open(path) as f:
        return [kinds[kind](*fields) for kind, *fields in map(json.loads, f)]


def etags(listing):
    return {line["key"]: line["etag"] for line in listing.lines}


def removes(write, key):
    return key in write.deletes or (write.prefix is not None and key.startswith(write.prefix))


def holds(write, key, etag):
    return write.conditions.get(key, etag) == etag


class Findings:
    """`wrong`: (rule, text) of each violation in a history; `counts`: what the history has."""

    def __init__(self):
        self.wrong = []
        self.counts = collections.Counter()

    def fail(self, rule, text):
        self.wrong.append((rule, text))

    def summary(self):
        return ", ".join(f"{name}: {count}" for name, count in self.counts.items())

    def steps(self, watch):
        """(revision, its lines, time, place for messages) of each revision that a watch completed."""
        revision, before = watch.listing.revision, watch.listing.member
        for member, status, timed in watch.streams:
            where = f"the watch of {watch.listing.prefix} since {revision} at member {member}"
            self.counts["410"] += status == 410
            if status == 200:
                self.counts["resumed at another member"] += member != before
                before = member
            lines = []  # those after the last revision of a stream come again
            for number, (seen, line) in enumerate(timed, 1):
                if line.get("gone") is True and number == len(timed):
                    self.counts["gone"] += 1
                elif (line.get("etag", 0) > revision and
                      all(other["etag"] == line["etag"] and other["key"] != line["key"] for other in lines)):
                    lines.append(line)
                elif line.get("revision", -1) >= revision and all(other["etag"] == line["revision"] for other in lines):
                    if line["revision"] > revision:
                        yield line["revision"], lines, seen, where
                    revision, lines = line["revision"], []
                else:
                    self.fail("once, in order", f"{where}: {line} follows revision {revision} and {lines}")
                    return


class Check(Findings):
    def __init__(self, history):
        super().__init__()
        self.writes, self.probes, self.listings, self.watches, self.eras = (
            [r for r in history if isinstance(r, kind)] for kind in (Write, Probe, Listing, Watch, Era))
        self.listings = sorted(self.listings + [w.listing for w in self.watches], key=lambda listing: listing.revision)
        self.unanswered = [w for w in self.writes if w.outcome == "unknown" and not w.sets]  # deletions
        self.at = {}  # revision: the write that took effect there
        self.renewed = {}  # (key, ETag): when the last renewal with 204 was sent
        for probe in sorted(self.probes, key=lambda p: p.invoked):
            if probe.renewed:
                self.renewed[probe.key, probe.etag] = probe.invoked
        self.place_writes()
        if self.wrong:
            return  # the other checks need the order
        self.revisions = sorted(self.at)
        self.changed = self.revisions_of_keys()
        self.check_real_time()
        self.check_conditions()
        self.check_listings()
        for probe in self.probes:
            self.check_probe(probe)
        self.told = {}  # (key, ETag): the line with which a watch told of its deletion
        for watch in self.watches:
            self.check_watch(watch)
        self.counts["expiries watched"] = sum("expired" in line for line in self.told.values())
        self.counts["of long times"] = sum("expired" in line and self.at[etag].sets[key][1] > SHORT_TTL_S
                                           for (key, etag), line in self.told.items())

    # ---- the order of the writes ----

    def place_writes(self):
        writers = {(key, *what): w for w in self.writes for key, what in w.sets.items()}
        found = [(w, w.revision) for w in self.writes if w.outcome == "done"]
        lines = [line for listing in self.listings for line in listing.lines]
        lines += [line for w in self.watches for _, _, timed in w.streams for _, line in timed if "value" in line]
        for key, value, ttl, etag in {(line["key"], line["value"], line.get("ttl", 0), line["etag"]) for line in lines}:
            write = writers.get((key, value, ttl))
            if write is None or write.outcome in ("refused", "never"):
                self.fail("not written", f"{key} has {value!r} with ttl {ttl} and ETag {etag}, from {write}")
            else:
                found.append((write, etag))
        placed = {}
        for write, revision in found:
            if placed.setdefault(id(write), revision) != revision:
                self.fail("one revision", f"{write} took effect at {placed[id(write)]} and at {revision}")
            elif self.at.setdefault(revision, write) is not write:
                self.fail("one revision", f"{revision} is that of {write} and of {self.at[revision]}")

    def revisions_of_keys(self):
        """{key: the revisions of the writes that set or deleted it, ascending}"""
        changed = {}
        below = {w.prefix: set() for w in self.writes if w.prefix is not None}
        for revision in self.revisions:
            write = self.at[revision]
            for prefix, keys in below.items():
                keys.update(key for key in write.sets if key.startswith(prefix))
            for key in (*write.sets, *write.deletes, *below.get(write.prefix, ())):
                changed.setdefault(key, []).append(revision)
            self.counts["transactions"] += len(write.sets) > 1
            self.counts["prefixes deleted"] += write.prefix is not None
            self.counts["applied without an answer"] += write.outcome == "unknown"
        return changed

    def written(self, key, revision):
        """The ETag that the writes up to `revision` left to the key; 0: none."""
        changed = self.changed.get(key, [])
        i = bisect.bisect_right(changed, revision)
        return changed[i - 1] if i > 0 and key in self.at[changed[i - 1]].sets else 0

    def check_real_time(self):
        """Nothing is ordered after a request that was sent after its answer. So fencing tokens grow."""
        order = [(r, 0, w) for r, w in self.at.items()]
        order += [(listing.revision, 1, listing) for listing in self.listings]
        latest = None
        for revision, is_listing, record in sorted(order, key=lambda o: (o[0], o[1], o[2].invoked)):
            if latest and (is_listing or record.outcome == "done") and record.returned < latest.invoked:
                self.fail("revisions grow", f"{record} has {revision}, and the later {latest} comes before it")
            if latest is None or record.invoked > latest.invoked:
                latest = record

    # ---- expiry ----

    def elapsed(self, begin, end):
        """The most that the clock of a member can have advanced between these times."""
        gained = collections.Counter()
        for era in self.eras:
            gained[era.member] += max(0, era.rate - 1) * max(0, min(end, era.end) - max(begin, era.begin))
        return end - begin + max(gained.values(), default=0)

    def elapsed_in_turns(self, begin, end):
        """The same if the clocks of several members count, one after the other."""
        times = sorted({begin, end, *(t for era in self.eras for t in (era.begin, era.end) if begin < t < end)})
        return sum(self.elapsed(*part) for part in zip(times, times[1:]))

    def check_expiry(self, key, etag, seen, where):
        """No client deleted the key, and it was gone at the time `seen`."""
        write = self.at[etag]
        ttl = write.sets[key][1]
        elapsed = self.elapsed if ttl <= SHORT_TTL_S else self.elapsed_in_turns
        lived = elapsed(self.renewed.get((key, etag), write.invoked), seen)
        if not ttl:
            self.fail("lost", f"{where}: {key} with ETag {etag} is gone, and has no ttl")
        elif lived < ttl - ROUNDING_S:
            self.fail("never early", f"{where}: {key} with ETag {etag} is gone after {lived:.3f} s of {ttl}")

    def check_absence(self, key, etag, seen, where, others):
        """A deletion without an answer explains it, unless it would have taken one of `others`, too."""
        if not any(removes(w, key) and holds(w, key, etag) and w.invoked < seen and
                   not any(removes(w, other) and 0 < e <= etag for other, e in others.items())
                   for w in self.unanswered):
            self.check_expiry(key, etag, seen, where)

    def check_probe(self, probe):
        changed = self.changed[probe.key]
        i = bisect.bisect_right(changed, probe.etag)
        successor = self.at[changed[i]] if i < len(changed) else None
        self.counts["renewals"] += probe.renewed
        if probe.renewed:
            if successor and successor.outcome == "done" and successor.returned < probe.invoked:
                self.fail("renewed when over", f"{probe} after {successor}")
        elif successor is None or successor.invoked > probe.returned:
            self.check_absence(probe.key, probe.etag, probe.returned, probe, {})

    # ---- all or nothing ----

    def check_state(self, rule, state, revision, seen, where):
        """The keys had these ETags at that revision."""
        for key, etag in state.items():
            written = self.written(key, revision)
            if written and not etag:
                self.check_absence(key, written, seen, where, state)
            elif etag != written:
                self.fail(rule, f"{where}: {key} has ETag {etag}, but the writes up to {revision} leave {written}")

    def check_conditions(self):
        for revision, write in self.at.items():
            seen = write.returned if write.outcome == "done" else math.inf
            self.check_state("conditions hold", write.conditions, revision - 1, seen, f"the conditions of {revision}")

    def check_listings(self):
        absent = {prefix: {key: 0 for key in self.changed if key.startswith(prefix)}
                  for prefix in {listing.prefix for listing in self.listings}}
        self.counts["listings"] = len(self.listings)
        for listing in self.listings:
            where = f"the listing of {listing.prefix} at {listing.revision} by member {listing.member}"
            keys = [line["key"] for line in listing.lines]
            if keys != sorted({key for key in keys if key.startswith(listing.prefix)}):
                self.fail("once, in order", f"{where} has {keys}")
            self.check_state("all or nothing", {**absent[listing.prefix], **etags(listing)}, listing.revision,
                             listing.returned, where)

    # ---- watches ----

    def check_watch(self, watch):
        """Keeps a copy of the keys as a client would, and compares it with all writes and listings."""
        prefix, state, last = watch.listing.prefix, etags(watch.listing), watch.listing.revision
        unanswered, known = list(self.unanswered), len(self.wrong)
        listings = collections.deque(listing for listing in self.listings if listing.revision >= last)
        for revision, lines, seen, where in self.steps(watch):
            between = slice(bisect.bisect(self.revisions, last), bisect.bisect_left(self.revisions, revision))
            for skipped in self.revisions[between]:
                self.check_write(prefix, state, skipped, [], where)
            self.compare(prefix, state, listings, revision - 1, where)
            if revision in self.at:
                self.check_write(prefix, state, revision, lines, where)
            elif lines:
                self.check_deletion(state, lines, seen, where, unanswered)
            if len(self.wrong) > known:
                return  # the copy is wrong from here on
            for line in lines:
                if "value" in line:
                    state[line["key"]] = revision
                elif self.told.setdefault((line["key"], state.pop(line["key"])), line) != line:
                    self.fail("watches agree", f"{where}: another watch has that deletion, but not as {line}")
            self.compare(prefix, state, listings, revision, where)
            self.counts["changes watched"] += len(lines)
            last = revision

    def compare(self, prefix, state, listings, revision, where):
        while listings and listings[0].revision <= revision:
            listing = listings.popleft()
            differ = [(key, etag) for key, etag in state.items() ^ etags(listing).items()
                      if key.startswith(prefix) and key.startswith(listing.prefix)]
            if differ:
                self.fail("none left out", f"{where} and the listing at {listing.revision} differ in {sorted(differ)}")

    def check_write(self, prefix, state, revision, lines, where):
        write = self.at[revision]
        due = {(key, None, None) for key in write.sets if key.startswith(prefix)}
        due |= {(key, True, None) for key in state if removes(write, key)}
        if due != {(line["key"], line.get("deleted"), line.get("expired")) for line in lines}:
            self.fail("all or nothing" if lines else "none left out", f"{where} has {lines} at {revision} for {write}")
        elif not all(holds(write, key, state.get(key, 0)) for key in write.conditions if key.startswith(prefix)):
            self.fail("conditions hold", f"{where} has {state} before {write}")
        elif write.prefix is not None and write.prefix.startswith(prefix) and write.deleted != len(lines):
            self.fail("all or nothing", f"{where} has {len(lines)} deletions for {write}")

    def check_deletion(self, state, lines, seen, where, unanswered):
        """A revision of no known write is an expiry, or all of one deletion without an answer."""
        keys = {line["key"] for line in lines}
        if not keys <= state.keys():
            self.fail("once, in order", f"{where} deletes what is not there: {lines}")
        elif all(line.get("expired") for line in lines):
            for key in keys:
                self.check_expiry(key, state[key], seen, where)
        else:
            fitting = [w for w in unanswered if w.invoked < seen and keys == {key for key in state if removes(w, key)}
                       and all(holds(w, key, state[key]) for key in keys)]
            if fitting:
                unanswered.remove(fitting[0])  # any will do: deleted prefixes do not overlap
            else:
                self.fail("all or nothing", f"{where}: no request deletes just {lines} of {state}")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    check = Check(load(sys.argv[1]))
    print(*(f"WRONG: {rule}: {text}" for rule, text in check.wrong), check.summary(), sep="\n")
    sys.exit(1 if check.wrong else 0)
