#!/usr/bin/python3
"""test_checkers.py -- the checkers accept a correct history, and reject each doctored one by its rule."""
import os
import subprocess
import sys
import tempfile
import time
import types
import unittest

sys.dont_write_bytecode = True

import archives  # noqa: E402
from clients import Answer  # noqa: E402
import historians  # noqa: E402
import jepsen  # noqa: E402
import logins  # noqa: E402
import moments  # noqa: E402
from moments import Acknowledged, Claim, Refused, Result, Start, Step, WrongClocks  # noqa: E402
import replay  # noqa: E402
from replay import Changes, Compact, Edit, CompactRevision, OnlyCompact, Read, Refusal, Undo  # noqa: E402
import permissions  # noqa: E402
from revisions import Check, Era, Listing, Probe, Watch, Write, load, save  # noqa: E402


def write(revision, sets=(), deletes=(), prefix=None, conditions=(), deleted=None):
    """Its time in seconds and its values are its revision, too."""
    return Write({key: [str(revision), 5 * (key == "lock")] for key in sets}, [*deletes], prefix, dict(conditions),
                 "done", revision, deleted, revision, revision + 0.1)


def line(word):
    """KEY=N: set at N; KEY-N: deleted; KEY!N: expired; N: the revision; gone."""
    for sign, rest in ("=", None), ("-", {"deleted": True}), ("!", {"deleted": True, "expired": True}):
        if sign in word:
            key, etag = word.split(sign)
            return {"key": key, "etag": int(etag), **(rest or {"value": etag, "ttl": 5 * (key == "lock")})}
    return {"gone": True} if word == "gone" else {"revision": int(word)}


def listing(revision, words):
    return Listing("", 1, revision, [line(word) for word in words.split()], revision + 0.2, revision + 0.3)


def watch(text):
    """Streams are separated by |. A line comes half a second after its change."""
    def timed(words):
        return [[sent.get("revision", 0) + 0.5, sent] for sent in map(line, words.split())]
    return Watch(listing(0, ""), [[member, 200, timed(words)] for member, words in enumerate(text.split("|"), 1)])


STREAMS = "a1=1 a2=1 b=1 1 a1=2 | a1=2 b-2 2 2 a1-4 gone | a1-4 a2-4 4 lock=10 10 lock!18 18 19 lock=20 20 lock-22 22"
GOOD = {
    "first": write(1, ["a1", "a2", "b"]),
    "second": write(2, ["a1"], ["b"], conditions={"a2": 1}),
    "prefix": write(4, prefix="a", deleted=2),
    "lock": write(10, ["lock"], conditions={"lock": 0}),
    "renewal": Probe("lock", 10, True, 12, 12.1),
    "too_late": Probe("lock", 10, False, 19, 19.1),
    "next_lock": write(20, ["lock"], conditions={"lock": 0}),
    "release": write(22, deletes=["lock"], conditions={"lock": 20}),
    "listing": listing(3, "a1=2 a2=1"),
    "empty": listing(5, ""),
    "watch": watch(STREAMS),
}


def altered(name, **fields):
    return {name: GOOD[name]._replace(**fields)}


def unanswered(name, outcome="unknown"):
    return altered(name, outcome=outcome, revision=0, deleted=None)


def streams(old, new):
    assert STREAMS.count(old) == 1
    return watch(STREAMS.replace(old, new))


