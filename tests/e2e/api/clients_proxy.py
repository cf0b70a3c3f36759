"""For clients.sh: a proxy without TLS to a follower. Arguments: its port, the follower's port, a mode.

Its redirects name a closed port. The first forwarded POST or PUT of each key is applied, but gets no
response in the mode "lossy", and the proxy's own 503 in the mode "503". If the key ends with
"overtaken", another client first replaces its value with "newer".
"""
import http.client
import http.server
import json
import os
import ssl
import sys
from urllib.parse import unquote

port, follower, mode = sys.argv[1:]
tls = ssl.create_default_context(cafile=os.environ["CA"])
seen = set()


class Proxy(http.server.BaseHTTPRequestHandler):
    error_message_format = "no response from upstream"

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        del self.headers["Content-Length"]
        lost_key = None
        if mode != "plain" and self.command in ("POST", "PUT") and "Raftd-Forward" in self.headers:
            path = self.path.partition("?")[0]
            key = unquote(json.loads(body.splitlines()[0])["key"] if path == "/txn" else path.removeprefix("/db/"))
            if key not in seen:
                lost_key = key
            seen.add(key)
        got = self.forward(self.command, self.path, body)
        if lost_key and lost_key.endswith("overtaken"):
            self.forward("PUT", "/db/" + lost_key, b"newer")
        if not lost_key:
            self.relay(got)
        elif mode == "503":
            self.send_error(503)

    def forward(self, method, path, body):
        link = http.client.HTTPSConnection("localhost", int(follower), context=tls)
        link.request(method, path, body, self.headers)
        return link.getresponse()

    def relay(self, got):
        self.send_response(got.status)
        for name, value in got.getheaders():
            if name.startswith(("ETag", "Raftd-")):
                self.send_header(name, value)
        self.send_header("Location", os.environ["CLOSED"])
        self.end_headers()
        self.wfile.write(got.read())

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET


http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Proxy).serve_forever()
