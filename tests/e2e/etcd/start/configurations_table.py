"""The configurations that configurations.py starts, and what etcd does with each.

`flags` are added to a command line with plain loopback URLs, and replace flags of the same name.
`file` does the same for a configuration file. A and B stand for two more listen addresses, and FAR
for one that is not loopback. `urls` maps each URL to the clients that get (keys, metrics, health)
there, or is None if the server does not start.

Each remaining difference has `raftd`, which replaces `urls`, and a sentence of raftd-etcd(7)."""
import dataclasses

# The clients. Only ANONYMOUS, which has no certificate, is tried on an http URL.
ANONYMOUS, ROOT, REVOKED, TWO_NAMES, FOREIGN, OLD_TLS = ({name} for name in (
    "anonymous", "root", "revoked", "two-names", "foreign", "root with TLS 1.2"))
ROOTS = ROOT | OLD_TLS
SIGNED = ROOTS | REVOKED | TWO_NAMES
EVERYONE, NOBODY = SIGNED | ANONYMOUS | FOREIGN, set()


def only(clients):
    return clients, clients, clients


OPEN, PROBES, CLOSED = only(ANONYMOUS), (NOBODY, ANONYMOUS, ANONYMOUS), only(NOBODY)
PLAIN = {"http://CLIENT": OPEN}


@dataclasses.dataclass
class Row:
    name: str
    flags: str = ""
    file: str = None
    urls: dict = dataclasses.field(default_factory=PLAIN.copy)
    since: tuple = (3, 4)  # an older etcd lacks the feature, and is not run
    has_users: bool = False  # authentication is enabled, with the user root
    conditions: str = ""  # raftd's
    refusal: str = None  # a part of raftd's message
    raftd: dict = ...
    manual: str = None


def tls(clients):
    return {"https://CLIENT": only(clients)}


HTTPS = "--listen-client-urls=https://CLIENT --advertise-client-urls=https://CLIENT "
CERT = HTTPS + "--cert-file=server.pem --key-file=server.key "
CA = CERT + "--trusted-ca-file=ca.pem "
USERS = CA + "--client-cert-auth "
PEER_HTTPS = ("--listen-peer-urls=https://PEER --initial-advertise-peer-urls=https://PEER "
              "--initial-cluster=m=https://PEER ")
PEER_CERT = "--peer-cert-file=server.pem --peer-key-file=server.key "
PEER_CA = PEER_HTTPS + PEER_CERT + "--peer-trusted-ca-file=ca.pem --peer-client-cert-auth "
FILE_HTTPS = "listen-client-urls: https://CLIENT\nadvertise-client-urls: https://CLIENT\n"
FILES = "cert-file: server.pem, key-file: server.key"
SECTION = FILE_HTTPS + "client-transport-security: {" + FILES + ", trusted-ca-file: ca.pem, client-cert-auth: true}\n"
NO_EFFECT = "ineffective_protection"
SERVES_HTTP = "Every client URL serves gRPC, the JSON gateway, the HTTP API, metrics and probes"
HOST_NAME = ".".join(["a" * 62] * 4)
V35 = (3, 5)

