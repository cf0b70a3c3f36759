"""What the console says about writes. Run by writes.sh, in which a leads and b is a learner."""
import base64
import datetime
import json
import re

from harness import (ENTER, ESCAPE, Cluster, browser, click, devtools, driver, enter, eventually, find, fits, go, has,
                     press, script, shows, submit, text, visit)

members = Cluster()
NEWEST = "#revisions details:first-child"


def lines_of(path):
    return [json.loads(line) for line in members.curl(path, "-H", "Accept: application/x-ndjson").splitlines()]


def line_of(key):
    return lines_of(f"/db/?prefix={key}&limit=1")[0]


def post(path, **fields):
    return json.loads(members.curl(path, data=json.dumps(fields).encode()))


def edit(key, value):
    go("#/keys?key=" + key)
    shows("#panel", rf"ETag\)\s+{line_of(key)['etag']}\s")
    click("Edit")
    script("""const area = document.querySelector('#value');
        area.value = arguments[0];
        area.dispatchEvent(new Event('input'));""", value)


def expand(selector):
    driver(find(selector) + "/click")


def intercept(pattern, handler):
    """`handler` is the source of a function that gets the next such request as `send`."""
    script(f"""const realFetch = window.fetch, pattern = new RegExp(arguments[0]);
        window.fetch = (url, options) => {{
            if (!pattern.test(url)) return realFetch(url, options);
            window.fetch = realFetch;
            return ({handler})(() => realFetch(url, options));
        }};""", pattern)


def lose_response(pattern):
    intercept(pattern, "async send => { await send(); throw new TypeError('Failed to fetch'); }")


def hold_request(pattern):
    intercept(pattern, "send => new Promise(resolve => window.release = () => resolve(send()))")


# ---- diffs ----

def conflict_in_a_long_line():
    hosts = [f"host-{i:02}.example.org" for i in range(30)]
    members.put("d/hosts", ",".join(hosts))
    edit("d/hosts", ",".join(hosts).replace("host-01", "mine-01"))
    members.put("d/hosts", ",".join([*hosts, "appended.example.org"]))
    submit("Not saved")
    shows("dialog .notice", r"Written at \d\d:\d\d:\d\d, by 127.0.0.1")
    assert text("#own del mark").split("\n") == ["host-01.example.org", ",appended.example.org"]
    assert text("#other ins mark") == ",appended.example.org"
    fits("long-line")
    assert "host-15" not in text("#own")
    expand("#own del .gap")
    shows("#own del", "host-15")
    expand("#other summary")
    shows("#other .value", "^" + ",".join([*hosts, "appended.example.org"]) + "$")
    submit("")


def everything_can_be_expanded():
    old = [f"line {i}" for i in range(300)]
    members.put("d/lines", "\n".join(old))
    edit("d/lines", "\n".join(line + "!" if i < 200 else line for i, line in enumerate(old)))
    click("Save…")
    shows("#review .gap.changed", "^300 more changed lines not shown$")
    fits("long-diff")
    expand("#review .gap.changed")
    shows("#review .gap", "^97 unchanged lines$")
    assert len(text("#review ins").split("\n")) == 200
    expand("#review .gap")
    shows("#review .diff", "line 299$")
    submit("")

    members.put("d/word", "short")
    edit("d/word", "x " * 3000 + "end")
    click("Save…")
    shows("#review .gap.changed", "^4,003 more changed characters$")
    expand("#review .gap")
    shows("#review ins", "x end$")
    submit("")


def distant_changes():
    old = [f"line {i}" for i in range(5000)]
    for separator, changed in ("\n", "#review ins"), (",", "#review ins mark"):
        members.put("d/far", "\ufeff" + separator.join(old))
        edit("d/far", separator.join([*old[:-1], "last"]))
        click("Save…")
        shows(changed, "last$")
        assert len(text(changed)) < 20 and text("#review del").startswith(r"\xef\xbb\xbf")
        submit("")


def edits_are_shortest():
    """All pairs of short lists, against the textbook's table."""
    wrong = script("""const lists = [[]];
        for (const list of lists) if (list.length < 5) lists.push(...[...'abc'].map(c => [...list, c]));
        const distance = (a, b) => a.reduce((row, x, i) => b.reduce((next, y, j) =>
            [...next, x === y ? row[j] : 1 + Math.min(row[j + 1], next[j])], [i + 1]),
            [0, ...b.map((_, j) => j + 1)]).at(-1);
        const without = (items, sign) => items.filter(item => item.sign !== sign);
        const text = items => items.map(item => item.text).join();
        return import(new URL('ui/edits.js', location.href)).then(({compare}) => lists.flatMap(a => lists.filter(b => {
            const {items} = compare(a, b, 10);
            return text(without(items, '+')) !== a.join() || text(without(items, '-')) !== b.join() ||
                without(items, ' ').length !== distance(a, b);
        }).map(b => [a, b])).slice(0, 3));""")
    assert not wrong, wrong


# ---- undo ----

