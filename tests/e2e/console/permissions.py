"""Tokens, a leader that the browser does not trust, and the tab Activity. Run by permissions.sh.

Further arguments: the hash of the one key that the browser trusts, and the process ids of b and c.
"""
import os
import signal
import sys

from harness import (ENTER, Cluster, browser, click, directory, enter, fits, go, has, script, shows, submit, text,
                     visit)

trusted_key, pid_of_b, pid_of_c = sys.argv[5], int(sys.argv[6]), int(sys.argv[7])
members = Cluster("https", ["--cacert", directory + "/ca.crt", "-H", "Authorization: Bearer token-of-root"])
CONSOLE = members.urls["b"] + "/ui"


def signing_in():
    visit(CONSOLE + "#/keys")
    enter("#token", "wrong" + ENTER)
    shows("main", "does not accept this token")
    fits("sign-in")
    enter("#token", " token-of-web " + ENTER)
    shows("#user", "web")
    visit(CONSOLE + "#/keys")
    shows("#user", "web")
    assert script("return localStorage.length + document.cookie.length") == 0


def permissions():
    shows("#list", "^app/$")
    click("app/")
    click("colour")
    shows("#panel", "read-only.*blue")
    assert not {"Edit", "Delete", "New key", "Delete directory"} & set(text("button").split("\n"))
    go("#/keys?prefix=app/own/")
    click("New key")
    enter("#key", "elsewhere")
    submit("web may write only keys that begin with app/own/")
    enter("#key", "app/own/note")
    submit("")
    go("#/history?prefix=app/own/")
    shows("#revisions", r"app/own/note\s+web\s+127.0.0.1")
    go("#/history")
    shows("main", "web may not read all of these keys.*app/")
    click("Activity")
    shows("main", "^Activity.*web lacks the admin permission")
    click("Users")
    shows("main", "^Users.*web lacks the admin permission")


def untrusted_leader():
    click("Cluster")
    shows("#problems", r"^warning\s+b: the certificate expires at 2\d{3}-")
    shows("#members", r"^a\s+leader\s+healthy.*Certificate expires.*\nc\s+learner\s+unknown")
    shows("#reach", "cannot reach a and c.*may not trust")
    assert not has(".member.bad")
    fits("untrusted")


def activity():
    click("Sign out")
    enter("#token", "token-of-root" + ENTER)
    click("Activity")
    members.put("lock/%3Cb%3Ebackup?ttl=1h", "<i>me</i>")
    members.put_many(f"bulk/{i}" for i in range(5000))
    shows("[aria-label='Leases and keys with a TTL']", r"lock/<b>backup.* of 60 min")
    members.put("lock/token?ttl=1h", "hunter2")
    shows("[aria-label=Locks]", r"<i>me</i>.*token\s+•+\s*Show")
    click("Show")
    shows("[aria-label=Locks]", "hunter2")
    shows("[aria-label='By user']", "root")
    shows("[aria-label='By client']", "127.0.0.1")
    shows("[aria-label='Slow requests']", r"root.*\d m?s")
    members.put("app/colour", "red")
    shows("[aria-label='By prefix']", "app/")
    fits("activity")

    os.kill(pid_of_c, signal.SIGTERM)
    shows("#activity", "Statistics for c are missing")
    click("Cluster")
    shows("#problems", r"^critical\s+c is down.*It is not responding to b")


def revocation():
    with open(directory + "/users", encoding="ascii") as file:
        others = [line for line in file if not line.startswith("root")]
    with open(directory + "/users", "w", encoding="ascii") as file:
        file.writelines(others)
    os.kill(pid_of_b, signal.SIGHUP)
    shows("main", "^Sign in.*does not accept this token")


members.put("app/colour", "blue")
members.put("secret", "1")
with browser("--ignore-certificate-errors-spki-list=" + trusted_key):
    signing_in()
    permissions()
    untrusted_leader()
    activity()
    revocation()
