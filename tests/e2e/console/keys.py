"""The tabs Keys and History. Run by keys.sh, in which a leads and b is a learner."""
import base64
import json
import re

from harness import (CONTROL, DOWN, ENTER, ESCAPE, Cluster, browser, click, driver, enter, eventually, find, fits, go,
                     has, press, script, shows, submit, text, visit)

members = Cluster()
DIRECT = members.urls["b"] + "/ui"
TUNNEL = DIRECT.replace("localhost", "alias.localhost")  # from there the console asks no other member
MARKUP = "<img src=x><b>bold</b>"


def line_of(key):
    return json.loads(members.curl(f"/db/?prefix={key}&limit=1", "-H", "Accept: application/x-ndjson"))


def open_key(key, pattern):
    go("#/keys?key=" + key)
    shows("#panel", pattern)


def folders_pages_and_search():
    members.put_many([f"many/{i:04}" for i in range(250)] + [f"deep/{i}/x/{j}" for i in range(3) for j in range(200)])
    visit(TUNNEL + "#/keys")
    shows("#list", r"^deep/\s+many/$")
    click("many/")
    shows("#list", r"^0000\s.*\n0099\s[^0]*$")
    click("Next")
    shows("#list", r"^0100\s.*\n0199\s")
    click("Next")
    shows("#pager", "50 keys on this page")
    click("Previous")
    shows("#list", r"^0100\s")
    visit(script("return location.href"))
    shows("#list", r"^0100\s")

    click("Keys", ".crumbs")
    shows("#list", "^deep/")
    press("/")
    assert script("return document.activeElement.id") == "search"
    enter("#search", "X/199")
    shows("#list", r"^deep/0/x/199\s.*deep/1/x/199\s.*deep/2/x/199\s[^/]*$")
    driver(find("#list a") + "/value", text=DOWN + ENTER)
    shows("#panel", "^deep/1/x/199")
    fits("search")


def values():
    members.put("v/%3Ci%3Ek%C3%A4se%FF%E2%80%AE", MARKUP)
    members.put("v/json", '{"id":12345678901234567890,"list":[]}')
    members.put("v/binary", b"\x89PNG\x00\xff")
    members.put("v/" + "long" * 100, "x" * 300000)
    go("#/keys?prefix=v/")
    click(r"<i>käse\xff\xe2\x80\xae")
    shows("#panel .value", f"^{MARKUP}$")
    assert not has("main img, main .name *, main .value *")
    click("json")
    shows("#panel .value", r'^{\n  "id": 12345678901234567890,\n  "list": \[\]\n}$')
    click("binary")
    shows("#panel .value", r"89 50 4e 47 00 ff +\.PNG\.\.")
    open_key("v/" + "long" * 100, "The display is truncated")
    fits("long")
    click("Close")
    shows("#list", MARKUP)
    fits("list")

    click("json")
    members.put("v/json", "changed elsewhere")
    shows("#panel .value", "changed elsewhere")
    members.put("v/new?ttl=1h", "1")
    shows("#list", r"new\s+1\s+ttl 60 min")
    members.curl("/db/?prefix=v/json", "-X", "DELETE")
    shows("#panel", "Key not found")


def editing():
    go("#/keys?prefix=app/")
    click("New key")
    enter("#key", "app/colour")
    enter("#value", "blü" + CONTROL + ENTER)
    submit("")
    shows("#panel", "app/colour.*by 127.0.0.1.*blü")
    assert members.get("app/colour") == "blü".encode()

    click("New key")
    enter("#key", "app/colour")
    submit("Not saved: this key already exists")
    click("Back")
    click("Cancel")

    click("Edit")
    enter("#value", "mine")
    members.put("app/colour", "theirs")
    submit("Not saved: the key was changed")
    shows("dialog .diff", "theirs\nmine")
    assert members.get("app/colour") == b"theirs"
    fits("conflict")
    submit("")
    assert members.get("app/colour") == b"mine"

    shows("#panel .value", "mine")
    click("Delete", "#panel")
    members.put("app/colour", "again")
    submit("Not deleted")
    assert members.get("app/colour") == b"again"
    submit("")
    assert members.keys("app/") == []


