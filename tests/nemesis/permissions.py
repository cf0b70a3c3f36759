"""permissions.py -- clients that grant, revoke and use permissions during the faults, and their checker.

No permission is granted twice: each has a prefix or a user of its own. So a request that begins after its
revocation was acknowledged has no excuse for succeeding, unless it is a stale read."""
import collections
import json
import threading
import time

from clients import Caller, Connection, NotSent
import gateway

PREFIX = "guarded/"
STANDING = 5  # permissions of a warden at a time
CHANGE_S = 1  # then another member is asked
ATTEMPT_S = 6  # longer than a member waits for a leader
ALLOWED = (200, 201, 204, 404)  # that a key is absent is an answer, too
REFUSED = (401, 403)

# `permission` names it. `revoked`: when the acknowledgement came.
Revocation = collections.namedtuple("Revocation", "permission revoked")
# outcome: allowed, refused, or unknown.
Attempt = collections.namedtuple("Attempt", "permission kind member invoked outcome")
Permission = collections.namedtuple("Permission", "name token")

KINDS = ("put", "get", "list", "history", "stale", "etcd put", "etcd txn", "etcd range")


def bearer(token):
    return f"Authorization: Bearer {token}\r\n"


def enable_auth(cluster):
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


def request_of(kind, key):
    put = {"key": key.encode(), "value": b"v"}
    return {"put": ("PUT", f"/db/{key}", b"v"),
            "get": ("GET", f"/db/{key}", b""),
            "list": ("GET", f"/db/?prefix={key}", b""),
            "history": ("GET", f"/history/{key}", b""),
            "stale": ("GET", f"/db/{key}?stale", b""),
            "etcd put": ("POST", "/v3/kv/put", gateway.encode(put)),
            "etcd txn": ("POST", "/v3/kv/txn", gateway.encode({"success": [{"request_put": put}]})),
            "etcd range": ("POST", "/v3/kv/range", gateway.encode({"key": key.encode()}))}[kind]


class Warden(Caller):
    """Gives permissions, and takes the oldest again: from its user, with its user, or with its user's token.

    Each permission is tried at all members at once after its revocation. So a member that is paused or cut off has
    requests with permissions that it knows, and whose end it has missed."""

    def __init__(self, cluster, number, seed, wrong):
        super().__init__(cluster, number, seed, wrong)
        self.standing = collections.deque()
        self.attempts = []  # threads

    def change(self, verb, **fields):
        """The answer's object. None: it is not acknowledged, and may still take effect."""
        answer = self.write("POST", "/users/" + verb, "", json.dumps(fields).encode(), time.monotonic() + CHANGE_S)
        return json.loads(answer.body) if not isinstance(answer, str) and answer.status == 200 else None

    def take_permission(self, name):
        return self.change("revoke", name=name, rights=f"write:{PREFIX}{name}/") is not None

    def take_user(self, name):
        return self.change("remove", name=name) is not None

    def take_token(self, name):
        return all(self.change("rotate", name=name, **more) is not None for more in ({}, {"finish": True}))

    def attempt(self, permission, kind, member):
        method, path, body = request_of(kind, f"{PREFIX}{permission.name}/key")
        invoked = time.monotonic()
        try:
            status = self.ask(member, method, path, bearer(permission.token), body, invoked + ATTEMPT_S).status
        except (NotSent, OSError, ValueError):
            status = None
        outcome = "allowed" if status in ALLOWED else "refused" if status in REFUSED else "unknown"
        self.history.append(Attempt(permission.name, kind, member.number, invoked, outcome))

    def try_at(self, members, permission):
        self.attempts = [thread for thread in self.attempts if thread.is_alive()]
        for member in members:
            arguments = (permission, self.rng.choice(KINDS), member)
            self.attempts.append(threading.Thread(target=self.attempt, args=arguments))
            self.attempts[-1].start()

    def give(self):
        name = f"user{self.next_number()}"
        added = self.change("add", name=name, rights=f"write:{PREFIX}{name}/")
        if added is not None:
            self.standing.append(Permission(name, added["token"]))
            self.try_at([self.rng.choice(self.cluster.inside())], self.standing[-1])

    def take(self):
        permission = self.standing.popleft()
        if self.rng.choice((self.take_permission, self.take_user, self.take_token))(permission.name):
            self.history.append(Revocation(permission.name, time.monotonic()))
            self.try_at(self.cluster.inside(), permission)

    def run(self):
        while not self.stopping.wait(self.rng.random() * 0.05):
            if len(self.standing) < STANDING:
                self.give()
            else:
                self.take()
        for thread in self.attempts:
            thread.join()


class Check:
    def __init__(self, history):
        self.revoked = {r.permission: r.revoked for r in history if isinstance(r, Revocation)}
        attempts = [a for a in history if isinstance(a, Attempt)]
        self.allowed = sum(a.outcome == "allowed" for a in attempts)
        self.late = [a for a in attempts if a.invoked > self.revoked.get(a.permission, a.invoked)]
        self.wrong = [("revoked", f"{a.kind} of {a.permission} succeeds at member {a.member}, and began "
                                  f"{a.invoked - self.revoked[a.permission]:.3f} s after the revocation")
                      for a in self.late if a.outcome == "allowed" and a.kind != "stale"]

    def summary(self):
        outcomes = collections.Counter(a.outcome for a in self.late)
        return (f"{len(self.revoked)} revocations, {self.allowed} requests allowed; after a revocation "
                f"{outcomes['refused']} refused, {outcomes['allowed'] - len(self.wrong)} stale reads allowed")