def open_undo(prefix, pattern, position=1):
    row = f"#revisions details:nth-child({position})"
    visit(members.urls["b"] + "/ui#/history?prefix=" + prefix)
    shows(row, pattern)
    click("Undo…", row)


def rollback_after_a_later_change():
    members.put_many([f"{top}/{i:05}" for top in "az" for i in range(6000)] + ["m/x"])
    members.put("m/x", "later")
    open_undo("m/", "created", 2)
    shows("dialog .body button", "^Roll back to revision")
    expand("dialog .body button")
    shows("dialog", "12,001 keys will be deleted")
    click("Cancel")

    members.put_many([f"u/{name}" for name in "abc"] + ["unrelated"])
    members.curl("/db/?prefix=u/", "-X", "DELETE")
    before = lines_of("/history/?prefix=u/&limit=1")[0]["etag"] - 1
    members.put("u/b", "recreated")
    members.put("unrelated", "later")
    open_undo("u/", "3 deleted", 2)
    shows("dialog", "Nothing was undone")
    click(f"Roll back to revision {before}…")
    shows("dialog", f"Roll u/ back to revision {before}.*3 keys will be restored")
    submit("")
    assert [members.get(key) for key in ("u/a", "u/b", "u/c", "unrelated")] == [b"v", b"v", b"v", b"later"]


def lost_response_to_an_undo():
    members.curl("/db/?prefix=u/", "-X", "DELETE")
    open_undo("u/", "3 deleted")
    shows("dialog", "3 keys will be restored")
    lose_response("undo")
    submit("The outcome is unknown")
    restored = line_of("u/a")
    submit("")
    shows("#toast", "The first attempt had taken effect")
    assert line_of("u/a") == restored

    members.curl("/db/?prefix=u/", "-X", "DELETE")
    open_undo("u/", "3 deleted")
    shows("dialog", "3 keys will be restored")
    lose_response("undo")
    submit("The outcome is unknown")
    members.put("u/a", "changed again")
    submit("The first attempt may have taken effect")
    assert not re.search("Nothing was undone|Roll back", text("dialog"))
    click("Cancel")


def undo_asks_about_ttls():
    for answer, expected in ("Skip them", ["t/plain"]), ("Undo them too", ["t/plain", "t/session"]):
        members.put("t/plain", "1")
        members.put("t/session?ttl=1h", "1")
        members.curl("/db/?prefix=t/", "-X", "DELETE")
        open_undo("t/", "2 deleted")
        shows("dialog", r"1 key with a TTL or a lease\s+t/session")
        assert has("dialog footer .primary:disabled")
        click(answer)
        shows("dialog", f"{len(expected)} keys? will be restored")
        fits("undo-ttl")
        submit("")
        assert members.keys("t/") == expected
    assert line_of("t/session")["ttl"] == 3600


# ---- slow and lost responses ----

def cannot_leave_until_released():
    shows("dialog footer", "can no longer be cancelled")
    before = text("dialog")
    assert has("dialog footer button[type=button]:disabled")
    press(ESCAPE)
    press(ESCAPE)
    assert text("dialog[open]") == before
    script("window.release()")
    eventually("the dialogue has closed", lambda: not has("dialog"))


def slow_writes():
    members.put("s/slow", "old")
    edit("s/slow", "new")
    submit("Saving makes")
    intercept("txn", """async send => {
        const error = 'etcdserver: request timed out';
        await send();
        return new Response(JSON.stringify({error, code: 14, message: error}), {status: 503});
    }""")
    submit("The outcome is unknown")
    click("Back")
    submit("Saving makes")
    click("Save", "dialog")
    eventually("it is no conflict", lambda: not has("dialog"))

    edit("s/slow", "newer")
    submit("Saving makes")
    hold_request("txn")
    click("Save", "dialog")
    cannot_leave_until_released()
    shows("#panel .value", "newer")
    click("Delete", "#panel")
    hold_request("txn")
    click("Delete", "dialog")
    cannot_leave_until_released()
    shows("#toast", "Deleted s/slow")


def rights_of(name):
    return next(user["rights"] for user in json.loads(members.curl("/users"))["users"] if user["name"] == name)


def lost_tokens():
    go("#/users")
    click("Add user")
    enter("#name", "lost")
    enter("#rights", "read:a/")
    lose_response("users/add")
    submit("its token is lost")
    assert "safe to retry" not in text("dialog")
    click("Cancel")
    click("Rotate")
    lose_response("users/rotate")
    submit("that token is lost")
    assert "safe to retry" not in text("dialog")
    click("Cancel")


def failed_save_of_permissions():
    click("Permissions")
    enter("#rights", "read:b/")
    intercept("users/revoke", """async () =>
        new Response('{"error":"no_leader","message":"no leader"}', {status: 503})""")
    submit("Nothing was changed")
    assert rights_of("lost") == ["read:a/"]
    lose_response("users/revoke")
    submit("this part was saved: the grant of read:b/")
    enter("#rights", "read:a/")
    submit("")
    assert rights_of("lost") == ["read:a/"]


