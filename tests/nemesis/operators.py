"""operators.py -- an operator who changes the members during the faults: adds, removes, demotes,
promotes and moves them, and replaces lost disks. With a secret, members also come back by -rejoin.
etcd's MemberAdd adds places for servers that start late or never.

One change after the other; each is requested again until it is done."""
import itertools
import json
import random
import signal
import threading
import time

from members import PEER_PORT

UNUSED_HOSTS = range(100, 250)  # within the addresses that the run has reserved


class Operator(threading.Thread):
    def __init__(self, cluster, seed, groups, note, trouble):
        """groups: any of "members", "rejoin" and "places"."""
        super().__init__(name="operator", daemon=True)
        self.cluster, self.note, self.trouble = cluster, note, trouble
        self.rng = random.Random(f"{seed} operator")
        self.stopping = threading.Event()
        self.done = 0
        self.steps = 0  # waits that have ended; a change has a few
        self.changes = []
        if "members" in groups:
            self.changes += [self.add_and_remove, self.lose_disk, self.demote_and_promote, self.move, self.hand_over]
        if "rejoin" in groups:
            self.changes += [self.rejoin]
        if "places" in groups:
            self.changes += [self.claim_late, self.add_and_withdraw]
        self.unused_hosts = itertools.cycle(UNUSED_HOSTS[1:])
        self.unstarted = None  # the id of a member that stays in the cluster without a server

    def finish(self):
        self.stopping.set()

    def idle(self):
        return not self.is_alive()

    def run(self):
        try:
            if self.claim_late in self.changes:
                self.unstarted = self.add_place(UNUSED_HOSTS[0], is_learner=False)
            if self.changes == [self.claim_late, self.add_and_withdraw]:
                self.claim_late()  # a short run might never choose it
                self.done += 1
            while not self.stopping.wait(self.rng.uniform(0.2, 2)):
                change = self.rng.choice(self.changes)
                self.note(f"begin {change.__name__}")
                change()
                self.note(f"end   {change.__name__}")
                self.done += 1
        except Exception as e:  # told, or the run would wait for us for ever
            self.trouble(f"the operator failed: {e!r}")

    # ---- asking ----

    def ask_once(self, method, path, body):
        """Sends a request to any member and follows redirections; returns the last answer."""
        member = self.rng.choice(self.cluster.inside())
        for _ in range(4):
            answer = member.ask(method, path, body, timeout=8)
            if answer is None or answer[0] != 307:
                return answer
            member = self.cluster.leader() or member
        return None

    def ask(self, method, path, body=None):
        answers = None
        while True:
            answer = self.ask_once(method, path, body and json.dumps(body))
            if answer is not None and answer[0] in (200, 201, 204):
                return answer[1]
            if answer != answers:
                self.note(f"{method} {path}: {answer}")
                answers = answer
            time.sleep(0.2)

    def until_ready(self, member):
        while not member.ready():
            time.sleep(0.1)
        self.steps += 1

    # ---- changes ----

    def join(self, member):
        """Starts a new member with an empty directory."""
        with member.lock:
            member.wipe()
            member.held = member.leaving = False
            member.start()
        self.until_ready(member)
        member.in_cluster = True

    def add_and_remove(self):
        coming = next(m for m in self.cluster.members if not m.in_cluster)
        self.join(coming)
        going = self.rng.choice(self.cluster.inside())
        going.leaving = True
        self.note(f"member {coming.number} has come, member {going.number} goes")
        self.ask("DELETE", f"/cluster/members/{going.name}")
        going.in_cluster = False
        while going.process is not None:
            time.sleep(0.1)

    def lose_disk(self):
        victim = self.rng.choice(self.cluster.inside())
        self.note(f"member {victim.number} loses its disk")
        with victim.lock:
            victim.held = True
            victim.end(signal.SIGKILL)
        self.ask("DELETE", f"/cluster/members/{victim.name}")
        victim.in_cluster = False
        self.join(victim)

    def rejoin(self):
        """A minority loses its disks, and comes back without any request of the operator. The old
        directory of one turns up again: before or after the new member has its vote."""
        inside = self.cluster.inside()
        victims = self.rng.sample(inside, (len(inside) - 1) // 2)
        old_ids = [self.id_of(victim) for victim in victims]
        for victim in victims:
            self.note(f"member {victim.number} loses its disk, and is to rejoin")
            with victim.lock:
                victim.end(signal.SIGKILL)
                if victim is not victims[0]:
                    victim.delete_directory()
                victim.volume += 1
                victim.joins = victim.rejoins = True
                victim.start()
        if self.rng.random() < 0.5:
            self.until_ready(victims[0])
        new_id = self.id_of(victims[0])
        self.turn_up(victims[0])
        for victim, old_id in zip(victims, old_ids):
            self.until_ready(victim)
            if self.id_of(victim) == old_id:
                self.trouble(f"member {victim.number} has its old id without its old disk")
        if self.id_of(victims[0]) != new_id:
            self.trouble(f"the old directory of member {victims[0].number} has evicted its successor")

    def id_of(self, member):
        """Waits until it is in the cluster."""
        while not (status := member.status()).get("cluster"):
            time.sleep(0.02)
        self.steps += 1
        return status["id"]

    def turn_up(self, member):
        """Starts it with its previous directory, until that refuses to start; then with the present one."""
        self.note(f"the old directory of member {member.number} turns up")
        with member.lock:
            member.end(signal.SIGKILL)
            member.volume -= 1
            member.leaving = True
        refused = False
        while not refused:
            with member.lock:
                member.start()
            while member.process is not None:
                time.sleep(0.05)
            refused = "removed from its cluster or replaced" in (member.last_error() or "")
        self.steps += 1
        with member.lock:
            member.delete_directory()
            member.volume += 1
            member.leaving = False
            member.start()

    def demote_and_promote(self):
        victim = self.rng.choice(self.cluster.inside())
        self.note(f"member {victim.number} becomes a learner")
        self.ask("PUT", f"/cluster/members/{victim.name}", {"role": "learner"})
        time.sleep(self.rng.uniform(0, 1))
        self.ask("PUT", f"/cluster/members/{victim.name}", {"role": "voter"})

    def move(self):
        victim = self.rng.choice(self.cluster.inside())
        self.note(f"member {victim.number} moves")
        with victim.lock:
            victim.end(signal.SIGKILL)
            victim.moved = 1 - victim.moved
            victim.start()
        self.until_ready(victim)

    def hand_over(self):
        target = self.rng.choice(self.cluster.inside())
        self.ask_once("POST", "/cluster/leader", json.dumps({"name": target.name}))

    # ---- members that are added before their servers exist ----

    def add_place(self, host, is_learner):
        """Returns its id. The response may be lost, so it looks for the URL in the list, as kubeadm does."""
        urls = [f"http://{self.cluster.address(0, host)}:{PEER_PORT}"]
        while True:
            self.ask_once("POST", "/v3/cluster/member/add", json.dumps({"peerURLs": urls, "isLearner": is_learner}))
            for listed in self.ask("POST", "/v3/cluster/member/list", {"linearizable": True})["members"]:
                # The list may show an entry that is not committed yet. An update waits for that.
                if listed["peerURLs"] == urls and self.succeeds("update", ID=listed["ID"], peerURLs=urls):
                    self.steps += 1
                    return int(listed["ID"])
            time.sleep(0.2)

    def succeeds(self, call, **request):
        answer = self.ask_once("POST", f"/v3/cluster/member/{call}", json.dumps(request))
        return answer is not None and answer[0] == 200

    def add_and_promote_early(self):
        place = self.add_place(next(self.unused_hosts), is_learner=self.rng.random() < 0.5)
        if self.succeeds("promote", ID=place):
            self.trouble(f"member {place} was promoted before it started")
        return place

    def add_and_withdraw(self):
        self.ask("DELETE", f"/cluster/members/{self.add_and_promote_early()}")

    def claim_late(self):
        """A mistyped URL is corrected, and a server claims the place. A second server must not get it."""
        coming = next(m for m in self.cluster.members if not m.in_cluster)
        place = self.add_and_promote_early()
        self.note(f"member {coming.number} is to claim the place {place}")
        self.ask("POST", "/v3/cluster/member/update",
                 {"ID": place, "peerURLs": [f"http://{coming.host()}:{PEER_PORT}"]})
        self.join(coming)
        if self.id_of(coming) != place:
            self.trouble(f"member {coming.number} has joined without the id of its place")
        if self.rng.random() < 0.5:
            self.ask("PUT", f"/cluster/members/{place}", {"role": "voter"})
        self.claim_again(coming)
        self.ask("DELETE", f"/cluster/members/{place}")

    def claim_again(self, member):
        """Starts it with an empty directory, until the cluster rejects it."""
        self.note(f"member {member.number} loses its disk, and claims its place again")
        with member.lock:
            member.in_cluster = False
            member.end(signal.SIGKILL)
            member.wipe()
            member.leaving = True
        while "belongs to member" not in (member.last_error() or ""):
            with member.lock:
                member.start()
            while member.process is not None:
                if member.status().get("cluster"):
                    self.trouble(f"the place of member {member.number} was claimed twice")
                    return
                time.sleep(0.05)
        self.steps += 1
