"""archivist.py -- runs raftctl archive and kills it at random, while it takes real backups to compare with."""
import json
import os
import re
import signal
import subprocess
import time

import archives
import gateway
from members import ALARMS, CLIENT_PORT
from users import FAILED, User

LEASED = b"leased/"


class Archivist(User):
    """It also attaches keys to leases that expire or are revoked, which no other client does."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.raftctl = os.path.join(os.path.dirname(cluster.raftd), "raftctl")
        self.directory = os.path.join(cluster.directory, "archive")
        self.log = os.path.join(cluster.directory, "archive.log")
        self.process = None
        self.kills = self.backup_at = self.kill_at = 0
        self.backups = {}  # revision: path
        self.spared = False  # True: the archiver is not killed
        self.lease_ends = {}  # lease: (Unix ms of its grant, its TTL in ms, which is 0 if it is revoked at once)

    def start_archiver(self):
        """It usually watches a follower."""
        leader = self.cluster.leader() if self.rng.random() < 0.8 else None
        servers = sorted(self.cluster.inside(), key=lambda m: (m is leader, self.rng.random()))
        self.cluster.watched = servers[0]
        command = [self.raftctl, "archive", self.directory, "-every", "1s", "-timeout", f"{2 * self.cluster.slow}s",
                   "-servers", ",".join(f"{m.real}:{CLIENT_PORT}" for m in servers)]
        if self.cluster.token:
            with open(self.directory + ".token", "w") as f:
                f.write(self.cluster.token)
            command += ["-token-file", self.directory + ".token"]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.kill_at = time.monotonic() + self.rng.choice((0.05, 0.5, 2, 4)) * self.cluster.slow

    def end_archiver(self, number=signal.SIGKILL):
        if self.process is None:
            return
        self.process.send_signal(number)
        if self.process.wait() != -number:
            self.wrong(f"the archiver ended with status {self.process.returncode}: see {self.log}")
        self.process = None

    def call(self, method, **request):
        try:
            answer = self.ask(self.rng.choice(self.cluster.inside()), "POST", "/v3/" + method, "",
                              gateway.encode(request), time.monotonic() + 0.3)
        except FAILED:
            return {}
        return json.loads(answer.body) if answer.status == 200 else {}

    def use_lease(self):
        invoked, ttl, revokes = 1000 * time.time(), self.rng.randint(2, 30), self.rng.random() < 0.3
        lease = self.call("lease/grant", TTL=ttl).get("ID")
        if lease:
            self.lease_ends[int(lease)] = (invoked, 0 if revokes else 1000 * ttl)
        for _ in range(self.rng.randint(0, 2) if lease else 0):
            self.call("kv/put", key=LEASED + b"%d" % self.rng.randrange(20), value=self.rng.randbytes(9), lease=lease)
        if lease and revokes:
            self.call("lease/revoke", ID=lease)

    def take_backup(self):
        answer = self.get(self.rng.choice(self.cluster.inside()), "/backup", "")
        if answer is None or answer.status != 200:
            return None
        path = f"{self.directory}.{answer.index('raftd-index')}.dump"
        with open(path, "wb") as f:
            f.write(answer.body)
        revision = archives.read_backup(path).revision
        self.backups[revision] = path
        return revision

    def step(self):
        if self.process and time.monotonic() > self.kill_at and not self.spared:
            self.end_archiver()
            self.kills += 1
        elif not self.process and self.rng.random() < 0.3:
            self.start_archiver()
        self.use_lease()
        if time.monotonic() > self.backup_at and self.take_backup():
            self.backup_at = time.monotonic() + 0.5 * self.cluster.slow
        self.stopping.wait(0.05)

    def backup(self, *arguments):
        return subprocess.run([self.raftctl, "backup", "-archive", self.directory, *arguments], capture_output=True,
                              text=True, check=False)

    def periods(self):
        return [json.loads(line) for line in self.backup("-list", "-json").stdout.splitlines()]

    # ---- after the faults, in the main thread ----

    def covers(self, revision):
        return any(p["first_revision"] <= revision <= p["last_revision"] for p in self.periods())

    def restart_for_good(self):
        self.end_archiver()
        self.start_archiver()
        self.backup_at = None

    def has_caught_up(self):
        """Whether the archive has the revision of the last backup. One in a gap is followed by another."""
        if self.backup_at is None or time.monotonic() > self.backup_at:
            if not self.take_backup():
                return False
            self.backup_at = time.monotonic() + 2 * self.cluster.slow
        return self.covers(max(self.backups))

    def close(self):
        self.stopping.set()
        if self.is_alive():
            self.join()
        self.end_archiver()

    def rebuild(self, *words):
        """The archive loses changes of users and ended leases if members restart while the archiver is down."""
        result = self.backup("-force=incomplete", *words)
        if "has not recorded the users" in result.stderr:
            return self.backup("-force=incomplete", "-keys-only", *words)
        return result

    def check(self, claims, rate):
        """claims: how far the archive was when (moments.py). rate: that of the fastest clock."""
        ends = {lease: granted + ttl / rate for lease, (granted, ttl) in self.lease_ends.items()}
        self.end_archiver(signal.SIGTERM)
        compared, rebuilt = 0, self.directory + ".rebuilt"
        for revision, path in sorted(self.backups.items()):
            result = self.rebuild("-revision", str(revision), rebuilt)
            if result.returncode == 1 and not self.covers(revision) and "the nearest" in result.stderr:
                continue
            if result.returncode != 0:
                self.wrong(f"revision {revision} is not rebuilt: {result.stderr}")
                continue
            guessed = sum(map(int, re.findall(r"lacks the TTL of (\d+)", result.stderr)))
            real = archives.read_backup(path)
            timely = archives.timely_leases(real, ends, claims)
            for difference in archives.differences(real, archives.read_backup(rebuilt), guessed, timely)[:3]:
                self.wrong(f"at revision {revision} of the archive, {difference}")
            compared += 1
        count, faults = archives.faults_of_changes(self.directory)
        with open(self.log, errors="replace") as log:
            faults += [f"archive.log: {line}" for line in log if ALARMS.search(line)]
        if "a file is missing" in self.backup("-list").stdout:
            faults.append("a series of the archive lacks a file")
        verified = self.backup("-verify")
        if verified.returncode != 0:
            faults.append(f"-verify ends with status {verified.returncode}: {verified.stderr}")
        for fault in faults[:5]:
            self.wrong(fault)
        return f"{compared} of {len(self.backups)} backups rebuilt from {count} changes, after {self.kills} kills"