def edits_keep_the_rest():
    for value in b"\xef\xbb\xbfone\r\ntwo\r\n", b"one\r\ntwo\n", b"\x00\xff":
        members.put("app/exact", value)
        before = line_of("app/exact")["etag"]
        open_key("app/exact", rf"ETag\)\s+{before}\s")
        click("Edit")
        submit("")
        assert line_of("app/exact")["etag"] > before and members.get("app/exact") == value

    lease = json.loads(members.curl("/v3/lease/grant", data=b'{"TTL":3600}'))["ID"]
    put = {"key": base64.b64encode(b"app/held").decode(), "lease": lease}
    members.curl("/v3/kv/put", data=json.dumps(put).encode())
    open_key("app/held", "Lease TTL")
    click("Edit")
    enter("#value", "still held")
    submit("")
    assert line_of("app/held")["lease_ttl"] == 3600


def proxy_fails_after_write():
    members.put("app/proxied", "old")
    open_key("app/proxied", "old")
    click("Edit")
    enter("#value", "new")
    script("""const realFetch = window.fetch;
        window.fetch = async (url, options) => {
            const response = await realFetch(url, options);
            if (!url.endsWith('/txn')) return response;
            window.fetch = realFetch;
            return new Response('upstream connect error', {status: 503});
        };""")
    submit("status 503. The outcome is unknown")
    written = line_of("app/proxied")
    assert written["value"] == "new"
    submit("")
    assert line_of("app/proxied") == written


def folder_deletion():
    go("#/keys?prefix=deep/")
    click("Delete directory")
    submit("Delete 600 keys")
    members.put("deep/late", "1")
    submit("Not deleted")
    assert len(members.keys("deep/")) == 601
    submit("")
    assert members.keys("deep/") == [] and len(members.keys("many/")) == 250


def writes_that_need_the_leader():
    open_key("v/new", "TTL")
    click("Edit")
    enter("#value", "forwarded")
    submit("")
    assert line_of("v/new").items() >= {"value": "forwarded", "ttl": 3600}.items()

    visit(DIRECT + "#/keys?key=v/new")
    click("Edit")
    enter("#value", "2")
    submit("")
    assert line_of("v/new").items() >= {"value": "2", "ttl": 3600}.items()


def history():
    newest = "#revisions details:first-child"
    click("History", "#tabs")
    enter("#search", "deep/" + ENTER)
    shows(newest, r"601 deleted\s+deep/0/x/0 and 600 others\s+127.0.0.1.*More keys")
    click("Undo…", newest)
    submit("601 keys will be restored")
    assert members.keys("deep/") == []
    fits("undo")
    submit("")
    assert len(members.keys("deep/")) == 601
    shows(newest, "601 created")

    members.put("h/config", '{"a":1,"b":"old"}')
    members.put("h/config", '{"a":1,"b":"<b>new</b>"}')
    go("#/history?key=h/config")
    shows(newest + " del", '^  "b": "old"$')
    shows(newest + " ins", '^  "b": "<b>new</b>"$')
    fits("history")
    click("Restore old value…", newest)
    shows("dialog", "Edit key")
    submit("")
    assert members.get("h/config") == b'{"a":1,"b":"old"}'

    members.put("h/other", "1")
    go("#/history?prefix=h/")
    shows(newest, "created.*h/other")
    click("Roll back to here…", "#revisions details:nth-child(2)")
    submit("1 key will be deleted")
    members.put("h/late", "1")
    submit("Nothing was undone")
    assert members.keys("h/") == ["h/config", "h/late", "h/other"]
    submit("")
    assert members.keys("h/") == ["h/config"]