class Revisions(unittest.TestCase):
    def breaks(self, *rules, **records):
        """The good history with these records replaced, added or (None) removed breaks just these rules."""
        wrong = Check([*{**GOOD, **records}.values()]).wrong
        self.assertEqual({rule for rule, _ in wrong}, set(rules), wrong)

    def passes(self, **records):
        self.breaks(**records)

    def test_the_good_history_passes_through_a_file(self):
        with tempfile.NamedTemporaryFile() as f:
            save(GOOD.values(), f.name)
            check = Check(load(f.name))
        self.assertEqual(check.wrong, [])
        self.assertEqual([check.counts[name] for name in ("changes watched", "expiries watched", "gone")], [11, 1, 1])

    def test_any_answer_may_be_lost(self):
        for name in "first", "second", "prefix", "lock", "next_lock", "release":
            self.passes(**unanswered(name))

    def test_never_early_however_it_is_seen(self):
        self.breaks("never early", watch=streams("lock!18 18", "lock!16 16"))
        self.breaks("never early", watch=None, early=listing(16, ""))
        self.breaks("never early", early=Probe("lock", 10, False, 16, 16.99))
        self.breaks("never early", **altered("next_lock", invoked=16, returned=16.1))
        self.breaks("never early", renewal=None, watch=streams("lock!18 18", "lock!14 14"))
        self.passes(in_time=Probe("lock", 10, False, 16, 17))

    def test_a_fast_clock_excuses_only_what_it_gained(self):
        early = streams("lock!18 18", "lock!15 15")
        self.passes(watch=early, clock=Era(1, 2, 13, 14.5))
        self.breaks("never early", watch=early, clock=Era(1, 2, 13, 14), other=Era(2, 2, 13, 14))
        self.breaks("never early", watch=early, before=Era(1, 5, 0, 12), after=Era(1, 5, 16, 30))

    def test_a_long_time_is_counted_by_several_clocks_in_turn(self):
        lock, gone = write(30, ["long"]), listing(31, "")._replace(invoked=79, returned=80)
        lock.sets["long"][1] = 70
        self.breaks("never early", long=lock, gone=gone)
        self.passes(long=lock, gone=gone, clock=Era(1, 2, 40, 50), other=Era(2, 2, 50, 60))
        self.breaks("never early", long=lock, gone=gone, clock=Era(1, 2, 40, 50), other=Era(2, 2, 45, 55))
        self.breaks("never early", long=lock, gone=gone, clock=Era(1, 3, 40, 50), late=Probe("long", 30, True, 31, 32))

    def test_no_renewal_of_what_is_over(self):
        self.breaks("never early", late=Probe("lock", 10, True, 19.5, 19.6))
        self.breaks("renewed when over", late=Probe("lock", 20, True, 23, 23.1))

    def test_a_key_without_ttl_stays(self):
        self.breaks("lost", listing=None, watch=streams("2 2 2", "2 2 a2!3 3"))

    def test_fencing_tokens_grow(self):
        self.breaks("revisions grow", "never early", watch=None, release=None, **altered("next_lock", revision=9))
        self.breaks("one revision", watch=None, **altered("next_lock", revision=10))

    def test_a_listing_is_not_stale(self):
        self.breaks("revisions grow", **altered("listing", invoked=4.5, returned=4.6))

    def test_a_listing_has_a_key_once(self):
        self.breaks("once, in order", listing=listing(3, "a1=2 a1=2 a2=1"))

    def test_a_refused_transaction_changes_nothing(self):
        self.breaks("not written", **unanswered("second", "refused"))
        self.breaks("not written", **unanswered("second", "never"))
        self.breaks("not written", second=None)

    def test_conditions_hold(self):
        self.breaks("conditions hold", watch=None, **altered("release", conditions={"lock": 10}))
        self.breaks("conditions hold", watch=streams("lock!18 18", ""))

    def test_a_transaction_has_one_revision(self):
        split = listing(3, "a1=2 a2=1")
        split.lines[1]["etag"] = 3
        self.breaks("one revision", listing=split, **unanswered("first"))

    def test_all_or_nothing_in_listings(self):
        for second in {}, unanswered("second"):
            self.breaks("all or nothing", watch=None, listing=listing(3, "a1=2 a2=1 b=1"), **second)
        self.breaks("all or nothing", watch=None, listing=listing(3, "a1=1 a2=1"))
        self.breaks("lost", watch=None, listing=listing(1, "a1=1 a2=1"))
        self.breaks("all or nothing", watch=None, empty=listing(5, "a2=1"))
        self.breaks("lost", watch=None, empty=listing(5, "a2=1"), **unanswered("prefix"))

    def test_all_or_nothing_in_watches(self):
        self.breaks("all or nothing", watch=streams("b-2", ""))
        self.breaks("all or nothing", watch=streams("a2=1", ""))
        self.breaks("all or nothing", watch=streams("b-2", "b!2"))
        self.breaks("all or nothing", watch=streams("a2-4", ""))
        self.breaks("all or nothing", watch=streams("a2-4", ""), **unanswered("prefix"))
        self.breaks("all or nothing", watch=streams("lock!18", "lock-18"))
        self.breaks("all or nothing", **altered("prefix", deleted=1))

    def test_each_change_once_and_in_order(self):
        self.breaks("once, in order", watch=streams("b=1", "b=1 b=1"))
        self.breaks("once, in order", watch=streams("| a1=2", "| a1=1 a2=1 b=1 1 a1=2"))
        self.breaks("once, in order", watch=streams("| a1-4", "| 1 a1-4"))
        self.breaks("once, in order", watch=streams("a2-4 4 lock=10", "lock=10 a2-4 4"))
        self.breaks("once, in order", watch=streams("a2-4 4", "a2-4 5"))
        self.breaks("once, in order", watch=streams("19", "lock!19 19"))
        self.breaks("once, in order", watch=streams("gone | a1-4", "gone"))

    def test_none_left_out(self):
        self.breaks("none left out", watch=streams("lock=10 10 lock!18 18", ""))
        self.breaks("none left out", watch=streams("lock-22", ""))
        self.breaks("none left out", watch=streams("lock!18 18 19 lock=20 20 lock-22 22", "19"), later=listing(19, ""))

    def test_watches_agree(self):
        self.breaks("watches agree", other=streams("lock!18 18", "lock!17 17"))


