"""Changes of the user while the console is open. Run by diagnoses.sh, with the process id of b."""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys

from harness import ENTER, Cluster, browser, click, enter, eventually, fits, go, has, script, shows, text, visit

pid_of_b = int(sys.argv[5])
members = Cluster()
WRONG_CAUSES = "cannot reach|firewall|not responding|is down"


def post(path, **fields):
    return json.loads(members.curl(path, data=json.dumps(fields).encode()))


def sign_in(token):
    visit(members.urls["b"] + "/ui#/cluster")
    script("sessionStorage.clear()")
    visit(members.urls["b"] + "/ui#/cluster")
    enter("#token", token + ENTER)
    shows("#headline", "All 2 members are healthy")


@contextlib.contextmanager
def application(name, token):
    """Another client of the user takes its whole allowance at that member."""
    command = ["curl", "-s", "-Z", "--parallel-immediate", "-u", ":" + token, members.urls[name] + "/db/k[1-100000]"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as curl:
        try:
            yield
        finally:
            curl.terminate()


def blames_the_limit(names):
    for tab in "Cluster", "Events", "Backups":
        click(tab)
        page = shows("body", rf"^.*{names} rejected the console's requests[^\n]*limit.*$")[0]
        assert not re.search(WRONG_CAUSES, page), page


def rate_limit():
    token = post("/users/add", name="busy", rights="admin")["token"]
    sign_in(token)
    post("/users/limit", name="busy", requests=10)
    with application("a", token):
        blames_the_limit("a")
    with application("b", token):
        blames_the_limit("b")
    post("/users/limit", name="busy", requests=1)  # less than one poll needs
    shows("#state", "The state of the cluster is unknown")
    blames_the_limit("a and b")
    fits("limited")
    post("/users/limit", name="busy", requests=0)
    shows("#state", "All 2 members are healthy")
    eventually("the banner is gone", lambda: not has("#banner .notice"))


def password_change():
    post("/v3/auth/user/add", name="jane", password="pw")
    sign_in(ops)
    click("Sign out")
    enter("#login-name", "jane")
    enter("#password", "pw" + ENTER)
    shows("#user", "^jane")
    post("/v3/auth/user/changepw", name="jane", password="other")
    shows("main", "^Sign in")
    assert re.match("Your login has ended.*password", text("[role=alert]")), text("[role=alert]")


def grant_and_revocation():
    sign_in(post("/users/add", name="web", rights="read:other/")["token"])
    for tab, right, denied, granted in [
            ("keys?key=app/colour", "read:app/", "Permission denied", "blue"),
            ("history?prefix=app/", "read:app/", "may not read", "app/colour"),
            ("users", "admin", "Permission denied", "Add user")]:
        go("#/" + tab)
        shows("main", denied)
        post("/users/grant", name="web", rights=right)
        shows("main", granted)
        post("/users/revoke", name="web", rights=right)
        shows("main", denied)
        eventually("what it has shown is gone", lambda gone=granted: gone not in text("main"))


def revocation_without_home():
    """The page reads from a after b has stopped."""
    sign_in(post("/users/add", name="reader", rights="read:app/,read:other/")["token"])
    go("#/keys?key=app/colour")
    shows("#panel", "blue")
    os.kill(pid_of_b, signal.SIGTERM)
    shows("#banner", "served this page is not responding")
    post("/users/revoke", name="reader", rights="read:app/")
    eventually("the value is gone", lambda: "blue" not in text("main"))


members.put("app/colour", "blue")
ops = post("/users/add", name="ops", rights="admin")["token"]
members.options = ("-u", ":" + ops)
post("/users/checks", on=True)
with browser():
    rate_limit()
    password_change()
    grant_and_revocation()
    revocation_without_home()
