"""Sends the same random calls to a real etcd and to any member, through gRPC or the gateway, and compares the
answers. A round changes users, roles and the authentication setting, and then uses keys, watches and
leases as several users.

Each difference that raftd-etcd(7) lists under "Differences from etcd", and each fault of etcd, has a comment
where it is avoided. Revisions are left to compare.py."""
import collections
import os
import random
import sys

from cases import PORTS, case, run
from client import Failure, Gateway, Grpc

USERS = ["root", "ann", "bob", "café \"1\""]
ROLES = ["root", "readers", "writers", "r/ü"]
PASSWORDS = ["secret", "pässword: \"2\"", "x" * 72]
KEYS = [b"\0", b"a", b"a\0", b"a/", b"a/1", b"a0", b"b", b"c", b"\xff"]  # ascending
NO_END = b"\0"
LEASE_TTL = 100000
LOGIN_FAILED = (3, "etcdserver: authentication failed, invalid user ID or password")
HAS_NO_PASSWORD = (2, "auth: authentication failed, password was given for no password user")

Session = collections.namedtuple("Session", "name etcd_token raftd_token")
NOBODY = Session(None, None, None)
UNKNOWN = Session(None, "unknown.1", "unknown.1")


def comparable(value, name=None):
    if isinstance(value, list):
        items = [comparable(item) for item in value]
        return sorted(items, key=repr) if name in ("perm", "keys", "leases") else items  # etcd's order varies
    if isinstance(value, dict):
        return {field: comparable(item, field) for field, item in sorted(value.items())
                if field not in ("header", "create_revision", "mod_revision", "token")}
    return value > LEASE_TTL // 2 if name == "TTL" else value


def outcome(function, *arguments, **request):
    """An answer, or the status and the text of an error."""
    try:
        return function(*arguments, **request)
    except Failure as error:
        return error.args


def succeeded(answer):
    return isinstance(answer, dict)


class Servers:
    """etcd and the members, which get each call."""

    def __init__(self, rng):
        self.random = rng
        self.channels = {port: Grpc(port) for port in [int(os.environ["ETCD_PORT"]), *PORTS]}
        self.etcd_port = next(iter(self.channels))
        self.version = tuple(map(int, self.etcd(NOBODY).status().version.split(".")))
        self.counts = collections.Counter()

    def grpc(self, port, token):
        self.channels[port].metadata = [("token", token)] if token else []
        return self.channels[port]

    def etcd(self, session):
        return self.grpc(self.etcd_port, session.etcd_token)

    def raftd(self, session):
        return self.random.choice([self.grpc, Gateway])(self.random.choice(PORTS), session.raftd_token)

    def require_same(self, session, what, request, expected, got):
        self.counts["answers"] += 1
        self.counts[what if succeeded(expected) else expected[1]] += 1
        if comparable(expected) != comparable(got):
            print(f"{session.name}: {what} {request}\netcd:  {expected}\nraftd: {got}", file=sys.stderr)
            raise AssertionError(f"answer {self.counts['answers']} differs: {what} {request}")

    def ask_both(self, session, method, **request):
        expected, got = (outcome(getattr(client(session), method), **request) for client in (self.etcd, self.raftd))
        if expected == HAS_NO_PASSWORD:  # raftd does not tell an unauthenticated client that the user exists
            expected = LOGIN_FAILED
        self.require_same(session, method, request, expected, got)
        return expected, got

    def ask(self, session, method, **request):
        return self.ask_both(session, method, **request)[0]


