"""The search and the stream of the tab History. Run by history.sh, in a time zone of UTC+05:30."""
import datetime
import json

from harness import (ENTER, Cluster, browser, click, driver, enter, eventually, find, fits, go, script, shows, submit,
                     text, visit)

root = Cluster(curl_options=("-u", ":token-of-root"))
web = Cluster(curl_options=("-u", ":token-of-web"))
ROWS = "#revisions .what"


def sign_in(name):
    visit(root.urls["a"] + "/ui")
    script("sessionStorage.setItem('raftd-token', arguments[0])", "token-of-" + name)
    visit(root.urls["a"] + "/ui#/history")
    shows("main", "History")


def lists(*keys):
    eventually(f"the rows are {keys}", lambda: tuple(text(ROWS).split()) == keys)


def choose(selector, value):
    script("document.querySelector(arguments[0]).value = arguments[1]", selector, value)


def point_at(selector):
    element = {"element-6066-11e4-a52e-4f735466cecf": find(selector).split("/")[-1]}
    move = {"type": "pointerMove", "origin": element, "x": 0, "y": 0}
    driver("/actions", actions=[{"type": "pointer", "id": "mouse", "actions": [move]}])


def places():
    return script("""return [...document.querySelectorAll('#revisions details, #pager')]
        .map(e => [e.dataset.revision, e.getBoundingClientRect().top])""")


def next_second():
    """Waits for it, and returns it as the browser's fields have it."""
    now = datetime.datetime.now(datetime.timezone.utc)
    then = now.replace(microsecond=0) + datetime.timedelta(seconds=1)
    eventually("the second passes", lambda: datetime.datetime.now(datetime.timezone.utc) > then)
    return (then + datetime.timedelta(hours=5, minutes=30)).strftime("%Y-%m-%dT%H:%M:%S")


def search():
    root.put("a/1", "old")
    root.put("b/1", "old")
    middle = next_second()
    web.put("a/1", "<b>new</b>")
    web.put("a/2", "new")
    root.put("c/1", "new")
    sign_in("root")
    lists("c/1", "a/2", "a/1", "b/1", "a/1")
    enter("#by", "web" + ENTER)
    lists("a/2", "a/1")
    choose("#kind", "created")
    click("Show")
    lists("a/2")

    go("#/history")
    choose("#since", middle)
    click("Show")
    lists("c/1", "a/2", "a/1")
    assert script("return new Date(document.querySelector('#since').value) - new Date(arguments[0])", middle) == 0
    choose("#since", "")
    choose("#until", (datetime.datetime.fromisoformat(middle) - datetime.timedelta(seconds=1)).isoformat())
    click("Show")
    lists("b/1", "a/1")
    go("#/history?kind=lost")
    shows("main", "kind must be created")


def rows_stand_still():
    go("#/history?prefix=s/")
    root.put("s/1", "v")
    point_at("h1")
    lists("s/1")
    shows("#revisions ins", "^v$")

    point_at("#revisions summary")
    before = places()
    root.put("s/2", "v")
    shows("#stream", "Paused while hovering: 1 newer revision")
    assert places() == before
    point_at("h1")
    lists("s/2", "s/1")

    click("Pause")
    root.put("s/3", "v")
    root.put("s/4", "v")
    shows("#stream", "Paused: 2 newer revisions")
    lists("s/2", "s/1")
    fits("paused")
    click("Resume")
    lists("s/4", "s/3", "s/2", "s/1")


def undo_of_a_user():
    root.put("a/2", "mended")
    go("#/history?user=web")
    lists("a/2", "a/1")
    click("Undo user's changes from here…", "#revisions details:nth-child(2)")
    submit("1 key that another user has changed since")
    driver(find("dialog summary") + "/click")
    shows("dialog del", "^<b>new</b>$")
    shows("dialog ins", "^old$")
    fits("user")
    submit("")
    assert (root.get("a/1"), root.get("a/2")) == (b"old", b"mended")


def undo_of_two_prefixes():
    root.put("b/2", "kept")
    for key in "a/3", "b/3", "c/3":
        root.put(key, "late")
    go("#/history")
    enter("#search", "a/")
    click("Add a prefix")
    enter("#prefixes input", "b/" + ENTER)
    shows("#revisions", r"^(?!.*c/).*b/3.*a/3.*b/2")
    eventually("the differences are there", lambda: "Loading" not in text("#revisions"))
    fits("search")
    click("Roll back to here…", "#revisions details:nth-child(3)")
    submit("2 keys will be deleted")
    submit("")
    shows("#revisions details:first-child", "2 deleted")
    assert json.loads(root.curl("/history/?summary&limit=1").splitlines()[0])["deleted"] == 2
    assert root.get("c/3") == b"late"


def changes_of_etcds_compact_revision():
    """etcd/migration/takeover_history.py checks that a member responds like this."""
    sign_in("root")
    script("""const lines = arguments[0], realFetch = window.fetch.bind(window);
        window.fetch = (url, options) =>
            url.includes('previous') ? Promise.resolve(new Response(lines)) : realFetch(url, options);""",
           '{"key":"x","previous_compacted":true,"deleted":true}\n{"key":"y","previous_compacted":true,"value":"1"}\n')
    go("#/history?prefix=a/")
    shows("#revisions details:first-child", "was deleted. etcd had compacted.*was changed. etcd had compacted")
    assert "unchanged" not in text("#revisions details:first-child")


def permissions():
    sign_in("web")
    shows("main", "web may not read all of these keys")
    enter("#by", "root" + ENTER)
    lists("a/3", "a/3", "a/1", "a/2", "a/1")


with browser():
    search()
    rows_stand_still()
    undo_of_a_user()
    undo_of_two_prefixes()
    changes_of_etcds_compact_revision()
    permissions()