def past_line(word):
    """As line(). KEY=N:M has the value of M; <WORD follows with the previous line."""
    word, _, previous = word.partition("<")
    word, _, value = word.partition(":")
    return {**line(word), **({"value": value} if value else {}), **({"previous": line(previous)} if previous else {})}


def chronicle(old="", new=""):
    text = "a=1 b=1 1 a=3 lock=3 3 b-5 c=5 5 b=7:1 c-7 7 d=8 8 a=9:1 d-9 9 lock!12 12"
    assert not old or text.count(old) == 1
    return Watch(listing(0, ""), [[1, 200, [[0, past_line(word)] for word in text.replace(old, new).split()]]])


def read(revision, words, invoked=10):
    return Read("HTTP", 1, "a", "z", revision, [*map(past_line, words.split())], invoked)


def changes(first, last, words, exhausted=False, **origin):
    lines = [{**past_line(word), **origin} for word in words.split()]
    return Changes("/history", 1, "", first, last, lines, exhausted, 10)


def undo(revision, restored, deleted, skipped, undone=None, to=None):
    return Undo(undone, to and "", to, 200, {"revision": revision, "restored": restored, "deleted": deleted,
                                             "skipped": skipped})


PAST = {
    "watch": chronicle(),
    "edit": Edit({"c": ["5", 0]}, ["b", "absent"], 5),
    "read": read(4, "a=3 b=1 lock=3"),
    "changes": changes(3, 6, "a=3<a=1 lock=3 b-5<b=1 c=5", time="noon"),
    "of_revision": undo(7, 1, 1, 0, undone=5),
    "of_prefix": undo(9, 1, 1, 1, to=2),
    "before": CompactRevision(1, 11, 12),
    "compact": Compact(5, "done", 20, 21),
    "refusal": Refusal("a read", 1, 4, False, 22),
    "after": CompactRevision(5, 23, 24),
    "cause": OnlyCompact(),
}


