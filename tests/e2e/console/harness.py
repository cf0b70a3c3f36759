"""For the tests of the console: Chromium by WebDriver, and the members a, b and c.

A test gets the arguments RAFTD DIRECTORY FIRST-PORT SLOW, and uses ten ports. With
RAFTD_TEST_KEEP=1 it leaves screenshots in DIRECTORY.

The console draws itself again at any moment. So each step finds its element again, and is repeated
until it works.
"""
import base64
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request

raftd, directory, first_port, slow = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
ports = {name: first_port + i for i, name in enumerate("abc")}
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

ENTER, ESCAPE, DOWN, CONTROL = "\ue007", "\ue00c", "\ue015", "\ue009"


def eventually(what, function, seconds=15):
    end = time.monotonic() + seconds * slow
    while not (result := function()):
        assert time.monotonic() < end, what
        time.sleep(0.15)
    print("#", what, flush=True)
    return result


# ---- the members ----

class Cluster:
    def __init__(self, scheme="http", curl_options=()):
        self.options = curl_options
        self.urls = {name: f"{scheme}://localhost:{port}" for name, port in ports.items()}
        self.member = "a"  # the one that curl asks

    def curl(self, path, *options, data=None):
        """Repeats the request until it succeeds, and returns the body."""
        command = ["curl", "-sf", "--location-trusted", "-m", str(5 * slow), *self.options, *options]
        command += [self.urls[self.member] + path] + (["--data-binary", "@-"] if data is not None else [])

        def attempt():
            done = subprocess.run(command, input=data, stdout=subprocess.PIPE, check=False)
            return done.returncode == 0 and done
        return eventually("curl " + path[:60], attempt).stdout

    def put(self, key, value):
        self.curl("/db/" + key, "-X", "PUT", data=value if isinstance(value, bytes) else value.encode())

    def put_many(self, keys):
        lines = "".join(json.dumps({"key": key, "value": "v"}) + "\n" for key in keys)
        self.curl("/db/", "-H", "Content-Type: application/x-ndjson", data=lines.encode())

    def get(self, key):
        return self.curl("/db/" + key)

    def keys(self, prefix):
        return self.curl("/db/?prefix=" + prefix).decode().split()


# ---- the browser ----

session = f"http://127.0.0.1:{first_port + 9}"


class DriverError(Exception):
    """WebDriver has rejected a command, or a script has failed."""


def driver(path, **body):
    request = urllib.request.Request(session + path, json.dumps(body).encode())
    try:
        with opener.open(request, timeout=20 * slow) as answer:
            return json.load(answer)["value"]
    except urllib.error.HTTPError as error:
        raise DriverError(path, json.load(error)["value"]["message"]) from None


def succeeds(function):
    """False if WebDriver refuses, as for an element that is gone or covered."""
    try:
        function()
        return True
    except DriverError:
        return False


def script(source, *arguments):
    return driver("/execute/sync", script=source, args=arguments)


def devtools(command, **parameters):
    return driver("/goog/cdp/execute", cmd=command, params=parameters)


def visit(url):
    """Loads the page again, also if only the fragment differs."""
    driver("/url", url="about:blank")
    driver("/url", url=url)


def go(fragment):
    """Returns when the console has taken the address."""
    driver("/execute/async", args=[fragment], script="""const [fragment, done] = arguments;
        if (location.hash === fragment) return done();
        addEventListener('hashchange', () => done(), {once: true});
        location.hash = fragment;""")


def text(selector):
    return script("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')", selector)


def shows(selector, pattern):
    return eventually(f"{selector} shows {pattern}", lambda: re.search(pattern, text(selector), re.S))


def has(selector):
    return script("return document.querySelector(arguments[0]) !== null", selector)


def find(selector, label=None):
    """The path of the first such element, with that text if there is a label."""
    found = script("""return [...document.querySelectorAll(arguments[0])]
        .find(e => arguments[1] === null || e.innerText.trim() === arguments[1])""", selector, label)
    return "/element/" + (next(iter(found.values())) if found else "none")


def click(label, within="body"):
    selector = f"{within} :is(a[href], button:enabled, .name)"
    eventually(f"click {label}", lambda: succeeds(lambda: driver(find(selector, label) + "/click")))


