"""For examples.sh: a faulty proxy without TLS. Arguments: its port.

It applies a PUT but returns 504. Its watches are scripted, and end in the middle of a revision.
"""
import http.server
import sys
from os import environ as env

from raftd_client import Client

client = Client(env["MEMBERS"].split(), env["API_TOKEN"], env["CA"])
KEY = b'{"key":"app/%s","value":""}\n'
STREAMS = {
    "": KEY % b"a" + b'{"revision":1}\n{"revision":2}\n' + KEY % b"b" + b'{"key":"ap',
    "2": KEY % b"b" + KEY % b"c" + b'{"revision":3}\n' + KEY % b"d" + b'{"gone":true,"floor":9}\n',
}


class Proxy(http.server.BaseHTTPRequestHandler):
    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        print(client.request("PUT", self.path, {"If-None-Match": "*"}, body).status, flush=True)
        self.send_error(504)

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(STREAMS[self.path.partition("since=")[2]])


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
