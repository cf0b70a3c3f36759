"""The page in Chromium, by WebDriver, while the members of raftd dev fail. Run by page.sh.

usage: page.py RAFTD DIRECTORY FIRST-PORT SLOW
With RAFTD_TEST_KEEP=1 it leaves screenshots in DIRECTORY.
"""
import base64
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.request

raftd, directory, first, slow = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
urls = {name: f"http://localhost:{first + i}" for i, name in enumerate("abc")}
session = f"http://127.0.0.1:{first + 3}"
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
ADMIN, WEB = "a" * 64, "b" * 64


def driver(path, **body):
    request = urllib.request.Request(session + path, json.dumps(body).encode())
    with opener.open(request, timeout=20 * slow) as answer:
        return json.load(answer)["value"]


def script(source):
    return driver("/execute/sync", script=source, args=[])


def eventually(what, function):
    end = time.monotonic() + 15 * slow
    while not (result := function()):
        assert time.monotonic() < end, what
        time.sleep(0.2)
    print("#", what, flush=True)
    return result


def text(name):
    return script(f"const e = document.getElementById('{name}'); return e.hidden ? '' : e.innerText")


def shows(name, pattern):
    return eventually(f"{name} shows {pattern}", lambda: re.search(pattern, text(name), re.S))


def enter(name, keys):
    (field,) = driver("/element", using="css selector", value="#" + name).values()
    driver(f"/element/{field}/clear")
    driver(f"/element/{field}/value", text=keys + "\ue007")


def curl(url, *options):
    command = ["curl", "-sf", "--location-trusted", "-m", str(5 * slow), "-o", "/dev/null", url, *options]
    eventually(url, lambda: subprocess.run(command, check=False).returncode == 0)


def put(name, key, value, *options):
    curl(f"{urls[name]}/db/{key}", "-X", "PUT", "--data-binary", value, *options)


