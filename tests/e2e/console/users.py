"""The tab Users. Run by users.sh."""
import json
import os
import subprocess

from harness import ENTER, Cluster, browser, click, enter, eventually, fits, has, raftd, script, shows, submit, visit

members = Cluster()
TABLE = "[aria-label='Users']"
ODD_NAME = "<img src=x>\u202e\n"


def status_of(token, path):
    command = ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "-u", ":" + token, members.urls["a"] + path]
    return int(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def etcd(call, **fields):
    members.curl("/v3/auth/" + call, data=json.dumps(fields).encode())


def act(label, name):
    enter("#search", name)
    shows(TABLE + " tbody", "^[^\n]*" + name)
    click(label, TABLE)


def take_token():
    submit("I have saved it")
    token = script("return document.querySelector('#new-token').value")
    fits("token")
    submit("")
    return token


def add(name, permissions):
    click("Add user")
    enter("#name", name)
    enter("#rights", permissions)
    return take_token()


def etcds_users():
    etcd("user/add", name=ODD_NAME, password="p")
    etcd("role/add", name="<i>r")
    etcd("role/grant", name="<i>r", perm={"permType": "READ", "key": "YQ==", "range_end": "Yw=="})
    etcd("user/grant", user=ODD_NAME, role="<i>r")


def enabling_auth(web, ops):
    click("Enable authentication")
    enter("#admin-token", web)
    submit("would lock you out")
    enter("#admin-token", ops)
    click("Enable", "dialog")
    shows("#user", "^ops")
    shows("main", "Disable authentication")
    assert status_of("", "/status") == 401


def changes(web):
    act("Permissions", "web")
    enter("#rights", "write:app/ read:a*")
    submit("is not a wildcard")
    enter("#rights", "write:%61pp/, read:new/")
    submit("")
    shows(TABLE, r"write:app/\s+read:new/\s+none")
    assert [status_of(web, "/db/" + key) for key in ("new/a", "config/a")] == [404, 403]

    act("Limits", "web")
    enter("#requests", "100")
    enter("#write_bytes", "1M")
    submit("")
    shows(TABLE, r"100 requests/s\s+1 MiB/s\s.* ago")

    act("Rotate", "web")
    newer = take_token()
    shows(TABLE, r"2 tokens\s+old token used .* ago")
    assert [status_of(token, "/status") for token in (web, newer)] == [200, 200]
    visit(members.urls["b"] + "/ui#/users")
    shows(TABLE, r"<img src=x>\\xe2\\x80\\xae\\x0a.*password.*role <i>r\s+read:\[a,c\).*ops.*web")
    assert not has("main img, main i")
    fits("users")
    act("Revoke old token", "web")
    submit("")
    assert [status_of(token, "/status") for token in (web, newer)] == [401, 200]

    act("Remove", "web")
    submit("")
    shows(TABLE, "No matching users")
    assert status_of(newer, "/status") == 401


def log_in(name, password):
    enter("#login-name", name)
    enter("#password", password + ENTER)


def passwords(ops):
    password = " pä:ss \"word\" "

    def as_ops(call, **fields):
        members.curl("/v3/auth/" + call, "-u", ":" + ops, data=json.dumps(fields).encode())

    as_ops("user/add", name="zoë:1", password=password)
    as_ops("user/grant", user="zoë:1", role="root")
    click("Sign out")
    log_in("zoë:1", "wrong")
    shows("main", "The user name or the password is wrong")
    assert script("return [...document.querySelectorAll('input')].map(e => e.value)") == ["zoë:1", "", ""]
    fits("sign-in")
    log_in("zoë:1", password)
    shows("#user", "^zoë:1")
    assert add("by-password", "read")
    kept = script("""return JSON.stringify([sessionStorage, localStorage, document.cookie, location.href,
        [...document.querySelectorAll('input')].map(e => e.value)])""")
    assert "raftd-token" in kept and "word" not in kept.replace("by-password", ""), kept
    visit(members.urls["b"] + "/ui#/users")
    shows("#user", "^zoë:1")

    as_ops("user/changepw", name="zoë:1", password="new")
    shows("main", "^Sign in.*may have expired")
    log_in("zoë:1", "new")
    shows("#user", "^zoë:1")
    click("Sign out")
    enter("#token", ops + ENTER)
    shows("#user", "^ops")
    as_ops("user/delete", name="zoë:1")


def set_password(name, password):
    act("Password", name)
    enter("#new-password", password)
    enter("#repeated-password", password)


def logs_in(name, password):
    """With raftctl, at the leader."""
    command = [os.path.dirname(raftd) + "/raftctl", "-servers", members.urls["a"], "-user", name, "user", "list"]
    return subprocess.run(command, env={"RAFTCTL_PASSWORD": password}, capture_output=True, check=False).returncode == 0


def setting_passwords(ops):
    name, first, second = "zoë@shop", " pä:ß \"\\€ ", "second"
    add(name, "admin")
    set_password(name, first)
    fits("password")
    enter("#repeated-password", "another")
    submit("do not match")
    enter("#repeated-password", first)
    submit("")
    shows(TABLE, "token, password")
    assert logs_in(name, first)

    click("Sign out")
    log_in(name, first)
    set_password(name, second)
    shows("dialog", "you will have to sign in again")
    submit("")
    log_in(name, second)
    shows("#user", "^" + name)
    assert not logs_in(name, first)

    click("Sign out")
    enter("#token", ops + ENTER)
    set_password(name, "x" * 73)
    submit("exceeds 72 bytes")
    click("Remove password…", "dialog")
    shows("dialog", "Remove the password of " + name)
    submit("")
    shows(TABLE, r"token\s+admin")
    assert not logs_in(name, second)

    members.curl("/v3/auth/user/add", "-u", ":" + ops, data=b'{"name":"certified","options":{"no_password":true}}')
    set_password("certified", second)
    submit("cannot have a password")
    click("Cancel", "dialog")


def own_user():
    act("Remove", "ops")
    submit("would lock you out")
    click("Cancel", "dialog")
    click("Disable authentication")
    click("Disable", "dialog")
    eventually("authentication is disabled", lambda: status_of("", "/status") == 200)
    shows("main", "Authentication is disabled")


with browser():
    visit(members.urls["b"] + "/ui#/users")
    shows("main", "Authentication is disabled.*There are no users")
    fits("no-users")
    web_token, ops_token = add("web", "write:app/ read:config/"), add("ops", "admin")
    etcds_users()
    enabling_auth(web_token, ops_token)
    changes(web_token)
    passwords(ops_token)
    setting_passwords(ops_token)
    own_user()
