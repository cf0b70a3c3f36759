#!/usr/bin/python3
"""nemesis.py -- runs real members with several faults at a time, and checks the history of their clients.

    nemesis.py [-seed N] [-members 3|5] [-seconds S] [-lanes FAULTS-AT-A-TIME]
               [-faults process,link,...] [-build DIRECTORY]

A run passes if the history of every key is linearizable, no acknowledged write is lost, no term has
two leaders, no member ends by itself without a reason, no sanitizer or assertion reports an error,
and after all faults have ended the cluster works again, with the same store at every member.

The clients of single keys (clients.py) are checked by check_history.c; a third of them use etcd's API
(gateway.py). Beside them there are those of users.py, checked by revisions.py:

    locks         are taken with ttl, waited for, renewed by PATCH, and given back or abandoned. No key
                  expires before its time has passed since its write or its last renewal with 204 was
                  sent; while clocks run fast, the fastest one counts. Fencing tokens grow. After the
                  faults every key with a ttl expires; how late is not checked. Some keys have more than a
                  minute, which goes on under the next leader; they expire in a long run, or with -haste.
    transactions  and deletions by prefix take effect at one revision or not at all, and only if their
                  conditions hold. Each listing has what the writes up to its revision have left.
    watches       begin with or after a listing, break off at any line, resume with since at any
                  member, and begin again after three times 410 or "gone"; one at each member reads its
                  stream to the end. They have each change once, in order, none left out, and agree with
                  all listings and each other. After the faults each reaches the last write, and every
                  member resumes one.

Those of historians.py have keys of up to 4096 bytes. replay.py checks them against the replay of all changes:

    reads         at a revision, by both APIs, in pages from several members, and in a Txn
    changes       from /history and from etcd's Watch, with their previous values; all members give the same
                  time and client
    undo          makes the keys as they were, skipped ones apart, and spares later changes
    compaction    the compact revision rises by Compact, by a small -history, or when disks are full, and never falls.
                  Nothing from there on is refused, to these clients or to the watches above.

archivist.py runs raftctl archive, kills it at random, and takes real backups. Each of them that the archive covers
is rebuilt from it with the same keys, attributes and leases. No series of the archive repeats or omits a change.
A lease's TTL may be guessed only if the lease can have ended before the archive had its keys.

examiners.py rebuilds times from the archive, during the faults and after them. moments.py compares them with the
replay of all changes: each is what get -at gives, or is refused, and none of a healthy period is refused. Neither -list
nor archive.prom claims a time without the writes that were acknowledged by then. The faults of the group "archive" give
the watched member a full disk, a slow link or a wrong clock, or make the cluster's time wrong.

A run with an odd seed, or in which members rejoin, has a secret and checks its clients. permissions.py then adds
users, and revokes their permissions, tokens or the users. No request that begins after an acknowledged revocation
succeeds, at any member and by either API, apart from stale reads.

In these runs logins.py also sets a password again and rotates a token, while their users hold locks and follow
watches. A client with valid credentials loses neither. With the fault "auth", which a quarter of the seeds have by
default, it also calls AuthDisable and AuthEnable; permissions.py does not run then.

With the fault "places", MemberAdd adds members whose servers start late or never. Each place goes to one server
only. One member remains unstarted: it gets no vote, and delays neither log compaction nor store comparison.

With the fault "dns", members have host names. The cluster forms while DNS is slow. At the end it must follow a
change of all addresses, and then replace its leader while DNS is silent.

test_checkers.py shows that the checkers reject doctored histories. -jepsen DIRECTORY writes the
histories of the single keys for Porcupine (jepsen.py).

The seed gives the plan of the faults and what each client wants; what the machine makes of it is
never quite the same. A run that fails says how to repeat it and leaves its directory, with the faults
in "events" and the histories in "history", "revisions", "past" and "moments"."""
import argparse
import os
import random
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback

sys.dont_write_bytecode = True  # the source tree stays as it is

