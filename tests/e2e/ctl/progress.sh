#!/usr/bin/env bash
# Long work shows each of its phases on a terminal, and nothing elsewhere. A mock member holds its
# responses until raftctl has asked for the progress.
. "$(dirname "$0")/../lib.sh"
begin 4
use_memory
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1)

# shows EXTENDED-REGEX COMMAND
shows() {
    matches "${2##*/} shows its progress" "$1" "$(on_terminal '' "$2")"
}

start 1
eventually "a member is ready" 10 ready 1
noise 1000000 >value
for i in {1..12}; do ctl put "k$i" <value; done
ctl backup all.dump
look 1 /status
matches "a member at rest reports no progress" '"progress":\{"backup_bytes":0,"restore_percent":0\}' "$body"
stop 1

shows 'verifying the backup: 50%.*whole dump' "$raftd verify all.dump"
shows 'verifying the backup: 9 MiB.*whole dump' "cat all.dump | $raftd verify -"
shows 'restoring the backup: 50%.*12 keys' "$raftd restore all.dump node.2"
shows 'verifying the pages.*the history: .*the keys: 50%.*the log: .*sound' "$raftd verify node.1"
shows 'copying the store.*applying the log.*reading the store: .* MiB.*reading the backup: .*writing the snapshot: ' \
    "$raftd convert node.1 etcd.db"
shows 'copying the snapshot: 9 MiB.*importing the keys' "cat etcd.db | $raftd verify -"
verify_and_restore() {
    "$raftd" verify all.dump && "$raftd" verify node.1 && "$raftd" restore all.dump node.3
}
prints_nothing "without a terminal, verify and restore print none" stderr_of verify_and_restore

python3 - "$(port 1)" <<'END' &
import http.server, pathlib, sys, threading

asked = threading.Event()
waits = pathlib.Path("screen")


class Member(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def send(self, body, status=200):
        self.send_response(status)
        self.send_header("Raftd-Term", "1")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def hold(self):
        for _ in range(2):  # the second request shows that the first response was printed
            asked.clear()
            asked.wait(60)

    def do_GET(self):
        if self.path == "/status":
            self.send(b'{"cluster":7,"keys":1,"progress":{"backup_bytes":3145728,"restore_percent":42}}')
            asked.set()
        elif self.path.startswith("/backup"):
            self.hold()
            self.send(pathlib.Path("all.dump").read_bytes())
        elif not waits.exists() or "has received" in waits.read_text():
            self.send(b"ready")
        else:
            self.send(b'{"error":"not_ready","message":"raftd: not ready: it has received 5 of 9 bytes\\u001b[2J"}', 503)

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.hold()
        self.send(b"{}")


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Member).serve_forever()
END
helpers+=($!)
RAFTCTL_SERVERS=127.0.0.1:$(port 1)
eventually "the mock is ready" 10 curl -sf -o /dev/null "$RAFTCTL_SERVERS/status"
shows '\[[0-9]+s\] the member is writing the backup: 3.0 MiB.*saving: 100%' "$raftctl backup again.dump"
shows 'sending: 100%.*the leader is replicating the backup: 42%.*Restored' "$raftctl restore -yes all.dump"
touch screen
timeout "$patience" script -qfec "$raftctl ready" screen >/dev/null </dev/null
matches "ready shows the member's reason, as text" $'s\\] 127[0-9.:]+: it has received 5 of 9 bytes[^\e]*is ready' "$(<screen)"
finish
