"""members.py -- real members: their processes, directories and addresses, and requests for their state."""
import http.client
import json
import os
import re
import resource
import shutil
import signal
import socket
import struct
import subprocess
import threading
import time

CLIENT_PORT, PEER_PORT = 7000, 7001
ALARMS = re.compile(r"ERROR: (Address|Leak)Sanitizer|WARNING: ThreadSanitizer|runtime error:|assertion|CHECK failed")
RATES = re.compile(r"clock\.so: rate (\S+) (\d+) (\d+)")
LEADS = re.compile(r"entering leader state: .*\bterm=(\d+)")


def take_network():
    """The number of a block of a thousand loopback addresses for this run alone, and its lock."""
    first = os.getpid() % 250
    for i in range(250):
        number = 1 + (first + i) % 250
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f"\0raftd-nemesis-{number}")  # without a file: it is gone when we are
            return number, lock
        except OSError:
            lock.close()
    raise RuntimeError("250 other runs on this machine?")


class PowerDisk:
    """A file system that loses unflushed writes when its power is cut (tests/e2e/tools/power_disk.c)."""

    def __init__(self, program, directory):
        self.directory = directory
        self.has_power = True
        os.mkdir(directory)
        with open(directory + ".log", "w") as log:
            self.process = subprocess.Popen([program, directory], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until = time.monotonic() + 60
        while not os.path.exists(os.path.join(directory, ".power")):
            if self.process.poll() is not None or time.monotonic() > until:
                raise RuntimeError(f"{program} does not serve: is there a /dev/fuse that we may use?")
            time.sleep(0.02)

    def power(self, on):
        if on != self.has_power:
            self.has_power = on
            with open(os.path.join(self.directory, ".power"), "w") as f:
                f.write("on" if on else "cut")

    def close(self, keep):
        """Unmounts it, which deletes its content; copies that to a directory beside it if needed."""
        if keep:
            shutil.copytree(self.directory, self.directory + ".kept", ignore=shutil.ignore_patterns(".power"))
        self.process.terminate()
        self.process.wait()
        if os.path.ismount(self.directory):
            subprocess.run(["umount", "-l", self.directory], check=False)


class Member:
    def __init__(self, cluster, number):
        self.cluster, self.number = cluster, number
        self.generation = 0  # of its name: a new one each time that it joins as another member
        self.volume = 0  # which of its directories it has
        self.moved = 0  # which of its addresses it tells
        self.process = None
        self.joins = self.rejoins = False
        self.in_cluster = False
        self.lock = threading.Lock()  # between who makes faults true and who changes the members
        self.held = False  # the latter has it
        self.leaving = False  # it may end by itself: it is removed
        self.dead_since = None
        self.ending = None  # the signal that was sent to end it
        self.paused = False
        self.descriptors = self.memory = None
        self.order = None  # (failpoint, passes)
        self.disk = None  # a PowerDisk, if it has one of its own
        self.log = os.path.join(cluster.directory, f"member.{number}.log")
        self.recording = os.path.join(cluster.directory, f"member.{number}.recording")
        self.rules = os.path.join(cluster.directory, f"member.{number}.disk")
        self.clock = os.path.join(cluster.directory, f"member.{number}.clock")
        self.failpoint = os.path.join(cluster.directory, f"member.{number}.failpoint")
        self.real = cluster.address(0, number)
        self.namespace = []  # what a command begins with to run there
        self.set_failpoint(None)

    @property
    def name(self):
        return f"member-{self.number}.{self.generation}"

    @property
    def datadir(self):
        place = self.disk.directory if self.disk else self.cluster.directory
        return os.path.join(place, f"member.{self.number}.{self.volume}")

    def public(self, moved):
        return self.cluster.address(1 + moved, self.number)

    def host(self, moved=None):
        moved = self.moved if moved is None else moved
        return f"host{moved}-{self.number}.test" if self.cluster.has_names else self.public(moved)

    def set_failpoint(self, order):
        """(name, passes) or None: a struct failpoint_order in the file that its process has mapped."""
        name, passes = order or ("", 0)
        with open(self.failpoint, "r+b" if os.path.exists(self.failpoint) else "wb") as f:
            f.write(struct.pack("60sI", f"failpoint:{name}".encode() if name else b"", passes))

    def plug_in(self):
        if self.disk:
            self.disk.power(True)

    # ---- its process ----

    def start(self):
        c = self.cluster
        self.plug_in()
        listen = "0.0.0.0" if self.namespace else self.real
        command = [*self.namespace, c.raftd, "-name", self.name, "-host", self.host(), "-bind", listen,
                   "-p", str(CLIENT_PORT), "-peer-port", str(PEER_PORT), "-join-timeout", "120000",
                   "-trusted-network", "-record", self.recording, *c.options]
        if self.joins:
            others = [m for m in c.members if m.in_cluster and m is not self]
            command += ["-join", ",".join(f"{m.host()}:{PEER_PORT}" for m in others)]
        elif not c.formed:
            command += ["-cluster", ",".join(f"{m.host(0)}:{CLIENT_PORT}" for m in c.founders)]
        if self.rejoins:
            command.append("-rejoin")
        environment = dict(os.environ, FAILPOINT=self.failpoint)
        if c.shims:
            environment.update(LD_PRELOAD=" ".join(c.shims), IOF_PATH=self.datadir, IOF_RULES=self.rules,
                               CLOCK_RULE=self.clock)
        with open(self.log, "ab") as log:
            log.write(f"-- {time.time():.3f} start: {' '.join(command[1:])}\n".encode())
            log.flush()
            self.process = subprocess.Popen([*command, self.datadir], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=environment)
        self.dead_since = self.ending = self.descriptors = self.memory = None
        self.paused = False

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def signal(self, number):
        if self.runs():
            self.process.send_signal(number)

    def limit_memory(self, more):
        """Limits its memory to so many bytes more than it has; None: no limit."""
        soft, hard = resource.getrlimit(resource.RLIMIT_DATA)
        try:
            if more is not None:
                with open(f"/proc/{self.process.pid}/status") as f:
                    soft = more + 1024 * int(re.search(r"^VmData:\s*(\d+)", f.read(), re.M).group(1))
            resource.prlimit(self.process.pid, resource.RLIMIT_DATA, (soft, hard))
        except (OSError, AttributeError):
            pass  # it has just ended

    def end(self, number, patience=60):
        """Sends SIGTERM; returns the status. If it does not end in time it is killed, and that is reported."""
        if self.process is None:
            return None
        self.signal(number)
        try:
            status = self.process.wait(patience)
        except subprocess.TimeoutExpired:
            self.signal(signal.SIGKILL)
            self.process.wait()
            status = "still running"
        self.process = None
        return status

    def wipe(self):
        """Gives it an empty directory under a new name, and deletes the old one."""
        self.delete_directory()
        self.volume += 1
        self.generation += 1
        self.joins, self.rejoins = True, False

    def delete_directory(self):
        self.plug_in()
        shutil.rmtree(self.datadir, ignore_errors=True)

    def last_error(self):
        """Its last line on stderr if it ended by itself since its last start; None: there is none."""
        with open(self.log, errors="replace") as log:
            run = log.read().rsplit("\n-- ", 1)[-1]
        return next((line for line in reversed(run.splitlines()) if line.startswith("raftd: ")), None)

    # ---- what it did ----

    def fast_clocks(self):
        """(rate, begin, end) of the times in which its clock ran fast, as clock.c has told them."""
        if not os.path.exists(self.log):
            return []
        with open(self.log, errors="replace") as log:
            told = RATES.findall(log.read())
        ends = [int(settled) / 1e9 for _, _, settled in told[1:]] + [time.monotonic()]
        return [(float(rate), int(begin) / 1e9, end) for (rate, begin, _), end in zip(told, ends) if float(rate) > 1]

    def replay(self):
        """Replays its recording: (inputs, None) if all states are the same, or (0, the difference)."""
        if not os.path.exists(self.recording):
            return 0, None
        again = subprocess.run([self.cluster.raftd, "replay", self.recording], stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True, check=False)
        good = re.search(r"every state is as recorded: (\d+) inputs", again.stdout)
        if again.returncode == 0 and good:
            return int(good.group(1)), None
        return 0, "\n".join(again.stdout.splitlines()[-5:])

    # ---- what it says ----

    def ask(self, method, path, body=None, timeout=6):
        """(status, object or text); None: no answer."""
        connection = http.client.HTTPConnection(self.real, CLIENT_PORT, timeout=timeout)
        try:
            token = self.cluster.token
            connection.request(method, path, body=body, headers={"Authorization": f"Bearer {token}"} if token else {})
            answer = connection.getresponse()
            text = answer.read().decode(errors="replace")
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()
        try:
            return answer.status, json.loads(text)
        except ValueError:
            return answer.status, text

    def status(self, timeout=2):
        answer = self.ask("GET", "/status", timeout=timeout)
        return answer[1] if answer and answer[0] == 200 and isinstance(answer[1], dict) else {}

    def ready(self):
        answer = self.ask("GET", "/readyz", timeout=2)
        return answer is not None and answer[0] == 200


class Cluster:
    def __init__(self, raftd, directory, namespaces):
        self.raftd, self.directory = raftd, directory
        self.options, self.shims = [], []  # for all of them
        self.first = 10 if namespaces else 127
        self.network, self.lock = take_network()
        self.members = []
        self.founders = []
        self.formed = self.has_names = False
        self.watched = None  # the first server of raftctl archive
        self.token = None  # of an administrator, if clients are checked
        with open(raftd, "rb") as program:
            code = program.read()
        self.sanitized = b"__asan_init" in code or b"__tsan_init" in code
        self.slow = 5 if self.sanitized else 1
        self.failpoints = sorted({name.decode() for name in re.findall(rb"failpoint:([a-z-]+)\0", code)})

    def address(self, kind, number):
        return f"{self.first}.{self.network}.{kind}.{number}"

    def add(self):
        member = Member(self, len(self.members) + 1)
        self.members.append(member)
        return member

    def found(self, count):
        self.founders = [self.members[i] for i in range(count)]
        for member in self.founders:
            member.in_cluster = True
            member.start()

    def routes(self):
        """For the links: each advertised address, and the address where its member listens."""
        return [((m.public(moved), port), m.number, (m.real, port))
                for m in self.members for moved in (0, 1) for port in (CLIENT_PORT, PEER_PORT)]

    def at(self, host):
        """The member with that address, as redirections name it."""
        number = int(re.findall(r"\d+", host)[-1])
        return self.members[number - 1] if 1 <= number <= len(self.members) else None

    def inside(self):
        return [m for m in self.members if m.in_cluster]

    def leader(self):
        """The member that reports to lead in the highest term; None: there is none."""
        leaders = [(s.get("term", 0), m.number, m) for m in self.inside() if m.runs() and not m.paused
                   for s in [m.status(0.3)] if s.get("role") == "leader"]
        return max(leaders)[2] if leaders else None

    def kill(self):
        for member in self.members:
            member.signal(signal.SIGCONT)
            member.end(signal.SIGKILL)

    # ---- what their logs say ----

    def error_lines(self):
        """Lines that no log may have: reports of sanitizers and assertions."""
        found = []
        for member in self.members:
            if os.path.exists(member.log):
                with open(member.log, errors="replace") as log:
                    found += [f"{os.path.basename(member.log)}: {line.strip()}" for line in log if ALARMS.search(line)]
        return found

    def leaders_of_terms(self):
        """{term: members that led it}"""
        led = {}
        for member in self.members:
            if os.path.exists(member.log):
                with open(member.log, errors="replace") as log:
                    for found in filter(None, map(LEADS.search, log)):
                        led.setdefault(int(found.group(1)), set()).add(member.number)
        return led