ROWS = [
    # ---- listeners ----
    Row("defaults"),
    Row("metrics URL", "--listen-metrics-urls=http://A", urls=PLAIN | {"http://A": PROBES}),
    Row("kubeadm", USERS + PEER_CA + "--listen-metrics-urls=http://A --snapshot-count=10000",
        urls=tls(SIGNED) | {"http://A": PROBES}),
    Row("https metrics URL", USERS + "--listen-metrics-urls=https://A",
        urls=tls(SIGNED) | {"https://A": (NOBODY, SIGNED - ROOTS, SIGNED - ROOTS)},  # only root has a host name
        raftd=tls(SIGNED) | {"https://A": (NOBODY, SIGNED, SIGNED)},
        manual="An https metrics URL accepts the same certificates as the client URLs"),
    Row("http URL for local tools", USERS + "--listen-client-urls=https://CLIENT,http://A",
        urls=tls(SIGNED) | {"http://A": OPEN}),
    Row("http URL for local tools, with users", USERS + "--listen-client-urls=https://CLIENT,http://A", has_users=True,
        urls={"https://CLIENT": (ROOTS, SIGNED, SIGNED), "http://A": PROBES}, conditions="open_peer_port"),
    Row("remote http URL beside a CA", CA + "--listen-client-urls=https://CLIENT,http://FAR",
        urls=tls(SIGNED) | {"http://FAR": OPEN}, conditions=NO_EFFECT),
    Row("remote http URL beside client-cert-auth", USERS + "--listen-client-urls=https://CLIENT,http://FAR",
        urls=tls(SIGNED) | {"http://FAR": OPEN}, raftd=tls(SIGNED) | {"http://FAR": PROBES}, conditions=NO_EFFECT,
        manual="keys on all its http URLs need a user's password or token"),
    Row("http and https on one port", CA + "--listen-client-urls=https://CLIENT,http://CLIENT",
        urls=tls(SIGNED) | PLAIN, since=V35),  # a race in 3.4 sometimes breaks gRPC without TLS
    Row("only the http URL is advertised",
        CERT + "--listen-client-urls=https://A,http://CLIENT --advertise-client-urls=http://CLIENT",
        urls=PLAIN | {"https://A": only(EVERYONE)}),
    Row("TLS ends at a proxy", "--advertise-client-urls=https://proxy.example:443"),
    Row("port 0", "--listen-client-urls=http://CLIENT,http://localhost:0 --listen-metrics-urls=http://127.0.0.1:0 "
        "--listen-peer-urls=http://localhost:0 --initial-advertise-peer-urls=http://localhost:0 "
        "--initial-cluster=m=http://localhost:0"),
    Row("several peer URLs", "--listen-peer-urls=http://PEER,http://A "
        "--initial-advertise-peer-urls=http://PEER,http://A --initial-cluster=m=http://PEER,m=http://A",
        conditions="peer_url_unused"),
    Row("host name as the member name", f"--name={HOST_NAME} --initial-cluster={HOST_NAME}=http://PEER"),
    Row("one port for clients and metrics", "--listen-metrics-urls=http://CLIENT", urls=None, refusal="its own port"),
    Row("no gateway", "--enable-grpc-gateway=false"),
    Row("HTTP URL without a gateway", CA + "--listen-client-http-urls=http://A --enable-grpc-gateway=false", since=V35,
        urls={"https://CLIENT": (SIGNED, NOBODY, NOBODY), "http://A": PROBES},
        raftd=tls(SIGNED) | {"http://A": PROBES}, manual=SERVES_HTTP),
    Row("HTTP URL with a gateway", CA + "--listen-client-http-urls=http://A", since=V35,
        urls={"https://CLIENT": (SIGNED, NOBODY, NOBODY), "http://A": OPEN},
        raftd=tls(SIGNED) | {"http://A": OPEN}, manual=SERVES_HTTP),
    Row("HTTP URL whose gateway is rejected",
        CA + "--cert-file=server-only.pem --key-file=server-only.key --listen-client-http-urls=http://A", since=V35,
        urls={"https://CLIENT": (SIGNED, NOBODY, NOBODY), "http://A": PROBES},
        raftd=tls(SIGNED) | {"http://A": PROBES}, manual=SERVES_HTTP),
    Row("HTTPS URL whose gateway is rejected",
        CA + "--cert-file=server-only.pem --key-file=server-only.key --listen-client-http-urls=https://A", since=V35,
        urls={"https://CLIENT": (SIGNED, NOBODY, NOBODY), "https://A": (NOBODY, SIGNED, SIGNED)},
        raftd=tls(SIGNED) | {"https://A": only(SIGNED)}, manual=SERVES_HTTP),
    Row("HTTP URL whose gateway has a foreign certificate",
        CA + "--client-cert-file=foreign.pem --client-key-file=foreign.key --listen-client-http-urls=http://A",
        since=V35, urls={"https://CLIENT": (SIGNED, NOBODY, NOBODY), "http://A": PROBES},
        raftd=tls(SIGNED) | {"http://A": PROBES}, manual=SERVES_HTTP),
    Row("host whitelist", "--host-whitelist=127.0.0.1,other.example --listen-client-urls=http://CLIENT,http://FAR "
        "--listen-metrics-urls=http://B",
        urls=PLAIN | {"http://FAR": (ANONYMOUS, NOBODY, NOBODY), "http://B": PROBES}),  # gRPC is exempt
    Row("Unix socket", "--listen-client-urls=http://CLIENT,unix://socket:0", raftd=None, refusal="expected http://",
        manual="Unix sockets are not supported"),

    # ---- client TLS ----
    Row("certificate", CERT, urls=tls(EVERYONE)),
    Row("CA", CA, urls=tls(SIGNED)),
    Row("CA with users", CA, has_users=True, urls={"https://CLIENT": (NOBODY, SIGNED, SIGNED)},
        conditions="open_peer_port"),
    Row("CA with open peers", USERS + "--listen-peer-urls=http://FAR", urls=tls(SIGNED), conditions="open_peer_port"),
    Row("the last of two common names is a user",
        USERS, has_users="second", urls={"https://CLIENT": (ROOTS | TWO_NAMES, SIGNED, SIGNED)},
        raftd={"https://CLIENT": (ROOTS, SIGNED, SIGNED)}, conditions="open_peer_port",
        manual="A certificate with several common names is accepted, but names no user"),
    Row("the system's CAs", CERT + "--client-cert-auth", urls=tls(FOREIGN), conditions=NO_EFFECT),
    Row("CA without https", "--cert-file=server.pem --key-file=server.key --trusted-ca-file=ca.pem --client-cert-auth",
        conditions=NO_EFFECT),
    Row("https without a certificate", HTTPS, urls=None, refusal="requires --cert-file"),
    Row("key of mode 0644", CA + "--key-file=exposed.key", urls=tls(SIGNED), conditions="key_file_exposed"),
    Row("RSA key of 1024 bits", CA + "--cert-file=weak.pem --key-file=weak.key --listen-metrics-urls=http://A",
        urls={"http://A": PROBES}, raftd=None, refusal="too small",
        manual="OpenSSL rejects RSA keys of fewer than 2048 bits"),
    Row("auto-tls", HTTPS + "--auto-tls", urls=tls(EVERYONE)),
    Row("auto-tls with a CA", HTTPS + "--auto-tls --trusted-ca-file=ca.pem --client-cert-auth", urls=tls(EVERYONE),
        conditions=NO_EFFECT),
    Row("auto-tls with users", HTTPS + "--auto-tls --client-cert-auth", has_users=True,
        urls={"https://CLIENT": (NOBODY, EVERYONE, EVERYONE)}, conditions=NO_EFFECT + " open_peer_port"),
    Row("auto-tls beside a certificate", USERS + "--auto-tls", urls=tls(SIGNED)),
    Row("auto-tls without https", "--auto-tls --peer-auto-tls"),
    Row("revocation list", USERS + "--client-crl-file=crl.der", urls=tls(SIGNED - REVOKED)),
    Row("revocation list in PEM", CA + "--client-crl-file=crl.pem", urls=tls(SIGNED - REVOKED)),
    Row("revocation list beside an HTTP URL",  # GHSA-3wh4-j44w-pg92: etcd's gRPC port ignored the list
        CA + "--client-crl-file=crl.der --listen-client-http-urls=https://A", since=(3, 5, 32),
        urls={"https://CLIENT": (SIGNED - REVOKED, NOBODY, NOBODY), "https://A": only(SIGNED - REVOKED)},
        raftd=tls(SIGNED - REVOKED) | {"https://A": only(SIGNED - REVOKED)}, manual=SERVES_HTTP),
    Row("revocation list without a CA", CERT + "--client-crl-file=crl.der", urls=tls(EVERYONE), conditions=NO_EFFECT),
    Row("missing revocation list", USERS + "--client-crl-file=missing", urls=tls(NOBODY), raftd=None,
        refusal="cannot read the revocation list", manual="whereas etcd starts and rejects every certificate"),
    Row("allowed host", CA + "--client-cert-allowed-hostname=root.etcd", urls=tls(ROOTS)),
    Row("TLS 1.3 only", CA + "--tls-min-version=TLS1.3", urls=tls(SIGNED - OLD_TLS), since=V35),
    Row("TLS 1.2 with other suites",
        CA + "--tls-max-version=TLS1.2 --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", urls=tls(NOBODY),
        since=V35),
    Row("no TLS version", CA + "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2", urls=None, since=V35,
        refusal="higher than"),

    # ---- peer TLS; tls-peers.sh has clusters ----
    Row("peer-auto-tls", PEER_HTTPS + "--peer-auto-tls"),
    Row("peer-auto-tls with a CA", PEER_HTTPS + "--peer-auto-tls --peer-trusted-ca-file=ca.pem --peer-client-cert-auth",
        conditions=NO_EFFECT),
    Row("peer-auto-tls with users", PEER_HTTPS + "--peer-auto-tls", has_users=True, urls={"http://CLIENT": PROBES},
        conditions="open_peer_port"),
    Row("peer certificate without https", PEER_CERT + "--peer-trusted-ca-file=ca.pem", conditions=NO_EFFECT),
    Row("peer certificate without a CA", PEER_HTTPS + PEER_CERT, conditions=NO_EFFECT + " peer_certificate_unsuitable"),
    Row("peer certificate for another host", PEER_CA + "--peer-cert-file=root.pem --peer-key-file=root.key",
        conditions="peer_certificate_unsuitable"),
    Row("peer key of mode 0644", PEER_CA + "--peer-key-file=exposed.key", conditions="key_file_exposed"),
    Row("peer revocation list", PEER_CA + "--peer-crl-file=crl.der"),
    Row("peer client certificate", PEER_CA + "--peer-client-cert-file=root.pem --peer-client-key-file=root.key",
        since=V35),
    Row("https peers without a certificate", PEER_HTTPS, urls=None, refusal="requires --peer-cert-file"),
    Row("peers with both schemes", PEER_CA + "--listen-peer-urls=http://PEER", raftd=None, refusal="cannot be mixed",
        manual="All peer URLs of a cluster must have the same scheme"),

    # ---- numbers and limits ----
    Row("large limits", "--max-txn-ops=4294967295 --max-request-bytes=2000000000 --quota-backend-bytes=17179869184 "
        "--auto-compaction-retention=8760h --experimental-watch-progress-notify-interval=1000h"),
    Row("small timeouts", "--heartbeat-interval=1 --election-timeout=10"),
    Row("numbers in Go", "--heartbeat-interval=0xa --election-timeout=0144 --quota-backend-bytes=+8_589_934_592 "
        "--max-txn-ops=0b10000000 --max-request-bytes=0o4000000 --enable-pprof=F"),
    Row("numbers in YAML", file="quota-backend-bytes: 8.589934592e+09\nmax-request-bytes: 1_572_864\n"
        "max-txn-ops: 0x400\nheartbeat-interval: 1e1\nenable-pprof: n\n"),
    Row("not a number", "--max-txn-ops=many", urls=None, refusal="--max-txn-ops"),
    Row("higher bcrypt cost", "--bcrypt-cost=12", conditions=NO_EFFECT),
    Row("default token lifetime", "--auth-token=simple --auth-token-ttl=300", since=V35),
    Row("token lifetime", "--auth-token-ttl=0x10", since=V35),
    Row("token lifetime of 0", "--auth-token-ttl=0", since=V35),
    Row("huge token lifetime", "--auth-token-ttl=18446744073709551615", since=V35),
    Row("token lifetime with a unit", "--auth-token-ttl=5m", since=V35, urls=None, refusal="--auth-token-ttl"),
    Row("token lifetime in YAML", file="auth-token: simple\nauth-token-ttl: 600\n", since=V35),
    Row("JWT lifetime", "--auth-token=jwt,sign-method=HS256,priv-key=server.key,ttl=1h30m"),
    Row("invalid ttl option", "--auth-token=simple,ttl=soon", conditions=NO_EFFECT),
    Row("obsolete flags", "-v=2 --peer-heartbeat-interval=100 --peer-election-timeout=500 --max-txn-ops=0"),
    Row("unknown flag", "--ca-file=ca.pem", urls=None, refusal="unknown flag"),

    # ---- configuration files ----
    Row("TLS section", file=SECTION, urls=tls(SIGNED)),
    Row("top-level keys do not weaken the section", urls=tls(SIGNED), conditions=NO_EFFECT,
        file=SECTION + "client-cert-auth: false\ntrusted-ca-file: other-ca.pem\nauto-tls: true\n"),
    Row("empty top-level keys do not clear the section", urls=tls(SIGNED),
        file=SECTION + "trusted-ca-file:\nclient-cert-auth: false\n"),
    Row("top-level keys do not extend the section", urls=tls(EVERYONE), conditions=NO_EFFECT,
        file="trusted-ca-file: ca.pem\n" + FILE_HTTPS + "client-transport-security: {" + FILES + "}\n"),
    Row("top-level keys without a section", urls=None, refusal="client-transport-security with ALL other",
        file=FILE_HTTPS + "cert-file: server.pem\nkey-file: server.key\ntrusted-ca-file: ca.pem\n"),
    Row("top-level keys with http URLs", raftd=None, manual="raftd does not start if the top level",
        refusal="move it into client-transport-security", file="client-cert-auth: true\n"),
    *(Row(f"{key} in the section", urls=tls(SIGNED), raftd=None, manual="raftd refuses them in the client",
          refusal="move it to the top level",
          file=SECTION.replace("}", f", {key}: {value}}}") + "tls-min-version: TLS1.2\n")
      for key, value in (("tls-min-version", "TLS1.3"), ("cipher-suites", "[TLS_RSA_WITH_AES_128_CBC_SHA]"))),
    Row("default protocol in the section", urls=tls(SIGNED), conditions=NO_EFFECT,
        file=SECTION.replace("}", ", tls-min-version: TLS1.2, cipher-suites: []}")),
    Row("repeated section", urls=tls(SIGNED), file="client-transport-security: {auto-tls: true}\n" + SECTION),
    Row("leftovers", urls=tls(SIGNED), conditions=NO_EFFECT,
        file=FILE_HTTPS + "debug: false\nlog-package-levels:\nlog-output: [default]\nproxy: 'off'\ndiscovery:\n"
        "discovery-fallback: 'proxy'\nstrict-reconfig-check: false\ncors:\nwal-dir:\n"
        "client-transport-security: {" + FILES + ", ca-file: ca.pem, trusted-ca-file: ca.pem, auto-tls: true}\n"
        "peer-transport-security: {ca-file: , peer-client-cert-auth: true, auto-tls: true}\n"),
    Row("misspelt restriction", urls=tls(EVERYONE), conditions=NO_EFFECT,
        file=FILE_HTTPS + "client-transport-security: {" + FILES + ", trusted-ca: ca.pem}\n"),
    Row("merge keys", urls=tls(SIGNED),
        file=FILE_HTTPS + "x: &x {" + FILES + ", trusted-ca-file: ca.pem}\ny: &y {trusted-ca-file: other-ca.pem}\n"
        "client-transport-security: {<<: [*x, *y]}\n"),
    Row("alias expansion", urls=None, refusal="aliases expand",
        file="a0: &a0 [x]\n" + "".join(f"a{i + 1}: &a{i + 1} [{', '.join([f'*a{i}'] * 9)}]\n" for i in range(12))),
    Row("alias of itself", urls=None, refusal="refers to itself", file="a: &a {<<: *a}\n"),
    Row("deep nesting", urls=None, refusal="levels deep", file="a: " + "[" * 200000 + "]" * 200000 + "\n"),
    Row("nesting beyond the limit", raftd=None, refusal="levels deep", file="a: " + "[" * 40 + "]" * 40 + "\n",
        manual="32 levels"),
]
