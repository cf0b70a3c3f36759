"""logins.py -- clients that hold a lock and follow a watch while their credentials change, and their checker.

They follow the rules of etcd's Go client. It logs in again when a token is refused, and reopens a stream that breaks.
It gives up when a login fails, a permission is denied, or a watch is cancelled. None of these may happen to a client
with valid credentials, at any member."""
import collections
from datetime import datetime, timezone
import json
import time

from clients import Caller, Connection, NotSent
import gateway

PREFIX = "held/"
PASSWORD = "correct horse"
TTL_S = 10 ** 7  # a partition may let a short lease expire, so a refused renewal stands for the loss
REQUEST_S = 3  # longer than a member waits for its leader before it refuses
FAILED = (NotSent, OSError, ValueError)
FATAL = ("authentication failed", "permission denied")
LOG_IN_AGAIN = ("invalid auth token", "user name is empty")

# An answer on which a client gives up.
Refused = collections.namedtuple("Refused", "secret member text returned user call")
# A write under the lock. It shows that the secret was still valid when the write began.
Written = collections.namedtuple("Written", "secret invoked")
Lost = collections.namedtuple("Lost", "user text")
# The version of the user's counter; None: the history was compacted, so some may be missing.
Event = collections.namedtuple("Event", "user version")


class Account:
    """The configuration that the clients of one user share."""

    def __init__(self, name, secret=None):
        self.name, self.secret = name, secret
        self.counter = f"{PREFIX}{name}/counter".encode()
        self.lock = f"{PREFIX}{name}/lock".encode()


class Administrator(Caller):
    """Sets a password again, rotates a token, and if asked disables and enables authentication."""

    def __init__(self, cluster, number, seed, wrong, toggles):
        super().__init__(cluster, number, seed, wrong)
        self.by_password, self.by_token = Account("by-password", PASSWORD), Account("by-token")
        self.steps = [self.set_password, self.rotate] + ([self.toggle] if toggles else [])
        self.done = collections.Counter()

    def post(self, path, **fields):
        """The answer's object, which is empty if the user exists already. None: it failed, or may have."""
        answer = self.write("POST", path, "", gateway.encode(fields), time.monotonic() + REQUEST_S * self.cluster.slow)
        if isinstance(answer, str):
            return None
        if answer.status == 200:
            return json.loads(answer.body)
        return {} if b"already exists" in answer.body else None

    def prepare(self):
        """False: try again."""
        for name, rights in (("root", "admin"), ("by-password", f"write:{PREFIX}"), ("by-token", f"write:{PREFIX}")):
            if self.post("/v3/auth/user/add", name=name, password=PASSWORD) is None:
                return False
            if not self.post("/users/grant", name=name, rights=rights):
                return False
        return self.rotate()

    def set_password(self):
        return self.post("/v3/auth/user/changepw", name=self.by_password.name, password=PASSWORD)

    def rotate(self):
        name = self.by_token.name
        self.post("/users/rotate", name=name, finish=True)  # the previous rotation, whose answer may have been lost
        answer = self.post("/users/rotate", name=name)
        if answer:
            self.by_token.secret = answer["token"]
        return answer

    def toggle(self):
        self.post("/v3/auth/disable")
        self.stopping.wait(self.rng.random())
        return self.post("/v3/auth/enable")

    def run(self):
        while not self.stopping.is_set():
            for step in self.rng.sample(self.steps, len(self.steps)):
                self.done[step.__name__] += bool(step())
                self.stopping.wait(self.rng.random() * 0.6 * self.cluster.slow)
        self.hang_up()

    def has_done_all(self):
        return all(self.done[step.__name__] for step in self.steps)


class Session(Caller):
    def __init__(self, cluster, number, seed, wrong, account):
        super().__init__(cluster, number, seed, wrong)
        self.account = account
        self.secret = self.token = None  # of the last login
        self.revision = 0  # of the last change of the counter that it knows

    def header(self):
        return f"Authorization: {self.token or ''}\r\n"

    def note_error(self, member, call, text):
        if any(fatal in text for fatal in FATAL):
            self.history.append(Refused(self.secret, member.number, text, time.monotonic(), self.account.name, call))
        if any(stale in text for stale in LOG_IN_AGAIN):
            self.token = None

    def call(self, member, path, **request):
        """The response, or an object without a header."""
        until = time.monotonic() + REQUEST_S * self.cluster.slow
        answer = json.loads(self.ask(member, "POST", "/v3/" + path, self.header(), gateway.encode(request), until).body)
        answer = answer.get("result", answer)
        if "header" not in answer:
            self.note_error(member, path, str(answer))
        return answer

    def log_in(self, member):
        self.secret, self.token = self.account.secret, None
        answer = self.call(member, "auth/authenticate", name=self.account.name, password=self.secret)
        self.token = "" if "not enabled" in answer.get("message", "") else answer.get("token")
        return self.token is not None

    def run(self):
        while not self.stopping.wait(self.rng.random() * 0.05):
            try:
                self.step(self.rng.choice(self.cluster.inside()))
            except FAILED:
                pass
        self.hang_up()