class Past(unittest.TestCase):
    def breaks(self, *rules, **records):
        """As in Revisions."""
        check = replay.Check([*{**PAST, **records}.values()])
        self.assertEqual({rule for rule, _ in check.wrong}, set(rules), check.wrong)
        return check

    def passes(self, **records):
        self.assertEqual(self.breaks(**records).counts["in a hole"], 0)

    def test_the_good_history_passes_through_a_file(self):
        with tempfile.NamedTemporaryFile() as f:
            save(PAST.values(), f.name)
            check = replay.Check(replay.load(f.name))
        self.assertEqual(check.wrong, [])
        self.assertEqual([check.counts[name] for name in ("keys undone", "keys skipped", "in a hole")], [4, 1, 0])

    def test_the_replay_has_each_edit(self):
        self.breaks("the replay is whole", edit=Edit({"c": ["6", 0]}, [], 6))
        self.breaks("the replay is whole", edit=Edit({"c": ["5", 0]}, [], 5))
        self.breaks("the replay is whole", edit=Edit({"c": ["5", 0]}, ["a", "b"], 5))
        self.breaks("once, in order", watch=chronicle("lock!12", "lock!11"))

    def test_a_read_is_the_replay(self):
        self.passes(read=read(7, "a=3 b=7:1 lock=3"))
        for words in "a=1 b=1 lock=3", "a=3:1 b=1 lock=3", "a=3 lock=3", "a=3 b=1 c=5 lock=3", "b=1 a=3 lock=3":
            self.breaks("a read is the replay", read=read(4, words))

    def test_a_hole_is_counted(self):
        self.assertEqual(self.breaks(read=read(13, "")).counts["in a hole"], 1)

    def test_changes_are_the_replay(self):
        for words in "a=3<a=1 lock=3 c=5", "a=3<a=1 lock=3", "lock=3 a=3<a=1 b-5<b=1 c=5", "a=3<a=1 lock=3 b=5<b=1 c=5":
            self.breaks("changes are the replay", changes=changes(3, 6, words))

    def test_the_previous_value(self):
        for words in "a=3 lock=3", "a=3<a=2 lock=3", "a=3<a=1 lock=3<lock=1":
            self.breaks("the previous value", changes=changes(3, 3, words))

    def test_members_agree(self):
        self.passes(other=changes(5, 5, "b-5<b=1 c=5", time="noon"))
        self.breaks("members agree", other=changes(5, 5, "b-5<b=1 c=5", time="night"))
        self.breaks("members agree", other=changes(5, 5, "b-5<b=1 c=5", time="noon", client="another"))

    def test_an_undo_is_a_read_of_then(self):
        for made in "a=9:3 d-9", "a=9 d-9", "a=9:1", "a=9:1 b=9:1 d-9":
            self.breaks("an undo is a read of then", watch=chronicle("a=9:1 d-9", made))
        self.breaks("an undo is a read of then", watch=chronicle("d-9 9 lock!12", "d-9 lock-9 9"))
        self.passes(idle=undo(9, 0, 0, 1, to=2))
        self.breaks("an undo is a read of then", idle=undo(8, 0, 0, 1, to=2))

    def test_an_undo_counts(self):
        for counts in (2, 1, 1), (1, 0, 1), (1, 1, 0):
            self.breaks("an undo counts", of_prefix=undo(9, *counts, to=2))

    def test_an_undo_of_a_revision_spares_later_changes(self):
        self.breaks("an undo spares later changes", of_revision=undo(7, 0, 0, 0, undone=5))
        self.passes(conflict=Undo(5, None, None, 409, {}))
        self.breaks("never refused", conflict=Undo(9, None, None, 409, {}))

    def test_nothing_is_refused_from_the_compact_revision_on(self):
        self.breaks("never refused", refusal=Refusal("a read", 1, 5, False, 22))
        self.breaks("never refused", refusal=Refusal("a read", 1, 4, False, 10))
        self.breaks("never refused", refusal=Refusal("a watch", 1, 5, True, 22))
        self.passes(refusal=Refusal("a watch", 1, 5, True, 22), cause=None)
        self.breaks("never refused", refusal=Refusal("a watch", 1, 6, True, 22), cause=None)

    def test_a_history_reaches_back_to_the_compact_revision(self):
        short = changes(5, 5, "b-5<b=1 c=5", exhausted=True)
        self.breaks("never refused", changes=short)
        self.passes(changes=short._replace(returned=22))

    def test_compact_fails_only_after_another(self):
        self.passes(again=Compact(5, "compacted", 22, 23))
        self.breaks("never refused", again=Compact(6, "compacted", 22, 23))
        self.breaks("never refused", again=Compact(4, "compacted", 18, 19))

    def test_the_compact_revision_holds(self):
        self.breaks("the compact revision holds", read=read(4, "a=3 b=1 lock=3", invoked=21.5))
        self.breaks("the compact revision holds", later=CompactRevision(1, 25, 26),
                    compact=Compact(5, "unknown", 20, 21))

    def test_the_compact_revision_has_a_cause(self):
        self.breaks("the compact revision has a cause", later=CompactRevision(7, 25, 26))
        self.passes(later=CompactRevision(7, 25, 26), cause=None)


