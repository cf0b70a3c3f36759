#!/usr/bin/python3
"""moments.py -- checks what an archive says about times (examiners.py) against the replay of all changes.

    moments.py FILE         checks the file "moments" of a run again

The specification is get -at TIME. Its answer depends on how far the history went when it was asked, so a result may
be that of any history that the archive could have had, provided that this history had reached the time.

All times are Unix times in milliseconds. A revision's `time` is by the cluster's clock, and the others are true."""
import bisect
import collections
import itertools
import json
import math
import sys
import zlib

from revisions import Findings

# The replay begins with these keys: at first, and when the compact revision has passed it.
Start = collections.namedtuple("Start", "revision digest")
# A revision with changes, and the keys after it. seen: when the replay had it.
Step = collections.namedtuple("Step", "revision digest time seen")
Acknowledged = collections.namedtuple("Acknowledged", "revision returned")
# The end of the archive, according to -list or archive.prom.
Claim = collections.namedtuple("Claim", "source revision time returned")
# The keys at a time, from a source that had reached a revision before. digest: None if unknown.
Result = collections.namedtuple("Result", "source time reached revision digest")
# listed: -list had the time within a period. healed: the time is after all faults.
Refused = collections.namedtuple("Refused", "time listed healed message")
# The run has faults of clocks, so a hole in the replay may hide wrong times.
WrongClocks = collections.namedtuple("WrongClocks", "")

KINDS = (Start, Step, Acknowledged, Claim, Result, Refused, WrongClocks)
DISORDER_MS, TRANSIENT_MS = 1000, 600000  # METADATA_DISORDER_MS and HISTORY_CLOCK_TRANSIENT_MS


def load(path):
    kinds = {kind.__name__: kind for kind in KINDS}
    with open(path) as f:
        return [kinds[kind](*fields) for kind, *fields in map(json.loads, f)]


def term(key, etag):
    """The digest of a set of keys is the sum of these. The key is in bytes."""
    return zlib.crc32(b"%d %s" % (etag, key))


# ---- get -at TIME (src/wire/revision_times.c). The results are indexes of `times`, or -1 ----

def go_back_to(times, i, time):
    while i >= 0 and times[i] > time:
        i -= 1
    return i


def find_step_back(times, back):
    """Where a clock was set back that returned after the index `back`."""
    if times[back + 1] - times[back] <= DISORDER_MS:
        return -1
    for i in range(back - 1, -1, -1):
        if times[i] + TRANSIENT_MS < times[back]:
            return -1
        if times[i] > times[i + 1]:
            return i if 0 <= times[back + 1] - times[i] <= TRANSIENT_MS else -1
    return -1


def index_at(times, last, time):
    """In the history that ends at the index `last`."""
    found = i = go_back_to(times, last, time)
    least_step = math.inf
    while 0 <= i < last:
        i = find_step_back(times, i)
        if i < 0 or times[i] <= time:
            break
        least_step = min(least_step, times[i] - times[i + 1])
        i = go_back_to(times, i, time)
        if i >= 0 and times[i + 1] - times[i] < least_step:
            found, least_step = i, math.inf
    return found


class Span:
    """The revisions from a Start on, without a hole."""

    def __init__(self, start, steps):
        self.start, self.steps = start, steps
        self.revisions = [step.revision for step in steps]
        self.times = [step.time for step in steps]
        self.last = self.revisions[-1] if steps else start.revision
        self.jumps = [i for i in range(1, len(steps)) if abs(self.times[i] - self.times[i - 1]) > DISORDER_MS]
        self.mistimed = [self.revisions[i] for i in self.jumps if self.times[i] < self.times[i - 1]]

    def index(self, revision):
        return bisect.bisect_right(self.revisions, revision) - 1

    def at(self, index):
        return self.steps[index] if index >= 0 else self.start


