"""For passwords.sh: raftctl's prompt on a pseudo-terminal. Arguments: raftctl, and root's password."""
import fcntl
import os
import select
import signal
import subprocess
import sys
import termios

raftctl, password = sys.argv[1:]
PATIENCE_S = 120


class Prompt:
    def __init__(self, *arguments, value=b""):
        self.master, self.slave = os.openpty()
        self.original = termios.tcgetattr(self.slave)
        self.process = subprocess.Popen([raftctl, "-user", "root", *arguments], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, preexec_fn=self.take_terminal)
        self.value = value
        self.expect(b"Password for root: ")

    def take_terminal(self):
        os.setsid()
        fcntl.ioctl(self.slave, termios.TIOCSCTTY, 0)
        for number in signal.SIGINT, signal.SIGQUIT:  # a shell ignores them in background jobs
            signal.signal(number, signal.SIG_DFL)

    def expect(self, text):
        shown = b""
        while len(shown) < len(text):
            assert select.select([self.master], [], [], PATIENCE_S)[0], shown
            shown += os.read(self.master, len(text) - len(shown))
        assert shown == text, shown

    def type(self, text):
        os.write(self.master, text.encode())

    def ends(self, status):
        output = self.process.communicate(self.value, PATIENCE_S)[0]
        assert self.process.returncode == status, self.process.returncode
        self.expect(b"\r\n")
        assert termios.tcgetattr(self.slave) == self.original
        return output


p = Prompt("put", "typed", value=b"from a pipe")
p.type(password + "\n")
p.ends(0)

# Ctrl-Z cannot stop an orphaned process group, so the second prompt follows at once.
p = Prompt("get", "typed")
p.type("half\x1a")
p.expect(b"\r\nPassword for root: ")
p.type(password + "\n")
assert p.ends(0).strip() == b"from a pipe"

# The cluster asks for credentials, so -user is no filter.
p = Prompt("history", "by-ops")
p.type(password + "\n")
assert b" ops " in p.ends(0)

for keys, status in ("half\x03", -signal.SIGINT), ("\x04", 2), ("wrong\n", 2):
    p = Prompt("history")
    p.type(keys)
    p.ends(status)

p = Prompt("get", "typed")
p.process.terminate()
p.ends(-signal.SIGTERM)


def new_password(first, second, status):
    p = Prompt("user", "passwd", "ops")
    p.type(password + "\n")
    p.expect(b"\r\nNew password for ops: ")
    p.type(first + "\n")
    if second is not None:
        p.expect(b"\r\nRepeat the new password for ops: ")
        p.type(second + "\n")
    p.ends(status)


# passwords.sh checks that only the first of these has an effect.
new_password("typed twíce", "typed twíce", 0)
new_password("one", "another", 64)
new_password("", None, 64)