class Registers(unittest.TestCase):
    HISTORY = ("k set unknown 0 7 0 10 20 0\n" "k set never 0 8 0 21 22 0\n" "k read done 0 7 0 30 50 3\n"
               "k set-if refused 0 9 0 40 60 0\n" "k delete done 1 0 0 70 80 4\n")

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name

    def file_with(self, text):
        with open(os.path.join(self.directory, "history"), "w") as f:
            f.write(text)
        return f.name

    def test_check_history_rejects_wrong_reads(self):
        program = os.path.join(os.environ.get("top_builddir", "build"), "tests/nemesis/check_history")
        for value, status, text in (0, 0, " 0 wrong"), (7, 1, "no order explains"), (8, 1, "surely not applied"):
            result = subprocess.run([program, self.file_with(f"{self.HISTORY}k read done 0 {value} 0 90 99 0\n")],
                                    stdout=subprocess.PIPE, text=True, check=False)
            self.assertEqual(result.returncode, status)
            self.assertIn(text, result.stdout)

    def test_the_log_for_porcupine(self):
        jepsen.export(self.file_with(self.HISTORY), self.directory)
        with open(os.path.join(self.directory, "k.log")) as f:
            self.assertEqual([" ".join(text.split()) for text in f], ["INFO jepsen.util - " + event for event in (
                "0 :invoke :write 0", "0 :ok :write 0", "0 :invoke :write 7", "0 :info :write :timed-out",
                "1 :invoke :read nil", "2 :invoke :cas [0 9]", "1 :ok :read 7", "2 :fail :cas [0 9]",
                "2 :invoke :write 0", "2 :ok :write 0")])


class Permissions(unittest.TestCase):
    def rules(self, kind, invoked, outcome, permission="web"):
        history = [permissions.Revocation("web", 5), permissions.Attempt(permission, kind, 1, invoked, outcome)]
        return [rule for rule, _ in permissions.Check(history).wrong]

    def test_a_success_after_the_revocation_is_wrong(self):
        for kind in permissions.KINDS:
            self.assertEqual(self.rules(kind, 5.1, "allowed"), [] if kind == "stale" else ["revoked"])

    def test_all_else_is_right(self):
        self.assertEqual(self.rules("put", 4.9, "allowed"), [])
        self.assertEqual(self.rules("put", 5.1, "refused"), [])
        self.assertEqual(self.rules("put", 5.1, "unknown"), [])
        self.assertEqual(self.rules("put", 5.1, "allowed", permission="job"), [])


class Logins(unittest.TestCase):
    def rules(self, *history):
        return [rule for rule, _ in logins.Check(history).wrong]

    def test_a_refusal_is_wrong_while_the_secret_is_valid(self):
        refused = logins.Refused("t", 1, "failed", 5, "web", "kv/txn")
        self.assertRegex(logins.describe(refused), r"^member 1 .* of web in kv/txn at [\d:]{8}\.\d{3}Z: failed$")
        self.assertEqual(self.rules(refused, logins.Written("t", 6)), ["refused"])
        self.assertEqual(self.rules(refused, logins.Written("t", 4)), [])
        self.assertEqual(self.rules(refused._replace(secret=logins.PASSWORD)), ["refused"])

    def test_a_lost_lock_is_wrong(self):
        self.assertEqual(self.rules(logins.Lost("web", "its lock is gone")), ["lost"])

    def test_only_a_compaction_excuses_missing_events(self):
        for versions, rules in ((1, 2), []), ((1, None, 5, 6), []), ((1, 3), ["events"]), ((1, 1), ["events"]):
            self.assertEqual(self.rules(*(logins.Event("web", version) for version in versions)), rules)