def fits(scene):
    for width, scheme in (340, "dark"), (1280, "light"):
        driver("/goog/cdp/execute", cmd="Emulation.setDeviceMetricsOverride",
               params={"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False})
        driver("/goog/cdp/execute", cmd="Emulation.setEmulatedMedia",
               params={"features": [{"name": "prefers-color-scheme", "value": scheme}]})
        wide = script("""return [...document.querySelectorAll(':not(input)')]
            .filter(e => e.clientWidth && e.scrollWidth > e.clientWidth + 1).map(e => e.tagName)""")
        assert not wide, (scene, width, wide)
        if os.environ.get("RAFTD_TEST_KEEP"):
            shot = driver("/goog/cdp/execute", cmd="Page.captureScreenshot", params={"captureBeyondViewport": True})
            with open(f"{directory}/{scene}-{width}.png", "wb") as file:
                file.write(base64.b64decode(shot["data"]))


@contextlib.contextmanager
def cluster(**environment):
    """Yields a function that types a line at the prompt."""
    with subprocess.Popen([raftd, "dev", "-dir", directory + "/dev", "-port", str(first)], text=True,
                          stdin=subprocess.PIPE, stdout=open(directory + "/node.dev.log", "ab"),
                          env={**os.environ, **environment}) as dev:
        for url in urls.values():
            curl(url + "/readyz")
        try:
            yield lambda line: print(line, file=dev.stdin, flush=True)
        except AssertionError:
            print(script("return document.body.innerText"))
            raise


def changes():
    driver("/url", url=urls["a"] + "/")
    shows("watching", "Watching all keys")
    markup = "<img src=x><b>bold</b>"
    put("a", "%3Ci%3Ek%C3%A4se", markup)
    put("a", "bytes%FF", b"\xff\xfe")
    put("a", "long", "x" * 50000)
    put("a", "brief?ttl=1s", "v")
    shows("changes", rf"brief has expired.*long = x{{200}}….*bytes%FF = \(2 bytes, not text\).*<i>käse = {markup}")
    assert script("return document.querySelectorAll('#changes :not(li, span)').length") == 0
    assert script("return getComputedStyle(document.getElementById('members')).display") == "grid"
    assert not script("""document.body.append(Object.assign(document.createElement('script'),
        {textContent: 'window.ran = true'})); return window.ran"""), "the policy stops other scripts"
    fits("changes")


def election(type_line):
    old, term = shows("summary", r"(\w) leads in term (\d+).*can lose 1 more member\.").groups()
    driver("/url", url=urls[old] + "/ui")
    enter("prefix", "app/")
    shows("watching", 'Watching "app/"')
    shows("logs", "a appended.*b appended.*c appended")
    type_line("kill " + old)
    shows("members", old + ": silent")
    new, later = shows("summary", rf"^([^{old}]) leads in term (\d+).*can lose 0 more").groups()
    assert int(later) > int(term)
    shows("events", f"{new} has won the election of term {later}")
    put(new, "other", "1")
    put(new, "app/after", "2")
    shows("changes", "app/after = 2")
    assert "other" not in text("changes")
    shows("members", r"[1-9]\d* entries behind")
    assert script("return document.querySelectorAll('.log.old .missing').length") > 0
    fits("election")

    type_line("pause " + new)
    shows("summary", "No leader.*2 of 3 voters; 1 answers")
    shows("events", "hears no leader")
    fits("minority")
    type_line("start " + old)
    put(old, "app/paused", "3")
    shows("changes", "app/paused = 3")
    type_line("resume " + new)
    shows("events", new + " answers again")
    shows("summary", "can lose 1 more")
    shows("logs", r"applied (\d+)\n.*applied \1\n.*applied \1\n")

    watched = shows("watching", r"at (\w)\.")[1]
    type_line("stop " + watched)
    shows("members", watched + ": silent")
    other = min(set(urls) - {watched})
    put(other, "app/last", "4")
    shows("changes", "app/last = 4")
    indexes = re.findall(r"^\d+$", text("changes"), re.M)
    assert len(indexes) == len(set(indexes)) >= 3, "no change is shown twice"

    driver("/url", url=urls[other].replace("localhost", "127.0.0.1") + "/ui")
    shows("logs", "[abc] appended.*[abc] appended")
    assert not text("elsewhere")
    assert "d: learner" in script("""const unjoined = {id: 1, name: 'd', role: 'learner', client: ''};
        adopt({...newest, members: [...newest.members, unjoined]}); draw(); return $('members').innerText""")

    driver("/url", url=urls[other].replace("localhost", "alias.localhost") + "/ui")
    shows("elsewhere", urls[other] + "/ui")
    shows("watching", "Watching all keys")
    fits("elsewhere")


def tokens(type_line):
    driver("/url", url=urls["a"] + "/ui")
    shows("summary", "asks for a token")
    enter("token", "c" * 64)
    shows("summary", "does not accept")
    enter("token", WEB)
    shows("logs", "a appended.*b appended.*c appended")
    shows("watching", "web may not.*Enter a prefix")
    shows("example", "--location-trusted -u :TOKEN")
    fits("token")
    type_line("kill a")
    enter("prefix", "app/")
    shows("watching", 'Watching "app/" at [bc]')
    put("b", "app/secret", "5", "-H", "Authorization: Bearer " + ADMIN)
    shows("changes", "app/secret = 5")


def main():
    global session
    curl(session + "/status")
    flags = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync", "--hide-scrollbars",
             "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
             "--host-resolver-rules=MAP alias.localhost 127.0.0.1, MAP * ~NOTFOUND, "
             "EXCLUDE localhost, EXCLUDE 127.0.0.1",
             f"--user-data-dir={directory}/browser"] + ["--no-sandbox"] * (os.geteuid() == 0)
    options = {"goog:chromeOptions": {"binary": shutil.which("chromium"), "args": flags}}
    session += "/session/" + driver("/session", capabilities={"alwaysMatch": options})["sessionId"]
    with cluster() as type_line:
        changes()
        election(type_line)
    shows("summary", "No member answers")
    with open(directory + "/users", "w", encoding="ascii") as file:
        for line, token in ("admin admin", ADMIN), ("web read:app/", WEB):
            print(line, "sha256:" + hashlib.sha256(token.encode()).hexdigest(), file=file)
    with open(os.open(directory + "/secret", os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="ascii") as file:
        print(os.urandom(32).hex(), file=file)
    with cluster(RAFTD_USERS=directory + "/users", RAFTD_SECRET=directory + "/secret") as type_line:
        tokens(type_line)
    errors = [line for line in driver("/se/log", type="browser") if "Uncaught" in line["message"]]
    assert not errors, errors


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
with subprocess.Popen(["chromedriver", f"--port={first + 3}", "--silent"], start_new_session=True,
                      env={**os.environ, "HOME": directory, "TMPDIR": directory}) as chromedriver:
    try:
        main()
    finally:
        os.killpg(chromedriver.pid, signal.SIGKILL)