def token_stays():
    click("Add user")
    enter("#name", "kept" + ENTER)
    shows("dialog", "shown only once")
    token = script("return document.querySelector('#new-token').value")
    for key in ENTER, ESCAPE, ESCAPE, ESCAPE:
        press(key)
    devtools("Browser.grantPermissions", permissions=["clipboardReadWrite"])
    click("Copy", "dialog[open]")
    shows("dialog", "Copied")
    assert script("return navigator.clipboard.readText()") == token
    submit("")


# ---- TTLs and leases ----

def seconds_left():
    return int(shows("#time-left", r"^(\d+) s$")[1])


def ttls():
    members.put("e/key?ttl=100", "1")
    edit("e/key", "2")
    submit("Saving restarts the TTL: the key will expire 100 seconds later")
    click("Back")
    enter("#ttl", "\ue003")
    submit("The key will never expire")
    click("Back")
    enter("#ttl", "110")
    submit("")
    shows("#panel .value", "2")
    eventually("the time left is that of the new TTL", lambda: seconds_left() > 100)
    first = seconds_left()
    eventually("it counts down", lambda: seconds_left() < first)

    members.put("e/key?ttl=1h", "2")
    go("#/history?key=e/key")
    shows(NEWEST, "The value is unchanged.*TTL: 110 seconds → 3,600 seconds")
    members.curl("/db/e/key", "-X", "DELETE")
    visit(script("return location.href"))
    shows(NEWEST, "deleted")
    click("Restore old value…", NEWEST)
    submit("")
    assert line_of("e/key")["ttl"] == 3600


def lease_ends_during_an_edit():
    lease = post("/v3/lease/grant", TTL=600)["ID"]
    post("/v3/kv/put", key=base64.b64encode(b"e/held").decode(), lease=lease)
    edit("e/held", "mine")
    shows("#time-left", "min")
    post("/v3/lease/revoke", ID=lease)
    submit("Recreate")
    shows("dialog", "Deleted at.*no longer has its lease.*will expire 600 seconds later")
    click("Back")
    assert "keeps its lease" not in text("dialog")
    submit("")
    assert line_of("e/held").items() >= {"value": "mine", "ttl": 600}.items()
    visit(members.urls["b"] + "/ui#/history?key=e/held")
    shows("#revisions", "The key had a lease.*The key got a lease")


# ---- searches ----

def searches():
    long_name = "shop/orders/" + "x" * 150
    members.put_many(["shop/orders/o1234", "shop/orders/o99", "shop/orders/promo1234",
                      long_name + "-one", long_name + "-two"])
    for typed in "shop/orders/o1234", "Orders/o123":
        visit(members.urls["b"] + "/ui#/keys?prefix=shop/orders/")
        shows("#list", "o99")
        enter("#search", typed + ENTER)
        shows("#list", r"^o1234\s+v\s+1 B$")
    go("#/keys?prefix=shop/orders/")
    shows("#list", "-two")
    assert script("return [...document.querySelectorAll('#list .name')].every(e => e.scrollWidth <= e.clientWidth)")

    second = datetime.datetime.fromisoformat(lines_of("/history/?prefix=shop/&limit=1")[0]["time"][:19] + "+00:00")
    go("#/history?prefix=shop/")
    shows(NEWEST, "5 created")
    script("for (const id of ['since', 'until']) document.getElementById(id).value = arguments[0]",
           second.astimezone().strftime("%Y-%m-%dT%H:%M:%S"))
    click("Show", "form")
    eventually("the address has the times", lambda: "until=" in script("return location.hash"))
    shows(NEWEST, "5 created")


# ---- the end of a session ----

def sign_in(token):
    shows("main", "^Sign in")
    assert not has("dialog")
    enter("#token", token + ENTER)


def dialogues_end_with_their_session():
    admin, ann, bob = (post("/users/add", name=name, rights="admin")["token"] for name in ("admin", "ann", "bob"))
    members.options = ("-u", ":" + admin)
    post("/users/checks", on=True)
    sign_in(ann)
    edit("u/a", "a draft")
    ann = post("/users/rotate", name="ann")["token"]
    post("/users/rotate", name="ann", finish=True)
    sign_in(ann)
    shows("dialog[open]", "Edit key")
    assert script("return document.querySelector('#value').value") == "a draft"
    post("/users/remove", name="ann")
    sign_in(bob)
    shows("#user", "^bob")
    assert not has("dialog")


with browser():
    visit(members.urls["b"] + "/ui")
    conflict_in_a_long_line()
    everything_can_be_expanded()
    distant_changes()
    edits_are_shortest()
    rollback_after_a_later_change()
    lost_response_to_an_undo()
    undo_asks_about_ttls()
    slow_writes()
    lost_tokens()
    failed_save_of_permissions()
    token_stays()
    ttls()
    lease_ends_during_an_edit()
    searches()
    dialogues_end_with_their_session()