class Check(Findings):
    def __init__(self, history):
        super().__init__()
        of = {kind: [record for record in history if isinstance(record, kind)] for kind in KINDS}
        replay = [record for record in history if isinstance(record, (Start, Step))]
        starts = [i for i, record in enumerate(replay) if isinstance(record, Start)]
        self.spans = [Span(replay[i], replay[i + 1:end]) for i, end in zip(starts, starts[1:] + [len(replay)])]
        self.wrong_clocks = bool(of[WrongClocks])
        known = sorted([(a.returned, a.revision) for a in of[Acknowledged]] + [(s.seen, s.revision) for s in of[Step]])
        self.committed = list(itertools.accumulate(known, lambda before, now: (now[0], max(before[1], now[1]))))
        for span in self.spans:  # only a clock that is ahead dates a revision after its commit
            span.mistimed += [s.revision for s in span.steps if self.committed_before(s.time) >= s.revision]
        for claim in of[Claim]:
            self.check_claim(claim)
        for result in of[Result]:
            self.check_result(result)
        for refused in of[Refused]:
            self.check_refusal(refused)

    def committed_before(self, time):
        """The last revision that a client had been told of."""
        i = bisect.bisect_left(self.committed, (time, 0))
        return self.committed[i - 1][1] if i > 0 else 0

    def span_of(self, revision):
        return next((span for span in self.spans if span.start.revision <= revision <= span.last), None)

    def were_clocks_right(self, first, last):
        """Whether the cluster's time was right for these revisions. The clocks of followers do not count."""
        if not self.wrong_clocks:
            return True
        span = self.span_of(first)
        if span is None or span.last < last:
            return False
        first = span.at(span.index(first)).revision
        return not any(first <= revision <= last for revision in span.mistimed)

    def check_complete(self, rule, what, revision, time):
        committed = self.committed_before(time)
        span = self.span_of(revision)
        following = span.steps[span.index(revision) + 1].revision if span and revision < span.last else committed
        if revision < committed and self.were_clocks_right(revision, following):
            self.fail(rule, f"{what} has revision {revision} for the time {time}, but {committed} was committed before")

    def check_claim(self, claim):
        self.counts["claims"] += 1
        self.check_complete("claim", claim.source, claim.revision, claim.time)
        if claim.time > claim.returned + DISORDER_MS and self.were_clocks_right(claim.revision, claim.revision + 1):
            self.fail("future", f"{claim.source} ends {claim.time - claim.returned} ms in the future, at revision "
                                f"{claim.revision}")

    def possible_ends(self, span, result):
        """The indexes at which the source's history may have ended, as far as they lead to different results."""
        first, last = span.index(result.reached), len(span.steps) - 1
        found, committed = span.index(result.revision), span.index(self.committed_before(result.time))
        ends = {first, found, found + 1, last, *span.jumps, *(i - 1 for i in span.jumps)}
        return [end for end in ends if max(first, found) <= end <= last
                and (end >= committed or (end >= 0 and span.times[end] > result.time))]

    def check_result(self, result):
        span = self.span_of(result.revision)
        if not self.wrong_clocks or (span and not span.mistimed and len(self.spans) == 1):
            self.check_complete("acknowledged", result.source, result.revision, result.time)
        if span is None:
            self.counts["in holes"] += 1
            return
        self.counts[result.source] += 1
        found = span.index(result.revision)
        if result.digest not in (None, span.at(found).digest):
            self.fail("keys", f"{result.source} has other keys at revision {result.revision} than the replay")
        # The cluster's history may have been compacted beyond a step of the clock.
        begins = [0, *(i for i in span.jumps if i <= found and result.source == "reads")]
        if not any(begin + index_at(span.times[begin:], end - begin, result.time) == found
                   for begin in begins for end in self.possible_ends(span, result)):
            expected = span.at(index_at(span.times, len(span.steps) - 1, result.time))
            self.fail("exact", f"{result.source} has revision {result.revision} for the time {result.time}, "
                               f"instead of {expected.revision}")

    def check_refusal(self, refused):
        self.counts["refused"] += 1
        has_holes = len(self.spans) > 1
        were_right = not self.wrong_clocks or not (has_holes or any(span.mistimed for span in self.spans))
        if refused.healed or (refused.listed and were_right):
            self.fail("refused", f"the time {refused.time} of a healthy period is refused: {refused.message}")


if __name__ == "__main__":
    check = Check(load(sys.argv[1]))
    print(check.summary(), *(f"{rule}: {text}" for rule, text in check.wrong), sep="\n")
    sys.exit(bool(check.wrong))