def review():
    good, bad = '{\n"a": 1,\n"b": true\n}', '{\n"a": 1,\n"b": ture\n}'
    members.put("r/config", good)
    open_key("r/config", "true")
    click("Edit")
    enter("#value", bad + CONTROL + ENTER + ENTER)
    shows("dialog", 'invalid JSON.*at line 3: put the value in double quotes.*"b": true\n"b": ture')
    fits("invalid")
    press(ESCAPE)
    press(ESCAPE)
    driver("/alert/dismiss")
    assert script("const e = document.activeElement; return [e.value, e.selectionStart]") == [bad, bad.index('"b"')]

    enter("#value", good.replace("1", "2"))
    enter("#ttl", "600")
    click("Save…")
    shows("#review", '"a": 1,\n +"a": 2,.*TTL: none → 600 seconds')
    assert not has("dialog .notice") and members.get("r/config") == good.encode()
    fits("review")
    click("Back")
    enter("#value", bad)
    click("Save…")
    shows("dialog footer", "Save invalid JSON")
    submit("")
    assert members.get("r/config") == bad.encode()

    shows("#panel", "ture")
    click("Edit")
    click("Save…")
    shows("#review", "unchanged")
    assert not has("dialog .notice")
    members.put("r/config", good)
    submit("Not saved")
    shows("dialog", "changed concurrently.*Replace valid JSON")
    click("Back")
    click("Cancel")


def named_formats():
    """A key's name announces its format, even if the old value is no better."""
    for key, bad, good, warning in [("r/a.yml", "a: 1\n b: 2", "a: 1\nb: 2", "Save invalid YAML.*at line 2"),
                                    ("r/a.json", "{\n,", "{}", "Save invalid JSON.*at line 2")]:
        members.put(key, "[old")
        open_key(key, r"\[old")
        click("Edit")
        enter("#value", bad)
        click("Save…")
        shows("dialog .notice", warning)
        assert members.get(key) == b"[old"
        click("Back")
        enter("#value", good)
        click("Save…")
        shows("#review", "old")
        assert not has("dialog .notice")
        submit("")
        assert members.get(key) == good.encode()


def rules_of_raftctl():
    """What raftctl accepts gets no warning, and neither does a plain key that had no object or array."""
    def utf16(value):
        return ("\ufeff" + value).encode("utf-16-le")

    for key, old, new, warning in [("r/timeout", "10", "10s", None),
                                   ("r/list", "[1]", "[1", "Replace valid JSON.*line 1"),
                                   ("r/b.json", "{}", '// a\n{"b": [1,],}', None),
                                   ("r/b.json", "{}", '{"a": ${A}}', None),
                                   ("r/b.yaml", "{}", "{{- if .A }}\nb: 1\n{{- end }}", None),
                                   ("r/b.json", "{}", utf16('{"a": 1}'), None),
                                   ("r/b.yaml", "{}", utf16("a: 1\n b: 2"), "Save invalid YAML.*line 2")]:
        members.put(key, old)
        open_key(key, key + ".*" + r"\s*".join(map(re.escape, old)))
        click("Edit")
        if isinstance(new, bytes):
            click("Hex", "dialog")
        enter("#value", new.hex() if isinstance(new, bytes) else new)
        click("Save…")
        shows("#review", "Saving makes")
        assert re.search(warning, text("dialog .notice"), re.S) if warning else not has("dialog .notice"), new
        submit("")
        assert members.get(key) == (new if isinstance(new, bytes) else new.encode())
        go("#/keys")


def is_masked(within):
    """No element or field has a secret, all of which contain "hunter", and `within` has no size."""
    shows(within, "•{8}")
    page = script("""return document.documentElement.outerHTML +
        [...document.querySelectorAll('input, textarea')].map(e => e.value)""")
    assert "hunter" not in page and not re.search(r"\d B\b|•{9}", text(within)), within


def reveals(within, pattern):
    is_masked(within)
    click("Show", within)
    shows(within, pattern)
    click("Hide", within)
    is_masked(within)