class Holder(Session):
    """Takes one lock, renews its lease, and changes the counter on condition that it has the lock."""
    lease = key = None

    def step(self, member):
        if (self.token is None or self.secret != self.account.secret or self.rng.random() < 0.2) \
                and not self.log_in(member):
            return
        if self.lease is None:
            self.lease = self.call(member, "lease/grant", TTL=TTL_S).get("ID")
        elif self.key is None:
            self.key = self.call(member, "lock/lock", name=self.account.lock, lease=self.lease).get("key")
        else:
            self.rng.choice((self.renew, self.count_up))(member)

    def renew(self, member):
        answer = self.call(member, "lease/keepalive", ID=self.lease)
        if "header" in answer and "TTL" not in answer:
            self.history.append(Lost(self.account.name, f"member {member.number} does not know its lease"))

    def count_up(self, member):
        invoked = time.monotonic()
        answer = self.call(member, "kv/txn", compare=[{"key": self.key, "target": "LEASE", "lease": self.lease}],
                           success=[{"request_put": {"key": self.account.counter}}])
        if answer.get("succeeded"):
            self.revision = int(answer["header"]["revision"])
            if self.was_authenticated(member):
                self.history.append(Written(self.secret, invoked))
        elif "header" in answer:
            self.history.append(Lost(self.account.name, "its lock is gone"))

    def was_authenticated(self, member):
        """Any secret can write while authentication is disabled. The history then names no user."""
        answer = self.ask(member, "GET", f"/history/?revision={self.revision}", "", b"", time.monotonic() + 1)
        return answer.status == 200 and f'"user":"{self.account.name}"'.encode() in answer.body


class Follower(Session):
    """Watches the counter from member to member."""

    def step(self, member):
        if not self.log_in(member):
            return
        request = {"create_request": {"key": self.account.counter, "start_revision": self.revision + 1}}
        until = time.monotonic() + REQUEST_S
        connection = Connection(member.real, self.stopping)
        with connection.socket:
            answer = connection.begin("POST", "/v3/watch", self.header(), gateway.encode(request), until)
            for line in [answer.body] if answer.body else connection.lines(until):
                if not self.take(member, json.loads(line)):
                    return

    def take(self, member, line):
        """False: the watch has ended."""
        name, response = self.account.name, line.get("result")
        if response is None or (response.get("created") and response.get("canceled")):
            self.note_error(member, "watch", str(line))
            return False
        for event in response.get("events", []):
            self.history.append(Event(name, int(event["kv"]["version"])))
            self.revision = int(event["kv"]["mod_revision"])
        if "compact_revision" in response:
            self.history.append(Event(name, None))
            self.revision = int(response["compact_revision"]) - 1
        elif response.get("canceled"):
            self.history.append(Lost(name, f"member {member.number} cancels its watch: {response}"))
        return not response.get("canceled")


def describe(refused):
    """The time is in UTC, as in the members' logs."""
    when = datetime.fromtimestamp(time.time() - time.monotonic() + refused.returned, timezone.utc)
    return (f"member {refused.member} refuses valid credentials of {refused.user} in {refused.call} "
            f"at {when.time().isoformat('milliseconds')}Z: {refused.text}")


class Check:
    """A secret that has ended never becomes valid again. So a refusal is wrong if the secret works later."""

    def __init__(self, history):
        last_use = {w.secret: w.invoked for w in history if isinstance(w, Written)}
        self.secrets, self.events = len(last_use), 0
        self.wrong = [("lost", f"{r.user}: {r.text}") for r in history if isinstance(r, Lost)]
        self.wrong += [("refused", describe(r)) for r in history
                       if isinstance(r, Refused) and (r.secret == PASSWORD or r.returned < last_use.get(r.secret, 0))]
        versions = collections.defaultdict(int)
        for user, version in (e for e in history if isinstance(e, Event)):
            if None not in (version, versions[user]) and version != versions[user] + 1:
                self.wrong.append(("events", f"{user} sees version {version} after {versions[user]}"))
            self.events += version is not None
            versions[user] = version

    def summary(self):
        return f"{self.secrets} secrets used, {self.events} events"
