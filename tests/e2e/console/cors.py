"""For cors.sh. Additional arguments: the hash of the trusted key, a token, and the manual's code."""
import http.server
import sys
import threading

from harness import Cluster, browser, eventually, first_port, script, visit

trusted, token, manual = sys.argv[5:]
members = list(Cluster("https").urls.values())
AUTH = {"Authorization": "Bearer " + token}
BLOCKED = {"status": "blocked"}


class EmptyPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()


def fetch(url, **options):
    return script("""return fetch(...arguments).then(async r =>
        ({...Object.fromEntries(r.headers), status: r.status, type: r.type, body: await r.text()}),
        () => ({status: 'blocked'}))""", url, {"headers": AUTH, **options})


def put(value):
    assert script(manual + "return put(...arguments).then(r => r.ok)", follower, token, "k", value)


def watch(url, expected, **options):
    script("""return fetch(...arguments).then(r => {
        const seen = window.seen = [];
        r.body.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({write: text => seen.push(text)}))
            .catch(() => {});
    })""", url, {"headers": AUTH, **options})
    eventually("the watch starts", lambda: "revision" in script("return seen.join('')"))
    put("new")
    eventually("and delivers a change", lambda: expected in script("return seen.join('')"))


server = http.server.ThreadingHTTPServer(("127.0.0.1", first_port + 3), EmptyPage)
threading.Thread(target=server.serve_forever, daemon=True).start()
with browser("--ignore-certificate-errors-spki-list=" + trusted):
    visit(f"http://127.0.0.1:{server.server_port}/")
    leader = eventually("a member leads",
                        lambda: next((url for url in members if fetch(url + "/leader")["status"] == 200), None))
    follower = next(url for url in members if url != leader)
    put("old")
    got = fetch(follower + "/db/k")
    assert got["body"] == "old" and {"etag", "raftd-index", "raftd-leader"} <= got.keys(), got
    assert fetch(follower + "/db/k", headers={})["raftd-cause"] == "needs_token"
    assert fetch(follower + "/typo")["raftd-error"] == "no_such_path"
    assert fetch(leader + "/db/k", method="DELETE", headers={**AUTH, "If-Match": '"1"'})["status"] == 412
    assert fetch(leader + "/db/k", method="PATCH")["status"] == 409
    assert fetch(leader + "/db/large", method="PUT", body="x" * 2000000)["status"] == 413
    assert fetch(leader + "/db/k", credentials="include") == BLOCKED

    assert fetch(follower + "/db/k", method="POST", body="redirected") == BLOCKED
    assert fetch(follower + "/db/k", method="PUT", redirect="manual")["type"] == "opaqueredirect"
    assert fetch(follower + "/db/k")["body"] == "old"
    assert fetch(follower + "/v3/kv/put", method="POST", body='{"key":"aw=="}')["status"] == 200

    watch(follower + "/db/?watch", '"new"')
    watch(follower + "/v3/watch", '"bmV3"', method="POST", body='{"create_request":{"key":"aw=="}}')

    visit(f"http://localhost:{server.server_port}/")
    assert fetch(leader + "/livez", headers={}) == BLOCKED
    assert fetch(leader + "/db/k", method="DELETE") == BLOCKED
    visit(f"http://127.0.0.1:{server.server_port}/")
    assert fetch(leader + "/db/k")["body"] == "new"
