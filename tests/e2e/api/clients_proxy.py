"""For clients.sh: a proxy to a follower. Arguments: its port, the follower's port, and a mode.

Its redirects name a closed port. In the mode "lossy", the first forwarded transaction on each key
gets no response. If the key ends with "overtaken", another client's write takes its place.
"""
import http.client
import http.server
import json
import os
import sys

seen = set()


class Proxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        del self.headers["Content-Length"]
        is_lost = False
        if sys.argv[3] == "lossy" and self.path == "/txn" and "Raftd-Forward" in self.headers:
            key = json.loads(body.splitlines()[0])["key"]
            is_lost = key not in seen
            seen.add(key)
            if is_lost and key.endswith("overtaken"):
                body = body.splitlines()[0]
        link = http.client.HTTPConnection("localhost", int(sys.argv[2]))
        link.request(self.command, self.path, body, self.headers)
        got = link.getresponse()
        if is_lost:
            return
        self.send_response(got.status)
        self.send_header("ETag", got.getheader("ETag", '"0"'))
        self.send_header("Location", os.environ["CLOSED"])
        self.end_headers()
        self.wfile.write(got.read())

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