from archivist import Archivist  # noqa: E402
import examiners  # noqa: E402
import faults  # noqa: E402
from clients import Client, IDS  # noqa: E402
from gateway import GatewayClient  # noqa: E402
import historians  # noqa: E402
import jepsen  # noqa: E402
from links import Links  # noqa: E402
import logins  # noqa: E402
from members import CLIENT_PORT, Cluster, PowerDisk  # noqa: E402
import moments  # noqa: E402
import names  # noqa: E402
import namespaces  # noqa: E402
from operators import Operator  # noqa: E402
import replay  # noqa: E402
import revisions  # noqa: E402
import permissions  # noqa: E402
import users  # noqa: E402

STEP_S = 0.05
SHIMS = ("tests/e2e/tools/iofault.so", "tests/nemesis/clock.so")
POWER_DISK = "tests/e2e/tools/power_disk"
AMPLE_BYTES = 4 << 30  # with so much free space no member gives up history
REVIVE_S = 0.3  # a member that ended is started again after this, as by an init system


class Run:
    def __init__(self, options):
        self.options = options
        self.directory = tempfile.mkdtemp(prefix="raftd-nemesis.")
        self.cluster = Cluster(os.path.join(options.build, "raftd"), self.directory, options.namespaces)
        self.slow = self.cluster.slow
        self.patience = 60 * self.slow
        self.events = open(os.path.join(self.directory, "events"), "w")
        self.began = time.monotonic()
        self.troubles = []
        self.lock = threading.Lock()
        self.kinds = self.choose()
        groups = {faults.KINDS[name][0] for name in self.kinds}
        if {"disk", "clock", "archive"} & groups or options.haste > 1:
            self.cluster.shims = [os.path.join(options.build, name) for name in SHIMS]
        election = options.election * self.slow * options.haste
        self.cluster.options = ["-election-timeout", str(election), "-heartbeat", str(election // 6),
                                "-log-max-entries", str(options.log), "-threads", "48"]
        if options.history:
            self.cluster.options += ["-history-size", options.history]
        self.only_compact = not options.history and not {"disk", "power", "archive"} & groups
        if self.only_compact and shutil.disk_usage(self.directory).free <= AMPLE_BYTES:
            print(f"SKIPPED in part: the check that only Compact trims the history needs {AMPLE_BYTES >> 30} GiB free")
            self.only_compact = False
        changes = {"members", "rejoin", "places"} & set(options.faults or ("members", "places"))
        if "dns" in groups:  # members with host names refuse the loopback addresses of places
            changes.discard("places")
        if options.seed % 2 and "members" in changes:
            changes.add("rejoin")
        toggles = options.seed % 4 == 2 if options.faults is None else "auth" in options.faults
        self.has_secret = bool(options.seed % 2) or "rejoin" in changes or toggles
        if self.has_secret:
            secret = os.path.join(self.directory, "secret")
            with open(os.open(secret, os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
                f.write(f"secret of the run {options.seed:10}\n".replace(" ", "-"))
            self.cluster.options += ["-secret", secret, "-rejoin-after", str(max(1000, 3 * election))]
        for _ in range(options.members + 1):  # one to spare
            self.cluster.add()
        if "power" in groups:
            for member in self.cluster.members:
                member.disk = PowerDisk(os.path.join(options.build, POWER_DISK),
                                        os.path.join(self.directory, f"disk.{member.number}"))
        if options.namespaces:
            self.links = namespaces.Namespaces(self.cluster)
        else:
            self.links = Links(self.cluster.routes(), options.seed)
        self.names = names.Names(self.cluster) if "dns" in groups else None
        self.clients = []
        numbers = iter(range(options.clients + 1, IDS - 2))

        def user(kind, *more):
            return kind(self.cluster, next(numbers), options.seed, self.trouble, *more)
        self.lockers = [user(users.Locker) for _ in range(10)]
        self.writers = self.lockers + [user(users.Transactor) for _ in range(3)] + [user(users.Tenant)]
        self.watchers = [user(users.Watcher, prefix) for prefix in users.WATCHED]
        self.watchers += [user(users.Resident, users.LOCKS) for _ in range(options.members)]
        self.inspector = user(users.Watcher, users.ALL)  # for the main thread
        edited = historians.Edited()
        self.historians = [user(kind, edited) for kind in (historians.Editor, historians.Reader) * 2]
        self.chronicler = user(historians.Chronicler, historians.ALL)
        self.last_editor, self.last_reader = user(historians.Editor, edited), user(historians.FinalReader, edited)
        self.wardens = [user(permissions.Warden) for _ in range(3 if self.has_secret and not toggles else 0)]
        self.administrator = user(logins.Administrator, toggles)
        accounts = (self.administrator.by_password, self.administrator.by_token)
        self.holders = [user(logins.Holder, account) for account in accounts]
        self.followers = [user(logins.Follower, account) for account in accounts]
        self.archivist = user(Archivist)
        self.annalist = user(examiners.Annalist)
        self.examiner = user(examiners.Examiner, self.archivist, self.annalist)
        self.operator = Operator(self.cluster, options.seed, changes, self.note, self.trouble)
        self.excused = {}  # (member, status): until when it may end so
        self.applied = {}  # member: the conditions that it has
        self.happened = 0

    def choose(self):
        """The requested kinds of faults, by name or group; by default all that this build and machine allow."""
        asked = self.options.faults
        missing = set() if self.cluster.failpoints else {"failpoint"}
        may_mount = os.environ.get("TEST_NAMESPACES") and os.access("/dev/fuse", os.W_OK)
        if not may_mount or not os.path.exists(os.path.join(self.options.build, POWER_DISK)):
            missing.add("power")
        if not os.environ.get("TEST_NAMESPACES") or self.options.namespaces:
            missing.add("dns")
        if self.cluster.sanitized:
            # A sanitizer's runtime stands neither other libraries nor a limit.
            missing |= {"disk", "clock", "archive", "memory"}
        if self.options.haste > 1:
            missing |= {"clock", "archive"}
        if asked is None:
            if missing:
                print(f"SKIPPED in part: faults that this build or machine lacks: {', '.join(sorted(missing))}")
            return [name for name, (group, _) in faults.KINDS.items() if group not in missing]
        chosen = [name for name, (group, _) in faults.KINDS.items() if name in asked or group in asked]
        known = {"auth", "members", "rejoin", "places", *chosen, *(faults.KINDS[name][0] for name in chosen)}
        impossible = set(asked) - known | {faults.KINDS[name][0] for name in chosen} & missing
        if impossible:
            shutil.rmtree(self.directory)
            raise SystemExit(f"no such faults, or not in this build or on this machine: {sorted(impossible)}")
        return chosen

    # ---- telling ----

    def note(self, text):
        with self.lock:
            self.events.write(f"{time.monotonic() - self.began:8.3f} {text}\n")
            self.events.flush()

    def trouble(self, text):
        self.note(f"TROUBLE {text}")
        with self.lock:
            self.troubles.append(text)

    def thread_failed(self, failure):
        lines = traceback.format_exception(failure.exc_type, failure.exc_value, failure.exc_traceback)
        self.trouble(f"{failure.thread.name} failed: {''.join(lines)}")

    # ---- making true what the faults want ----

    def apply(self, world):
        if self.names:
            self.names.set(world)
        self.links.set(world.links)
        for member in world.dark:  # all at one moment
            if member.disk and not member.held:
                member.disk.power(False)
        for member in self.cluster.members:
            with member.lock:
                if member.process is not None and not member.held:
                    self.apply_files(world, member)
                    self.apply_process(world, member)

    def apply_files(self, world, member):
        disk, clock = "\n".join(world.disk.get(member, [])), world.clock.get(member, f"{self.options.haste} 0")
        if self.applied.get(member) != (disk, clock):
            self.applied[member] = (disk, clock)
            for path, text in ((member.rules, disk), (member.clock, clock)):
                with open(path + ".new", "w") as f:
                    f.write(text + "\n")
                os.rename(path + ".new", path)
        # The disk of a member that goes dark fails first.
        if disk or member in world.descriptors or member in world.memory or member in world.dark:
            self.excused[member, 1] = time.monotonic() + 10 * self.slow
        order = world.failpoint.get(member)
        if order != member.order:
            member.order = order
            member.set_failpoint(order)
            if order:
                self.note(f"member {member.number} is to end at {order[0]}, pass {order[1]}")
        if order:
            self.excused[member, -signal.SIGKILL] = time.monotonic() + 10 * self.slow
        if member in world.memory:  # ld.so does not even find room for the libraries
            self.excused[member, 127] = time.monotonic() + 10 * self.slow

    def apply_process(self, world, member):
        wanted = signal.SIGKILL if member in world.dark else world.down.get(member)
        if not member.runs():
            if member.dead_since is None:
                self.record_end(member)
            elif wanted is None and time.monotonic() - member.dead_since > REVIVE_S and len(self.troubles) < 10:
                member.start()
            return
        if wanted is not None and member.ending not in (wanted, signal.SIGKILL):
            member.ending = wanted
            member.signal(wanted)
        pause = member in world.paused
        if pause != member.paused:
            member.paused = pause
            member.signal(signal.SIGSTOP if pause else signal.SIGCONT)
        count = world.descriptors.get(member)
        if count != member.descriptors:
            member.descriptors = count
            soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
            resource.prlimit(member.process.pid, resource.RLIMIT_NOFILE, (count or soft, hard))
        more = world.memory.get(member)
        if more != member.memory:
            member.memory = more
            member.limit_memory(more)

    def record_end(self, member):
        """Records how a member ended, and whether that is allowed."""
        member.dead_since = time.monotonic()
        status, asked = member.process.returncode, member.ending
        cause = f" after signal {int(asked)}" if asked else ""
        self.note(f"member {member.number} ended with status {status}{cause}")
        excused = time.monotonic() < self.excused.get((member, status), 0)
        if status == 1 and not asked:
            said = member.last_error()
            self.note(f"member {member.number} said: {said}")
            if said is None:
                self.trouble(f"member {member.number} ended by itself without a word")
            elif member.rejoins and f"member {member.name} is running" in said:
                excused = True  # a link has delivered late what its predecessor had sent
        if member.leaving and status in (0, 1):
            member.process = None
        elif asked and status in (0, -signal.SIGTERM, -signal.SIGKILL):
            pass  # several may have asked; one that has just begun does not handle SIGTERM yet
        elif not excused:
            self.trouble(f"member {member.number} ended by itself with status {status}")

    def run_plan(self):
        """Runs the plan from its first fault to its last."""
        waiting = faults.plan(self.options.seed, self.options.seconds, self.options.lanes, self.kinds)
        aimed = [f for f in waiting if faults.KINDS[f.name][0] == "archive"]  # these need an open watch
        if aimed and aimed[0] is waiting[0]:
            self.archivist.spared = True
            self.until("the archive does not begin", self.archivist.periods)
        active = []
        start = time.monotonic()
        now = 0
        while now < self.options.seconds or active:
            now = time.monotonic() - start
            for fault in [f for f in waiting if f.begin <= now]:
                waiting.remove(fault)
                if now < fault.end:  # on a machine that was busy for long some are over already
                    wish = faults.KINDS[fault.name][1](self.cluster, random.Random(fault.seed))
                    active.append((fault, wish))
                    self.happened += 1
                    self.note(f"begin {fault.name}")
            for fault, wish in [a for a in active if a[0].end <= now]:
                active.remove((fault, wish))
                self.note(f"end   {fault.name}")
            self.archivist.spared = any(f.begin - 1 <= now < f.end for f in aimed)
            world = faults.World(self.cluster)
            for fault, wish in active:
                wish(world, now - fault.begin)
            self.apply(world)
            time.sleep(STEP_S)

    # ---- afterwards ----

    def until(self, what, true, world=None):
        """Waits, by default without faults, until the cluster has recovered; reports what has not."""
        begun = time.monotonic()
        while not true():
            if time.monotonic() - begun > (1 if len(self.troubles) >= 10 else self.patience):
                self.trouble(f"{self.patience} s after all was healed: {what}")
                return None
            self.apply(world or faults.World(self.cluster))
            time.sleep(STEP_S)
        return time.monotonic() - begun

    def stores_agree(self):
        seen = {(s.get("map_index"), s.get("map_hash")) for s in (m.status() for m in self.cluster.inside())}
        return len(seen) == 1 and None not in next(iter(seen))

    def check_unstarted(self):
        def listed():
            leader = self.cluster.leader()
            answer = leader and leader.ask("GET", "/cluster")
            return {m["id"]: m for m in answer[1]["members"]} if answer and answer[0] == 200 else {}

        def stores_are_compared():
            return sum(m.get("map_agrees", False) for m in listed().values()) == len(self.cluster.inside())

        def logs_are_short():
            statuses = [m.status() for m in self.cluster.inside()]
            return all(s and s["log_last"] - s["log_first"] <= 2 * self.options.log for s in statuses)

        self.until("the unstarted member is missing or has a vote",
                   lambda: listed().get(self.operator.unstarted, {}).get("voter") is False)
        self.until("the leader does not compare the stores", stores_are_compared)
        self.until("a log is not compacted", logs_are_short)

    def await_operator(self):
        """Each step of its last change has the whole patience: a rejoin starts many processes."""
        operator = self.operator
        while not operator.idle():
            steps = operator.steps
            if self.until("a change of members is not done", lambda: operator.idle() or operator.steps > steps) is None:
                return

    def heal(self):
        writer = Client(self.cluster, IDS - 1, self.options.seed, self.trouble)
        first = self.until("no write succeeds", lambda: writer.change("healed", "set"))
        self.await_operator()
        ready = self.until("not all members are ready", lambda: all(m.ready() for m in self.cluster.inside()))
        self.note(f"healed: first write after {first} s, all ready after {ready} s more")
        if first is None or first > 5 * self.slow:
            self.options.keep = True  # not wrong on a busy machine, but worth a look
        self.clients.append(writer)
        return first

    def check_names(self):
        writer = Client(self.cluster, IDS - 1, self.options.seed, self.trouble)
        world, inside = faults.World(self.cluster), self.cluster.inside()

        def warnings():
            return sum("dns_fails" in str(m.status()) for m in inside)

        world.renumbered = set(inside)
        self.apply(world)
        reported = time.monotonic() + 13  # by then, a member has refreshed all names, or warns
        self.until("changed addresses are not followed", lambda: writer.change("dns", "set"), world)
        self.until("look-ups still fail", lambda: time.monotonic() > reported and not warnings(), world)
        world.dns, world.down = names.SILENT, {self.cluster.leader(): signal.SIGKILL}
        self.apply(world)
        self.until("no write succeeds without DNS", lambda: writer.change("dns", "set"), world)
        self.until("silent DNS is no condition", warnings, world)
        world.dns = names.UNKNOWN
        self.apply(world)
        status = [self.cluster.raftd[:-1] + "ctl", "-servers", ",".join(f"{m.real}:{CLIENT_PORT}" for m in inside)]
        self.until("raftctl status omits the condition", lambda: self.has_secret or b"check DNS" in subprocess.run(
            [*status, "status"], capture_output=True, check=False).stdout, world)
        self.until("not all members are ready with DNS", lambda: all(m.ready() for m in inside))

    def stop(self, clients):
        for client in clients:
            client.stopping.set()
        for client in clients:
            client.join()

    def finish_users(self):
        """All keys with a ttl expire, the watches catch up, and every member lists what is left."""
        inspector = self.inspector
        self.until("keys with a ttl do not expire", inspector.all_expired)
        for member in self.cluster.inside():
            self.until(f"member {member.number} resumes no watch", lambda: inspector.resumes_at(member))
        self.until("a watch lacks the last write", lambda: all(w.revision >= inspector.revision for w in self.watchers))
        self.stop(self.watchers)
        for prefix in (users.ALL, users.RECEIPTS):  # the receipts last, for all that was seen
            for member in self.cluster.inside():
                self.until(f"member {member.number} does not list {prefix}", lambda: inspector.list(prefix, member))

    def finish_historians(self):
        """Every member has all uncompacted revisions, an undo and a Compact work, and the replay has all that."""
        editor, reader = self.last_editor, self.last_reader
        self.stop(self.historians)
        self.until("no undo succeeds", lambda: (revision := editor.edit()) and editor.undo(undone=revision))
        for member in self.cluster.inside():
            self.until(f"member {member.number} lacks history",
                       lambda: (revision := editor.edit()) and reader.has_all(member, revision, self.patience))
        self.until("no Compact succeeds", lambda: (revision := editor.edit()) and editor.compact(revision))
        self.until("the replay lacks the last edit", lambda: self.chronicler.revision >= editor.edited.revisions[-1])
        self.stop([self.chronicler])

    def check_past(self):
        self.until("the compact revision is not told",
                   lambda: self.last_reader.ask_compact_revision(self.last_reader.anybody()))
        history = [record for user in (*self.historians, self.chronicler, self.last_editor, self.last_reader)
                   for record in user.history]
        history += [record for user in (*self.watchers, self.inspector) for record in user.history
                    if isinstance(record, replay.Refusal)]
        if self.only_compact:
            history.append(replay.OnlyCompact())
        check = replay.Check(history)
        for rule, text in check.wrong[:10]:
            self.trouble(f"{rule}: {text}")
        if self.troubles or self.options.keep:  # it is large
            revisions.save(history, os.path.join(self.directory, "past"))
        return check.summary()

    def check_revisions(self):
        history = [record for user in (*self.writers, *self.watchers, self.inspector) for record in user.history
                   if not isinstance(record, replay.Refusal)]
        history += [revisions.Era(m.number, *era) for m in self.cluster.members for era in m.fast_clocks()]
        revisions.save(history, os.path.join(self.directory, "revisions"))
        check = revisions.Check(history)
        for rule, text in check.wrong[:10]:
            self.trouble(f"{rule}: {text}")
        return f"locks: {sum(locker.taken for locker in self.lockers)}, {check.summary()}"

    def check_archive(self):
        self.until("the archive lacks the last revision", self.archivist.has_caught_up)
        healed_at = examiners.now_ms()
        self.until("the archive's time stands still", lambda: self.examiner.has_reached(healed_at))
        self.stop([self.examiner])
        self.examiner.examine_all(healed_at)
        last = max((p["last_revision"] for p in self.archivist.periods()), default=0)
        self.until("the replay of all keys lacks the last revision", lambda: self.annalist.revision >= last)
        self.stop([self.annalist])

        epoch = time.time() - time.monotonic()
        history = self.annalist.history + self.examiner.history
        history += [moments.Acknowledged(record.revision, int(1000 * (epoch + record.returned)))
                    for writer in self.writers for record in writer.history
                    if isinstance(record, revisions.Write) and record.outcome == "done" and record.sets]
        if any("clock" in name for name in self.kinds):
            history.append(moments.WrongClocks())
        revisions.save(history, os.path.join(self.directory, "moments"))
        check = moments.Check(history)
        for rule, text in dict(reversed(check.wrong)).items():  # the first of each rule
            self.trouble(f"{rule}: {text}")
        claims = [record for record in history if isinstance(record, moments.Claim)]
        rate = max([1, *(rate for m in self.cluster.members for rate, _, _ in m.fast_clocks())])
        return f"{self.archivist.check(claims, rate)}; by time: {check.summary()}"

    def check_permissions(self):
        check = permissions.Check([record for client in self.wardens for record in client.history])
        for rule, text in check.wrong[:10]:
            self.trouble(f"{rule}: {text}")
        return check.summary() if self.wardens else "not checked"

    def has_used_permissions(self):
        check = permissions.Check([record for client in self.wardens for record in list(client.history)])
        return not self.wardens or (check.allowed > 0 and any(a.outcome == "refused" for a in check.late))

    def start_logins(self):
        """False: the run cannot begin. The users come first, so no member has authentication without them."""
        if self.until("users cannot be added", self.administrator.prepare) is None:
            return False
        if self.until("authentication cannot be enabled", lambda: permissions.enable_auth(self.cluster)) is None:
            return False
        for client in (self.administrator, *self.holders, *self.followers):
            client.start()
        return True

    def check_logins(self):
        """After the faults each holder still has its lock, and each follower sees the last write."""
        self.until("credentials do not change", self.administrator.has_done_all)
        for holder in self.holders:
            before = holder.revision
            self.until(f"{holder.account.name} cannot write", lambda: holder.revision > before)
        self.stop(self.holders)
        self.until("a user's watch lacks the last write",
                   lambda: all(f.revision >= h.revision for f, h in zip(self.followers, self.holders)))
        self.stop([self.administrator, *self.followers])
        check = logins.Check([record for client in self.holders + self.followers for record in client.history])
        for rule, text in check.wrong[:10]:
            self.trouble(f"{rule}: {text}")
        return f"{sum(self.administrator.done.values())} changes, {check.summary()}"

    def read_all(self):
        """Reads all keys from every member at the end."""
        reader = Client(self.cluster, IDS - 2, self.options.seed, self.trouble)
        keys = sorted({o.key for c in self.clients for o in c.history})
        once = {key: number for c in self.clients for key, number in c.once.items()}
        lists = {}
        for client in self.clients:
            for key, numbers in client.appended.items():
                lists.setdefault(key, set()).update(numbers)
        for member in self.cluster.inside():
            for key in [*keys, *once]:
                until = time.monotonic() + self.patience
                while not reader.read(key, member, until):
                    if time.monotonic() > until:
                        self.trouble(f"member {member.number} does not answer GET {key}")
                        return
                _, number, rest = reader.known.get(key, (0, 0, ""))
                if key in once and number != once[key]:
                    self.trouble(f"{key}, which was acknowledged, is {number} at member {member.number}")
                lost = lists[key] - set(map(int, filter(None, rest.split(",")))) if key in lists else None
                if lost:
                    self.trouble(f"{key} lacks {sorted(lost)[:5]}, which were acknowledged, at member {member.number}")
        reader.history = [o for o in reader.history if o.key not in once]
        self.clients.append(reader)

    def check_history(self):
        path = os.path.join(self.directory, "history")
        with open(path, "w") as f:
            for client in self.clients:
                for o in client.history:
                    f.write(" ".join(map(str, o)) + "\n")
        if self.options.jepsen:
            jepsen.export(path, self.options.jepsen)
        checker = subprocess.run([os.path.join(self.options.build, "tests/nemesis/check_history"), path],
                                 stdout=subprocess.PIPE, text=True, check=False)
        if checker.returncode != 0:
            self.trouble(f"the history is wrong (status {checker.returncode}):\n{checker.stdout}")
        for line in self.cluster.error_lines()[:20]:
            self.trouble(line)
        inputs = 0
        for member in self.cluster.members:
            count, wrong = member.replay()
            inputs += count
            if wrong:
                self.trouble(f"the recording of member {member.number} does not repeat itself:\n{wrong}")
        for term, leaders in self.cluster.leaders_of_terms().items():
            if len(leaders) > 1:
                self.trouble(f"term {term} has the leaders {sorted(leaders)}")
        return f"{inputs} inputs of the core repeated; " + checker.stdout.strip().rsplit("\n", 1)[-1]

    def run(self):
        slow_dns = faults.World(self.cluster, dns=1.2)
        self.apply(slow_dns)
        self.cluster.found(self.options.members)
        if self.until("no cluster forms", lambda: all(m.ready() for m in self.cluster.inside()), slow_dns) is None:
            return ""
        self.cluster.formed = True
        if self.has_secret and not self.start_logins():
            return ""
        self.clients = [(GatewayClient if i % 3 == 1 else Client)(self.cluster, i + 1, self.options.seed, self.trouble)
                        for i in range(self.options.clients)]
        workers = list(self.clients)
        self.chronicler.start()
        self.until("the replay does not begin", lambda: self.chronicler.watch)
        archivists = [self.archivist, self.annalist, self.examiner]
        for client in workers + self.writers + self.watchers + self.historians + self.wardens + archivists:
            client.start()
        if self.operator.changes:
            self.operator.start()
        self.run_plan()
        self.operator.finish()
        first = self.heal()
        self.until("no permission is used and revoked", self.has_used_permissions)
        self.stop(self.wardens + [self.archivist])
        self.archivist.restart_for_good()
        logged_in = self.check_logins() if self.has_secret else "not checked"
        for writer in self.writers + self.historians:  # their keys expire while the other clients go on
            writer.stopping.set()
        self.until("no transaction succeeds", lambda: self.inspector.mark(ttl=1))
        expiry = time.monotonic() + 1
        self.finish_historians()
        time.sleep(max(0, expiry - time.monotonic()))
        self.stop(workers + self.writers)
        self.finish_users()
        past = self.check_past()
        archived = self.check_archive()
        self.until("the stores differ", self.stores_agree)
        if self.operator.unstarted:
            self.check_unstarted()
        self.read_all()
        if self.names:
            self.check_names()
        for member in self.cluster.inside():
            status = member.end(signal.SIGTERM, self.patience)
            if status != 0:
                self.trouble(f"member {member.number} stops with status {status}")
        result = f"{self.check_history()}; {self.check_revisions()}; of the past: {past}"
        result += f"; permissions: {self.check_permissions()}; archive: {archived}"
        acknowledged = sum(o.outcome == "done" and o.kind != "read" for c in workers for o in c.history)
        acknowledged += sum(len(c.once) for c in workers)
        terms = max(self.cluster.leaders_of_terms(), default=0)
        return (f"{self.happened} faults, {self.operator.done} changes of members, {acknowledged} writes acknowledged, "
                f"{terms} terms, first write {first or 0:.1f} s after healing; {result}; logins: {logged_in}")

    def close(self):
        self.operator.finish()
        self.archivist.close()
        self.cluster.kill()
        for member in self.cluster.members:
            if member.disk:
                member.disk.close(self.troubles or self.options.keep)
        self.links.close()
        self.events.close()
        if not self.troubles and not self.options.keep:
            shutil.rmtree(self.directory)


def parse():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("-seed", type=int, default=random.randrange(1 << 30))
    p.add_argument("-members", type=int, default=3)
    p.add_argument("-seconds", type=float, default=15)
    p.add_argument("-lanes", type=int, default=3, help="faults at a time")
    p.add_argument("-faults", type=lambda text: text.split(","),
                   help="groups: process, link, disk, clock, power, descriptors, memory, failpoint, lead, dns, "
                        "archive, members, rejoin, places, auth; or single kinds (faults.py)")
    p.add_argument("-clients", type=int, default=8, help="of single keys")
    p.add_argument("-election", type=int, default=300, help="election timeout in milliseconds")
    p.add_argument("-log", type=int, default=2000,
                   help="entries that a log may hold: with a small one members need snapshots")
    p.add_argument("-history", metavar="SIZE", help="-history-size of the members: a small one causes compactions")
    p.add_argument("-haste", type=int, default=1,
                   help="all clocks run so many times as fast, and -election is as much longer; not with sanitizers")
    p.add_argument("-build", default=os.environ.get("top_builddir", "build"), help="where raftd was built")
    p.add_argument("-namespaces", action="store_true",
                   help="drop packets between network namespaces; else connections suffer")
    p.add_argument("-jepsen", metavar="DIRECTORY", help="write the history of each single key there, for Porcupine")
    p.add_argument("-keep", action="store_true", help="the directory, even if all is well")
    options = p.parse_args()
    options.build = os.path.abspath(options.build)
    return options


def isolate(options):
    """Restarts a run that was started by hand through tests/timed.sh. Run.close decides which files are kept."""
    if "TEST_SCRATCH" in os.environ:
        return
    timed = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "timed.sh")
    defaults = {"RAFTD_TEST_KEEP": "1", "RAFTD_TEST_DEADLINE": f"{3 * options.seconds + 1800:.0f}s"}
    os.execve(timed, [timed, sys.executable, *sys.argv], {**defaults, **os.environ})


def main():
    options = parse()
    isolate(options)
    repeat = " ".join([sys.argv[0], *sys.argv[1:]]) + ("" if "-seed" in sys.argv else f" -seed {options.seed}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if options.namespaces and not namespaces.enter():
        print("SKIPPED: -namespaces needs root, iproute2 and nftables")
        sys.exit(77)
    run = Run(options)
    threading.excepthook = run.thread_failed
    summary = ""
    try:
        summary = run.run()
    except Exception as e:  # a fault of ours must not hide what the run has found
        run.trouble(f"the driver failed: {e!r}")
        raise
    finally:
        run.close()
        print(f"seed {options.seed}: {summary}")
        for trouble in run.troubles[:20]:
            print(f"WRONG: {trouble}")
        if run.troubles:
            print(f"again: {repeat}")
    sys.exit(1 if run.troubles else 0)


if __name__ == "__main__":
    main()
