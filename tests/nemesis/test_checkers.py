#!/usr/bin/python3
"""test_checkers.py -- the checkers accept a correct history, and reject each doctored one by its rule."""
import os
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True

import jepsen  # noqa: E402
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


if __name__ == "__main__":
    unittest.main()
