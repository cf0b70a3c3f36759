"""Starts each row of configurations_table.py as etcd and as raftd, and finds out who gets what."""
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys

from cases import TIMEOUT, same, until
from configurations_table import EVERYONE, ROWS

HOME = pathlib.Path(os.environ["DIR"])
ETCD, RAFTD = [os.environ.get("TAKEOVER_ETCD", "etcd")], [os.environ["PROGRAM"], "etcd"]
ETCD_VERSION = tuple(map(int, re.findall(rb"\d+", subprocess.check_output([*ETCD, "--version"]))[:3]))
MANUAL = " ".join(pathlib.Path(os.environ["MANUAL"]).read_text().split())
SETTINGS = {"name": "m", "data-dir": "DATA", "listen-client-urls": "http://CLIENT",
            "advertise-client-urls": "http://CLIENT", "listen-peer-urls": "http://PEER",
            "initial-advertise-peer-urls": "http://PEER", "initial-cluster": "m=http://PEER",
            "heartbeat-interval": 10, "election-timeout": 100}


# ---- certificates ----

def openssl(*arguments):
    subprocess.run(["openssl", *arguments], check=True, capture_output=True)


def issue(name, subject, ca=None, *extensions):
    signer = ["-CA", f"{ca}.pem", "-CAkey", f"{ca}.key", "-addext", "basicConstraints=CA:FALSE"] if ca else []
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365", "-subj",
            subject, "-keyout", f"{name}.key", "-out", f"{name}.pem", *signer,
            *(word for extension in extensions for word in ("-addext", extension)))


def make_certificates():
    issue("ca", "/CN=ca")
    issue("other-ca", "/CN=other-ca")
    issue("server", "/O=server", "ca", "subjectAltName=IP:127.0.0.1")
    issue("server-only", "/O=server", "ca", "subjectAltName=IP:127.0.0.1", "extendedKeyUsage=serverAuth")
    issue("root", "/CN=root", "ca", "subjectAltName=DNS:*.etcd", "extendedKeyUsage=clientAuth")
    issue("revoked", "/CN=revoked", "ca")
    issue("two-names", "/CN=first/CN=second", "ca")
    issue("foreign", "/CN=root", "other-ca")
    openssl("req", "-x509", "-newkey", "rsa:1024", "-nodes", "-subj", "/O=w", "-keyout", "weak.key", "-out", "weak.pem")
    shutil.copy("server.key", "exposed.key")
    os.chmod("exposed.key", 0o644)
    pathlib.Path("index").touch()
    pathlib.Path("number").write_text("01\n")
    pathlib.Path("ca.cnf").write_text("[ca]\ndefault_ca=a\n[a]\ndatabase=index\ncrlnumber=number\ndefault_md=sha256\n")
    ca = ["ca", "-config", "ca.cnf", "-cert", "ca.pem", "-keyfile", "ca.key"]
    openssl(*ca, "-revoke", "revoked.pem")
    openssl(*ca, "-gencrl", "-crldays", "1", "-out", "crl.pem")
    openssl("crl", "-in", "crl.pem", "-outform", "DER", "-out", "crl.der")


# ---- clients: they do not verify the server, which may have generated its certificate ----

@contextlib.contextmanager
def connected(url, client, protocol):
    scheme, host, port = re.split(":/*", url)
    with socket.create_connection((host, int(port)), TIMEOUT) as plain:
        if scheme == "http":
            yield plain
            return
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols([protocol])
        if client != "anonymous":
            context.load_cert_chain(client.split()[0] + ".pem", client.split()[0] + ".key")
        if "TLS 1.2" in client:
            context.maximum_version = ssl.TLSVersion.TLSv1_2
        with context.wrap_socket(plain) as secure:
            yield secure


def is_listening(url):
    _, host, port = re.split(":/*", url)
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


def fetch(url, client, path, body=None):
    """The body of a successful response, or None."""
    with contextlib.suppress(ConnectionError, ssl.SSLError, http.client.HTTPException):
        with connected(url, client, "http/1.1") as connection:
            request = http.client.HTTPConnection(url.partition("://")[2])
            request.sock = connection
            request.request("GET" if body is None else "POST", path, body)
            response = request.getresponse()
            return response.read() if response.status == 200 else None
    return None


def call(url, client, method, message):
    """Whether a gRPC call returns a message. A failed call has only headers."""
    def frame(kind, flags, stream, payload=b""):
        return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload

    headers = {":method": "POST", ":scheme": url.partition(":")[0], ":path": "/etcdserverpb." + method,
               ":authority": "test", "content-type": "application/grpc", "te": "trailers"}
    block = b"".join(b"\0" + b"".join(bytes([len(text)]) + text.encode() for text in pair) for pair in headers.items())
    with contextlib.suppress(ConnectionError, ssl.SSLError), connected(url, client, "h2") as connection:
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0))
        frames = connection.makefile("rb")
        while len(head := frames.read(9)) == 9 and head[0] == 0:  # not "HTTP/1.1 400"
            kind, flags, stream = struct.unpack(">BBI", head[3:])
            payload = frames.read(int.from_bytes(head[:3], "big"))
            if kind == 4 and flags == 0 and block:
                request = frame(1, 4, 1, block) + frame(0, 1, 1, struct.pack(">BI", 0, len(message)) + message)
                connection.sendall(frame(4, 1, 0) + request)
                block = None
            if kind == 0 and payload:
                return payload[0] == 0  # not the text of an HTTP error
            if kind in (3, 7) or (stream == 1 and flags & 1):
                break
    return False


