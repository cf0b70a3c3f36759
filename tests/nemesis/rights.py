"""rights.py -- clients that grant and revoke rights during the faults, clients that use them, and their checker.

No right is granted twice: each has a prefix or a user of its own. So a request that begins after its
revocation was acknowledged has no excuse for succeeding, unless it is a stale read."""
import collections
import json
import time

from clients import Caller, Connection, NotSent
import gateway

PREFIX = "guarded/"
RECENT = 3  # of the rights of a warden, those that are tried

# `right` names it. `revoked`: when the acknowledgement came.
Revocation = collections.namedtuple("Revocation", "right revoked")
# outcome: allowed, refused, or unknown.
Attempt = collections.namedtuple("Attempt", "right kind member invoked outcome")
Right = collections.namedtuple("Right", "name token key")

KINDS = ("put", "get", "list", "history", "stale", "etcd put", "etcd txn", "etcd range")


def bearer(token):
    return f"Authorization: Bearer {token}\r\n"


def switch_on(cluster):
    """Adds the administrator that all other clients are, and has clients checked. False: try again."""
    leader = cluster.leader()
    if leader is None:
        return False
    if cluster.token is None:
        answer = leader.ask("POST", "/users/add", json.dumps({"name": f"ops{time.time_ns()}", "rights": "admin"}))
        if answer is None or answer[0] != 200:
            return False
        cluster.token = answer[1]["token"]
        Connection.credentials = bearer(cluster.token)
    answer = leader.ask("POST", "/users/checks", json.dumps({"on": True}))
    return answer is not None and answer[0] == 200


class Warden(Caller):
    """Gives a right, and takes it again: from its user, with its user, or with its user's token."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.rights = []

    def change(self, verb, **fields):
        """The answer's object. None: it is not acknowledged, and may still take effect."""
        answer = self.write("POST", "/users/" + verb, "", json.dumps(fields).encode(), self.deadline())
        return json.loads(answer.body) if not isinstance(answer, str) and answer.status == 200 else None

    def take_right(self, name, rights):
        return self.change("revoke", name=name, rights=rights) is not None

    def take_user(self, name, _):
        return self.change("remove", name=name) is not None

    def take_token(self, name, _):
        return all(self.change("rotate", name=name, **more) is not None for more in ({}, {"finish": True}))

    def run(self):
        while not self.stopping.wait(0.02):
            name = f"user{self.next_number()}"
            rights = f"write:{PREFIX}{name}/"
            added = self.change("add", name=name, rights=rights)
            if added is None:
                continue
            self.rights.append(Right(name, added["token"], f"{PREFIX}{name}/key"))
            self.stopping.wait(self.rng.random() * 0.3)
            if self.rng.choice((self.take_right, self.take_user, self.take_token))(name, rights):
                self.history.append(Revocation(name, time.monotonic()))


class Holder(Caller):
    """Uses the latest rights of a warden at any member, before and after their revocation."""

    def __init__(self, cluster, number, seed, wrong, warden):
        super().__init__(cluster, number, seed, wrong)
        self.warden = warden

    @staticmethod
    def request(kind, key):
        put = {"key": key.encode(), "value": b"v"}
        return {"put": ("PUT", f"/db/{key}", b"v"),
                "get": ("GET", f"/db/{key}", b""),
                "list": ("GET", f"/db/?prefix={key}", b""),
                "history": ("GET", f"/history/{key}", b""),
                "stale": ("GET", f"/db/{key}?stale", b""),
                "etcd put": ("POST", "/v3/kv/put", gateway.encode(put)),
                "etcd txn": ("POST", "/v3/kv/txn", gateway.encode({"success": [{"request_put": put}]})),
                "etcd range": ("POST", "/v3/kv/range", gateway.encode({"key": key.encode()}))}[kind]

    def attempt(self, right, kind, member):
        method, path, body = self.request(kind, right.key)
        try:
            status = self.ask(member, method, path, bearer(right.token), body, self.deadline()).status
        except (NotSent, OSError, ValueError):
            return "unknown"
        if status in (200, 201, 204, 404):  # that a key is absent is an answer, too
            return "allowed"
        return "refused" if status in (401, 403) else "unknown"

    def run(self):
        while not self.stopping.wait(self.rng.random() * 0.01):
            if self.warden.rights:
                right = self.rng.choice(self.warden.rights[-self.rng.randint(1, RECENT):])
                kind, member = self.rng.choice(KINDS), self.rng.choice(self.cluster.inside())
                invoked = time.monotonic()
                outcome = self.attempt(right, kind, member)
                self.history.append(Attempt(right.name, kind, member.number, invoked, outcome))


class Check:
    def __init__(self, history):
        self.revoked = {r.right: r.revoked for r in history if isinstance(r, Revocation)}
        attempts = [a for a in history if isinstance(a, Attempt)]
        self.allowed = sum(a.outcome == "allowed" for a in attempts)
        self.late = [a for a in attempts if a.invoked > self.revoked.get(a.right, a.invoked)]
        self.wrong = [("revoked", f"{a.kind} of {a.right} succeeds at member {a.member}, and began "
                                  f"{a.invoked - self.revoked[a.right]:.3f} s after the revocation")
                      for a in self.late if a.outcome == "allowed" and a.kind != "stale"]

    def summary(self):
        outcomes = collections.Counter(a.outcome for a in self.late)
        return (f"{len(self.revoked)} revocations, {self.allowed} requests allowed; after a revocation "
                f"{outcomes['refused']} refused, {outcomes['allowed'] - len(self.wrong)} stale reads allowed")
