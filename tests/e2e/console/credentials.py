"""Tokens with a lifetime, and signing out. Run by credentials.sh."""
import datetime
import json
import subprocess
import time

from harness import (ENTER, Cluster, browser, click, devtools, enter, eventually, fits, has, script, shows, slow,
                     submit, visit)

members = Cluster()
TABLE = "[aria-label='Users']"
USERS_TAB = members.urls["b"] + "/ui#/users"
HOUR, DAY = 3600, 86400


def post(path, **fields):
    return json.loads(members.curl(path, data=json.dumps(fields).encode()))


def statuses_of(token):
    return [int(subprocess.run(["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "-H",
                                "Authorization: Bearer " + token, members.urls[name] + "/user"],
                               stdout=subprocess.PIPE, check=True).stdout) for name in "ab"]


def stored_token():
    return script("return sessionStorage.getItem('raftd-token')")


def assert_lifetime(seconds, field, since):
    user = next(user for user in json.loads(members.curl("/users"))["users"] if user["name"] == "ci")
    issued = datetime.datetime.fromisoformat(user[field]).timestamp() - seconds
    assert since - 1 <= issued <= time.time() + 1, user


def act(label, name):
    enter("#search", name)
    shows(TABLE + " tbody", "^" + name)
    click(label, TABLE)


def take_token(about_expiry):
    submit("I have saved it")
    shows("dialog", about_expiry)
    submit("")


def lifetimes():
    since = time.time()
    click("Add user")
    enter("#name", "ci")
    enter("#ttl", "2")
    script("document.querySelector('#ttl-unit').value = arguments[0]", HOUR)
    fits("add-user")
    take_token(r"It expires at .*\d:\d\d")
    assert_lifetime(2 * HOUR, "expires", since)
    shows(TABLE, r"token\s+until ")

    for amount, seconds in ("", 2 * HOUR), ("3", 3 * DAY):
        act("Rotate", "ci")
        shows("dialog", "The old token is valid until .*, or until you revoke it")
        enter("#ttl", amount)
        take_token("It expires at")
        assert_lifetime(seconds, "new_token_expires", since)
        shows(TABLE, "old token until .*new token until ")
        fits("expiries")
        act("Revoke new token", "ci")
        submit("")
    act("Rotate", "ci")
    enter("#ttl", "0")
    take_token("It does not expire")


def ignored_lifetime():
    """A leader of release 0.9.0 responds as if the request had no ttl."""
    script("""const send = fetch;
        window.fetch = (url, options) => send(url, {...options, body: options.body?.replace(/,"ttl":\\d+/, '')});""")
    click("Add user")
    enter("#name", "permanent")
    enter("#ttl", "1")
    submit("ignored the lifetime")
    assert not has("#new-token")
    click("Cancel", "dialog")


def expiry():
    token = post("/users/add", name="brief", rights="read", ttl=2 * slow)["token"]
    visit(USERS_TAB)
    enter("#token", token + ENTER)
    shows("#user", "^brief")
    shows("main", "^Sign in.*This token has expired")
    visit(USERS_TAB)
    enter("#token", token + ENTER)
    shows("main", "^Sign in.*This token has expired")
    enter("#token", ops + ENTER)
    shows(TABLE, r"brief.*token\s+expired\s+\d")
    fits("expired")
    act("Rotate", "brief")
    shows("dialog", "The old token has expired")
    enter("#ttl", "1")
    take_token("It expires at")
    shows(TABLE, r"brief\s+store\s+token\s+until ")


def log_in():
    enter("#login-name", "jane")
    enter("#password", "pw" + ENTER)
    shows("#user", "^jane")
    return stored_token()


def sign_out(heading):
    click("Sign out")
    shows("main", heading)
    assert stored_token() is None


def signing_out():
    sign_out(r"^Sign in\s+User name")
    assert statuses_of(ops) == [200, 200]

    first = log_in()
    assert statuses_of(first) == [200, 200]
    sign_out(r"^Sign in\s+User name")
    eventually("both members reject the login", lambda: statuses_of(first) == [401, 401])
    second = log_in()
    assert [statuses_of(first), statuses_of(second)] == [[401, 401], [200, 200]]

    devtools("Network.enable")
    devtools("Network.setBlockedURLs", urls=["*/user/sign-out"])
    sign_out("^The login may still be valid.*did not respond")
    fits("sign-out-failed")
    assert statuses_of(second) == [200, 200]
    click("Sign in again")
    shows("main", r"^Sign in\s+User name")


ops = post("/users/add", name="ops", rights="admin")["token"]
post("/v3/auth/user/add", name="jane", password="pw")
members.options = ("-u", ":" + ops)
post("/users/checks", on=True)
with browser():
    visit(USERS_TAB)
    enter("#token", ops + ENTER)
    lifetimes()
    ignored_lifetime()
    click("Sign out")
    shows("main", "^Sign in")
    expiry()
    signing_out()