def enter(selector, keys):
    """Replaces the text of a field."""
    def attempt():
        driver(find(selector) + "/value", text=CONTROL + "a")
        driver(find(selector) + "/value", text=keys)
    eventually(f"type into {selector}", lambda: succeeds(attempt))


def press(key):
    strokes = [{"type": kind, "value": key} for kind in ("keyDown", "keyUp")]
    driver("/actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])


def submit(until):
    """Presses the main button of the dialogue until it shows `until`, which "" does when it has closed.

    After an election the console asks for another try. If the first one has taken effect, that
    ends in a conflict with itself, which a further try resolves.
    """
    def attempt():
        return script("""const form = document.querySelector('dialog[open] form');
            if (!form) return arguments[0] === '';
            if (form.hasAttribute('aria-busy')) return false;
            if (arguments[0] !== '' && form.innerText.includes(arguments[0])) return true;
            form.querySelector('footer button:last-child').click();
            return false;""", until)
    eventually(f"the dialogue ends with '{until}'", attempt)


def fits(scene):
    """Nothing is wider than the screen or its box, and each control has a name."""
    for width, scheme in (340, "dark"), (1280, "light"):
        devtools("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=False)
        devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        wide = script("""return [...document.querySelectorAll(':not(input, .hex, svg text)')]
            .filter(e => e.clientWidth && e.scrollWidth > e.clientWidth + 1)
            .filter(e => getComputedStyle(e).textOverflow !== 'ellipsis').map(e => e.tagName + '.' + e.className)""")
        assert not wide, (scene, width, wide)
        if os.environ.get("RAFTD_TEST_KEEP"):
            shot = devtools("Page.captureScreenshot", captureBeyondViewport=True)
            with open(f"{directory}/{scene}-{width}.png", "wb") as file:
                file.write(base64.b64decode(shot["data"]))
    nameless = script("""return [...document.querySelectorAll('a, button, input:not([hidden]), select, textarea')]
        .filter(e => !e.textContent.trim() && !e.ariaLabel && !e.labels?.length).map(e => e.outerHTML)""")
    assert not nameless, (scene, nameless)


def begin_session(flags):
    global session
    eventually("chromedriver runs", lambda: subprocess.run(
        ["curl", "-sf", "-o", "/dev/null", session + "/status"], check=False).returncode == 0)
    flags = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync", "--hide-scrollbars",
             "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
             "--window-size=1280,900",
             "--host-resolver-rules=MAP alias.localhost 127.0.0.1, MAP * ~NOTFOUND, "
             "EXCLUDE localhost, EXCLUDE 127.0.0.1",
             f"--user-data-dir={directory}/browser", *flags] + ["--no-sandbox"] * (os.geteuid() == 0)
    options = {"goog:chromeOptions": {"binary": shutil.which("chromium"), "args": flags},
               "timeouts": {"script": 15000 * slow}}
    session += "/session/" + driver("/session", capabilities={"alwaysMatch": options})["sessionId"]


def assert_no_errors():
    """Since the last call no script has failed, and none has broken the page's policy."""
    errors = [line for line in driver("/se/log", type="browser")
              if re.search("Uncaught|Content Security Policy|Trusted", line["message"])]
    assert not errors, errors


def refuses_markup():
    assert_no_errors()
    is_refused = script("try { document.createElement('p').innerHTML = 'x'; } catch { return true; }")
    eventually("the browser logs the refusal", lambda: "Trusted" in str(driver("/se/log", type="browser")))
    return is_refused


@contextlib.contextmanager
def browser(*flags):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with subprocess.Popen(["chromedriver", f"--port={first_port + 9}", "--silent"], start_new_session=True,
                          env={**os.environ, "HOME": directory, "TMPDIR": directory}) as chromedriver:
        try:
            begin_session(flags)
            try:
                yield
            except AssertionError:
                print(script("return location.href + '\\n' + document.body.innerText"))
                raise
            finally:
                assert_no_errors()
        finally:
            os.killpg(chromedriver.pid, signal.SIGKILL)