def strings(*values):
    return b"".join(bytes([8 * number + 2, len(text)]) + text.encode() for number, text in enumerate(values, 1))


def gets_keys(url, client):
    routes = ("/v3/kv/range", '{"key": "aw=="}'), ("/db/", None), ("/backup", None)
    return call(url, client, "KV/Range", strings("k")) or any(fetch(url, client, *each) is not None for each in routes)


def survey(url):
    clients = EVERYONE if url.startswith("https") else {"anonymous"}
    return ({client for client in clients if gets_keys(url, client)},
            {client for client in clients if b"etcd_server_has_leader" in (fetch(url, client, "/metrics") or b"")},
            {client for client in clients if b'"true"' in (fetch(url, client, "/health") or b"")})


def enable_authentication(url, other_user):
    assert call(url, "root", "Auth/RoleAdd", strings("root"))
    for user in {"root", other_user} - {True}:
        assert call(url, "root", "Auth/UserAdd", strings(user, "password"))
        assert call(url, "root", "Auth/UserGrantRole", strings(user, "root"))
    assert call(url, "root", "Auth/AuthEnable", b"")


def conditions_at(url):
    metrics = next(filter(None, (fetch(url, client, "/metrics") for client in sorted(EVERYONE))), b"")
    return set(re.findall(r'raftd_condition\{code="(\w+)".* 1\n', metrics.decode()))


# ---- servers ----

class Server:
    def __init__(self, row, program):
        number = 2 * ROWS.index(row) + (program is RAFTD)
        self.row, self.program, self.log = row, program, HOME / f"log{number}"
        port = 10000 + 10 * number
        self.words = {name: f"127.0.0.1:{port + i}" for i, name in enumerate(["CLIENT", "PEER", "A", "B"])}
        self.words |= {"FAR": f"192.0.2.1:{port + 5}", "DATA": f"data{number}"}

    def expand(self, text):
        return re.sub(r"\b(CLIENT|PEER|A|B|FAR|DATA)\b", lambda word: self.words[word[0]], text)

    def arguments(self):
        if self.row.file is None:
            flags = {f"--{name}": f"--{name}={value}" for name, value in SETTINGS.items()}
            flags |= {flag.partition("=")[0]: flag for flag in self.row.flags.split()}
            return [self.expand(flag) for flag in flags.values()]
        defaults = "".join(f"{name}: {value}\n" for name, value in SETTINGS.items() if f"{name}:" not in self.row.file)
        self.log.with_suffix(".yml").write_text(self.expand(defaults + self.row.file))
        return ["--config-file", self.log.with_suffix(".yml")]

    def serves(self, urls):
        """etcd can log that it is ready before it has opened its metrics port, or has failed to."""
        if urls is None and self.program is ETCD:
            return False
        is_ready = "ready to serve client requests" in self.log.read_text()
        return is_ready and all(is_listening(self.expand(url)) for url in urls or ())

    @contextlib.contextmanager
    def running(self, urls):
        """Yields whether it has started. The system's only CA is other-ca."""
        environment = os.environ | {"SSL_CERT_FILE": "other-ca.pem", "SSL_CERT_DIR": "none"}
        with open(self.log, "w") as log:
            process = subprocess.Popen([*self.program, *self.arguments()], stdout=log, stderr=log, env=environment)
        try:
            until(lambda: process.poll() is not None or self.serves(urls))
            yield process.poll() is None
        finally:
            process.terminate()
            status = process.wait(TIMEOUT)
            shutil.rmtree(self.words["DATA"], ignore_errors=True)
        assert self.program is ETCD or status in (0, 1, 64), f"raftd ended with {status}"

    def check(self, expected):
        with self.running(expected) as has_started:
            assert has_started == (expected is not None), self.log.read_text()[-300:] or "it has started"
            if not has_started:
                assert self.program is ETCD or self.row.refusal in self.log.read_text(), self.log.read_text()
                return
            first = self.expand(next(iter(expected)))
            if self.row.has_users:
                enable_authentication(first, self.row.has_users)
            for url, clients in expected.items():
                same((url, survey(self.expand(url))), (url, clients))
            if self.program is RAFTD:
                same(conditions_at(first), set(self.row.conditions.split()))


def check(row):
    """Returns the line for run_cases."""
    step, runs_etcd = "etcd", ETCD_VERSION >= row.since
    try:
        if runs_etcd:
            Server(row, ETCD).check(row.urls)
        step = "raftd"
        Server(row, RAFTD).check(row.urls if row.raftd is ... else row.raftd)
        step = "the manual"
        assert row.raftd is ... or row.manual in MANUAL, row.manual
    except Exception as error:
        return f"failed {row.name}: {step}: {error!r:.900}"
    return f"passed {row.name}" + ("" if runs_etcd else " (only raftd: this etcd is too old)")


os.chdir(HOME)
os.umask(0o077)
make_certificates()
assert set(sys.argv[1:]) <= {row.name for row in ROWS}, sys.argv
with concurrent.futures.ThreadPoolExecutor(3) as pool:
    for line in pool.map(check, [row for row in ROWS if row.name in sys.argv[1:] or not sys.argv[1:]]):
        print(line, flush=True)