class Comparison:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.servers = Servers(self.random)
        self.ask = self.servers.ask
        self.is_on = False
        self.passwords = {}  # of all users; None: it has none
        self.sessions = {}   # one for each user, since older etcds end only one of its tokens
        self.ended = [UNKNOWN]

    def chance(self, share):
        return self.random.random() < share

    def some(self, share, **fields):
        return {name: value for name, value in fields.items() if self.chance(share)}

    # ---- who calls ----

    def session_of(self, name):
        if not self.is_on or self.passwords.get(name) is None:
            return NOBODY
        if name not in self.sessions:
            theirs, ours = self.servers.ask_both(NOBODY, "authenticate", name=name, password=self.passwords[name])
            self.sessions[name] = Session(name, theirs.token, ours.token)
        return self.sessions[name]

    def root(self):
        return self.session_of("root")

    def user(self):
        return self.session_of(self.random.choices(USERS, [1, 3, 3, 3])[0])

    def anybody(self):
        if not self.is_on and self.servers.version < (3, 5):  # which refuses a bad token even then
            return NOBODY
        return self.random.choice([NOBODY, *self.ended[-3:]]) if self.chance(0.1) else self.user()

    def end_sessions(self, *names):
        self.ended += [self.sessions.pop(name) for name in names if name in self.sessions]

    # ---- Auth ----

    def name(self, names):
        return "" if self.chance(0.03) else self.random.choice(names)

    def keys(self):
        """Not an empty range, for which etcd's check depends on the shape of its tree."""
        at = self.random.randrange(len(KEYS))
        return dict(key=KEYS[at], **self.some(0.6, range_end=self.random.choice(KEYS[at + 1:] + [NO_END])))

    def permissions_of(self, role):
        answer = outcome(self.servers.etcd(self.root()).role_get, role=role)
        return answer.get("perm", []) if succeeded(answer) else []

    def add_user(self, caller):
        name, password = self.name(USERS), self.random.choice(PASSWORDS + [""])
        has_none = name != "root" and self.chance(0.1)  # such a root would lock this test out
        if succeeded(self.ask(caller, "user_add", name=name, password=password, options=dict(no_password=has_none))):
            self.passwords[name] = None if has_none else password

    def delete_user(self, caller):
        name = self.name(USERS)
        if succeeded(self.ask(caller, "user_delete", name=name)):
            del self.passwords[name]
            self.end_sessions(name)

    def change_password(self, caller):
        name, password = self.name(USERS), self.random.choice(PASSWORDS)
        if succeeded(self.ask(caller, "user_password", name=name, password=password)):
            self.passwords[name] = None if self.passwords[name] is None else password
            self.end_sessions(name)

    def log_in_wrongly(self, _):
        """Without a token, since older etcds refuse a login that brings an ended one."""
        name = self.name(USERS)
        wrong = [password for password in PASSWORDS + [""] if password != self.passwords.get(name)]
        self.ask(NOBODY, "authenticate", name=name, password=self.random.choice(wrong))

    def grant_role(self, caller):
        self.ask(caller, "user_grant", user=self.name(USERS), role=self.name(ROLES + ROLES[1:] * 4))

    def revoke_role(self, caller):
        self.ask(caller, "user_revoke", name=self.name(USERS), role=self.name(ROLES))

    def add_role(self, caller):
        self.ask(caller, "role_add", name=self.name(ROLES))

    def delete_role(self, caller):
        self.ask(caller, "role_delete", role=self.name(ROLES))

    def grant_permission(self, caller):
        role = self.name(ROLES)
        request = dict(perm=dict(self.keys(), permType=self.random.choice(["READ", "WRITE", "READWRITE"])))
        if sum(held.key == request["perm"]["key"] for held in self.permissions_of(role)) > 1:
            return  # etcd looks only at the first of these, and would then have a range twice
        if self.servers.version >= (3, 5, 16) and self.chance(0.1):  # older ones take any range
            request = self.random.choice([{}, dict(perm={}), dict(perm=dict(key=b"b", range_end=b"b"))])
        self.ask(caller, "role_grant", name=role, **request)

    def revoke_permission(self, caller):
        role = self.name(ROLES)
        keys = self.random.choice(comparable(self.permissions_of(role), "perm") + [self.keys()])
        self.ask(caller, "role_revoke", role=role, key=keys["key"], range_end=keys.get("range_end", b""))

    def enable(self, caller):
        if succeeded(self.ask(caller, "auth_enable")):
            self.is_on = True

    def disable(self, caller):
        if succeeded(self.ask(caller, "auth_disable")):
            self.is_on = False
            self.end_sessions(*USERS)

    def change(self):
        weights = {self.add_user: 5, self.delete_user: 1, self.change_password: 1, self.log_in_wrongly: 1,
                   self.grant_role: 8, self.revoke_role: 4, self.add_role: 4, self.delete_role: 1,
                   self.grant_permission: 12, self.revoke_permission: 4, self.enable: 3, self.disable: 0.7}
        change, = self.random.choices(list(weights), list(weights.values()))
        change(self.root() if self.chance(0.85) else self.anybody())

    def look_at_auth(self):
        calls = [("user_get", dict(name=self.random.choice(USERS))), ("role_get", dict(role=self.name(ROLES))),
                 ("user_list", {}), ("role_list", {})]
        if self.servers.version >= (3, 5):
            calls.append(("auth_status", {}))
        method, request = self.random.choice(calls)
        self.ask(self.root() if self.chance(0.5) else self.anybody(), method, **request)

    def set_up(self):
        """As etcdctl does, which gives root its role when AuthEnable asks for that."""
        self.enable(NOBODY)
        self.ask(NOBODY, "user_add", name="root", password=PASSWORDS[0])
        self.passwords["root"] = PASSWORDS[0]
        self.enable(NOBODY)
        self.ask(NOBODY, "user_grant", user="root", role="root")
        for _ in range(40):
            self.change()

    # ---- keys ----

    def put(self):
        return dict(key=self.random.choice(KEYS), value=self.random.choice([b"", b"x", b"y"]))

    def operations(self):
        """etcd 3.5.16 checks neither a nested Txn nor the prev_kv of a Put in a Txn."""
        return [self.random.choice([dict(request_range=self.keys()), dict(request_put=self.put()), dict(
            request_delete_range=dict(self.keys(), **self.some(0.5, prev_kv=True)))])]

    def use_keys(self):
        compare = [dict(self.keys(), target="VERSION", result="GREATER", version=self.random.randint(0, 2))]
        method, request = self.random.choice([
            ("range", dict(self.keys(), **self.some(0.2, count_only=True))),
            ("put", dict(self.put(), **self.some(0.3, prev_kv=True, ignore_lease=True))),
            ("delete", dict(self.keys(), **self.some(0.4, prev_kv=True))),
            ("txn", dict(success=self.operations(), **self.some(0.4, compare=compare, failure=self.operations())))])
        self.ask(self.anybody(), method, **request)

    def watch(self):
        session, keys = self.anybody(), self.keys()
        if keys.get("range_end") == NO_END:  # of such a watch etcd checks only the first key
            keys["range_end"] = b"\xff\xff"
        with self.servers.etcd(session).stream("watch", dict(create_request=keys)) as theirs, \
                self.servers.raftd(session).stream("watch", dict(create_request=keys)) as ours:
            created = next(theirs)
            self.servers.require_same(session, created.cancel_reason or "watch", keys, created, outcome(next, ours))
            if not created.canceled:
                self.ask(self.root(), "put", key=keys["key"])
                self.servers.require_same(session, "event", keys, next(theirs), outcome(next, ours))

    # ---- leases ----

    def use_lease(self):
        """In raftd a lease has an owner, so each user has one of its own, which ends before permissions change. Older
        etcds ask for no token here."""
        session = self.user()
        if self.is_on and session == NOBODY:
            return
        lease = 1 + USERS.index(session.name or "root")
        checks_keys = self.servers.version >= (3, 5, 16) or session == self.root()
        calls = [("grant", dict(ID=lease, TTL=LEASE_TTL)), ("put", dict(self.put(), lease=lease)),
                 ("keepalive", dict(ID=lease)), ("timetolive", dict(ID=lease, keys=checks_keys)),
                 ("timetolive", dict(ID=self.random.randint(1, len(USERS)))), ("revoke", dict(ID=lease))]
        for method, request in calls:
            if self.chance(0.6):
                self.ask(session, method, **request)

    def end_leases(self):
        for lease in comparable(self.ask(self.root(), "leases").get("leases", []), "leases"):
            self.ask(self.root(), "revoke", **lease)

    def round(self):
        for _ in range(self.random.randint(1, 10)):
            self.change()
        for use in self.random.choices([self.use_keys, self.look_at_auth, self.watch, self.use_lease], [15, 4, 3, 1],
                                       k=30):
            use()
        self.ask(self.root(), "range", key=KEYS[0], range_end=NO_END)
        self.end_leases()


@case()
def raftd_answers_as_etcd_does():
    comparison = Comparison(os.environ["SEED"])
    comparison.set_up()
    for _ in range(int(os.environ["ROUNDS"])):
        comparison.round()
    counts = comparison.servers.counts
    print(f"etcd {comparison.servers.version}, SEED={os.environ['SEED']}:", dict(counts), file=sys.stderr)
    assert counts["authenticate"] and counts["etcdserver: permission denied"], "nobody was checked"


run()