class Moments(unittest.TestCase):
    """Revision N is made at second 1000 + 2 * N by a right clock, and is seen 100 ms later. Its digest is N."""

    @staticmethod
    def at(revision):
        return 1000 * (1000 + 2 * revision)

    def rules(self, *records, errors=None):
        """errors: {revision: milliseconds by which the cluster's time is wrong}, in a run with faults of clocks."""
        history = [Start(0, 0), *([] if errors is None else [WrongClocks()])]
        history += [Step(n, n, self.at(n) + (errors or {}).get(n, 0), self.at(n) + 100) for n in range(1, 10)]
        return sorted({rule for rule, _ in moments.Check([*history, *records]).wrong})

    def rebuilt(self, time, reached, revision):
        return Result("rebuilds", time, reached, revision, revision)

    def test_a_rebuild_has_exactly_the_changes_up_to_its_time(self):
        for at_ms, revision, rules in ((self.at(4), 4, []), (self.at(4) - 1, 3, []), (self.at(4) - 1, 4, ["exact"]),
                                       (self.at(4), 3, ["exact"]), (self.at(5) - 1, 3, ["acknowledged", "exact"])):
            self.assertEqual(self.rules(self.rebuilt(at_ms, 9, revision)), rules)

    def test_a_rebuild_has_the_keys_of_its_revision(self):
        self.assertEqual(self.rules(Result("rebuilds", self.at(4), 9, 4, 5)), ["keys"])

    def test_the_end_of_an_archive_may_lack_only_what_was_not_committed(self):
        result = self.rebuilt(self.at(4) + 50, 3, 3)
        self.assertEqual(self.rules(result), [])
        self.assertEqual(self.rules(result, Acknowledged(4, self.at(4) + 10)), ["acknowledged", "exact"])

    def test_the_wrong_clock_of_a_follower_excuses_nothing(self):
        self.assertEqual(self.rules(self.rebuilt(self.at(6), 3, 3), errors={}), ["acknowledged", "exact"])
        self.assertEqual(self.rules(Claim("-list", 3, self.at(6), self.at(6)), errors={}), ["claim"])
        self.assertEqual(self.rules(Refused(self.at(6), True, False, ""), errors={}), ["refused"])

    def test_a_clock_that_was_ahead_hides_no_later_change(self):
        ahead = {4: 600000}
        self.assertEqual(self.rules(self.rebuilt(self.at(7), 9, 7), errors=ahead), [])
        self.assertEqual(self.rules(self.rebuilt(self.at(7), 9, 3), errors=ahead), ["exact"])
        self.assertEqual(self.rules(self.rebuilt(self.at(7), 4, 3), errors=ahead), [])

    def test_a_clock_that_is_slightly_ahead_dates_a_write_after_its_commit(self):
        self.assertEqual(self.rules(self.rebuilt(self.at(4) + 200, 9, 3), errors={4: 300}), [])
        self.assertEqual(self.rules(self.rebuilt(self.at(4) + 200, 9, 3), errors={4: 50}), ["acknowledged", "exact"])

    def test_a_clock_that_was_behind_adds_no_later_change(self):
        behind = {6: -90000}
        self.assertEqual(self.rules(self.rebuilt(self.at(2), 9, 2), errors=behind), [])
        self.assertEqual(self.rules(self.rebuilt(self.at(2), 9, 6), errors=behind), ["exact"])

    def test_the_end_time_has_all_acknowledged_writes(self):
        for revision, at_ms, rules in (4, self.at(5), []), (3, self.at(5), ["claim"]), (9, self.at(20), ["future"]):
            self.assertEqual(self.rules(Claim("archive.prom", revision, at_ms, self.at(10))), rules)

    def test_only_a_gap_or_a_wrong_time_excuses_a_refusal(self):
        self.assertEqual(self.rules(Refused(self.at(4), False, False, "")), [])
        self.assertEqual(self.rules(Refused(self.at(4), True, False, "")), ["refused"])
        self.assertEqual(self.rules(Refused(self.at(4), True, False, ""), errors={4: 600000}), [])
        self.assertEqual(self.rules(Refused(self.at(9), True, True, ""), errors={4: 600000}), ["refused"])

    def test_only_a_late_archive_may_guess_a_lease(self):
        def backup(ttl_ms):
            return archives.Backup(1, 5, [], {b"k": archives.Record(5, 5, 1, 7, 0, b"")},
                                   {7: archives.Record(4, 4, 1, 0, ttl_ms, b"")})
        real, guessed = backup(9000), backup(archives.GUESSED_TTL_MS)
        for archived, count in (8000, 1), (10000, 0):
            timely = archives.timely_leases(real, {7: 9000}, [Claim("-list", 5, 0, archived)])
            self.assertEqual(len(archives.differences(real, guessed, 1, timely)), count)


class SlowMember(unittest.TestCase):
    def test_the_final_reader_waits_as_long_as_a_request_may_take(self):
        def answer_after_7_seconds(member, method, path, headers, body, until):
            if until < time.monotonic() + 7:
                raise TimeoutError
            return Answer(410, {}, b'{"floor": 5}')
        reader = historians.FinalReader(types.SimpleNamespace(slow=1), 1, 1, self.fail, historians.Edited())
        reader.ask = answer_after_7_seconds
        self.assertEqual(reader.ask_compact_revision(None), 5)


if __name__ == "__main__":
    unittest.main()