def masked_list_and_panel():
    names = ["DB_PASSWORD", "passwd", "Secrets/a", "authToken", "DB_PASS", "dbPass", "MYSQL_PWD", "api-key", ".env"]
    for name in names:
        members.put("m/x-" + name, "hunter " + name)
    members.put("m/bypass", "visible")
    go("#/keys?prefix=m/&search=x-")
    reveals("#list", "hunter .env")
    assert text("#list").count("Show") == len(names)
    click("Show")
    members.put("m/x-.env", "hunter again")
    shows("#list", "hunter again")
    open_key("m/x-passwd", "passwd")
    shows("#list", r"bypass\s+visible")
    reveals("#panel", "13 B.*hunter passwd")
    fits("masked")
    click("Show", "#panel")
    open_key("m/x-dbPass", "dbPass")
    is_masked("#panel")
    click("Close")
    fits("masked-list")


def masked_by_value():
    """The list has only the beginning of the long URL, without its @."""
    members.put("db/url", "postgres://shop:hunter" + "x" * 100 + "@db")
    go("#/keys?prefix=db/")
    reveals("#list", "shop:hunter")
    members.put("db/url", '{"host": "db", "password": "hunter"}')
    open_key("db/url", "db/url")
    reveals("#panel", '"password": "hunter"')
    click("Edit")
    is_masked("dialog")
    click("Cancel")
    go("#/history?key=db/url")
    reveals("#revisions details:first-child", "shop:hunter")


def masked_dialogues():
    open_key("m/x-passwd", "passwd")
    click("Edit")
    reveals("dialog", "13 B")
    fits("masked-editor")
    click("Save…")
    shows("#review", "unchanged")
    members.put("m/x-passwd", '["hunter"]')
    submit("Not saved")
    assert "invalid JSON" in text("dialog") and not re.search(r"line \d", text("dialog"))
    reveals("#own", r'\["hunter"\]\nhunter passwd')
    reveals("#other > .maskable", r'hunter passwd\n\["hunter"\]')
    fits("masked-conflict")
    submit("")
    assert members.get("m/x-passwd") == b"hunter passwd"

    click("Edit")
    click("Replace")
    assert script("return document.activeElement.value") == ""
    enter("#value", "hunter new")
    click("Save…")
    is_masked("#review")
    submit("")
    assert members.get("m/x-passwd") == b"hunter new"

    click("Delete", "#panel")
    members.put("m/x-passwd", "hunter last")
    submit("Not deleted")
    reveals("dialog", "hunter last")
    submit("")


def masked_history():
    newest = "#revisions details:first-child"
    go("#/history?key=m/x-passwd")
    reveals(newest, "hunter last")
    click("Restore old value…", newest)
    reveals("dialog", "11 B")
    click("Cancel")
    click("Undo…", newest)
    submit("1 key will be restored")
    driver(find("dialog summary") + "/click")
    reveals("dialog", "hunter last")
    click("Cancel")
    click("Show", newest)
    fits("masked-history")


def other_sites():
    """A text from another host name stands for their page, since it has no policy."""
    members.put("settings", "leaked=42")
    visit(TUNNEL.replace("/ui", "/livez"))
    outcome = driver("/execute/async", args=[members.urls["a"] + "/db/settings"], script="""
        const [src, done] = arguments, end = event => done(event.type + ' ' + window.leaked);
        document.body.append(Object.assign(document.createElement('script'), {src, onload: end, onerror: end}));""")
    assert outcome == "error undefined", outcome


def many_windows():
    """With a watch for each, they would take all six connections that the browser has to a host."""
    for _ in range(7):
        driver("/window", handle=driver("/window/new", type="tab")["handle"])
        driver("/url", url=DIRECT + "#/keys?prefix=h/")
        shows("#list", "config")
    members.put("h/last", "1")
    eventually("the last window is live", lambda: "last" in text("#list"))


with browser():
    folders_pages_and_search()
    values()
    editing()
    edits_keep_the_rest()
    proxy_fails_after_write()
    folder_deletion()
    writes_that_need_the_leader()
    history()
    review()
    named_formats()
    rules_of_raftctl()
    masked_by_value()
    masked_list_and_panel()
    masked_dialogues()
    masked_history()
    other_sites()
    many_windows()
