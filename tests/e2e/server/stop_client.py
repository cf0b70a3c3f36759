"""For stop.sh: writes and watches with the module, or has each member forward plain writes."""
import http.client
import itertools
import os
import random
import ssl
import sys
import threading
import time

from raftd_client import Client

CA, CERT = "raftd-cluster/ca.pem", "raftd-cluster/client/cert.pem"
MEMBERS = sys.argv[2].split(",")
# A stopping member serves a busy connection once more, and ends one that has been idle.
PAUSES = [0.01, 0.3, 0.3, 0.3]


def append(path, line):
    with open(path, "a") as file:
        file.write(line + "\n")


def keys(name, pause):
    for i in itertools.count():
        if os.path.exists("enough"):
            return
        yield f"w/{name}-{i}"
        time.sleep(random.uniform(0, pause))


def watch():
    for update in Client(MEMBERS, ca=CA, cert=CERT).watch("w/"):
        for key in update.changes:
            append("seen.python", key)


def write(number, pause):
    client = Client(MEMBERS, ca=CA, cert=CERT)
    for key in keys(f"python-{number}", pause):
        try:
            client.put(key, "x")
            append("acked.python", key)
        except Exception as error:
            append("failed.python", f"{key} {error!r}")


def forward(member):
    """Its member is down at times, so only an unknown outcome is a failure."""
    tls = ssl.create_default_context(cafile=CA)
    tls.load_cert_chain(CERT)
    link = http.client.HTTPSConnection(member.removeprefix("https://"), context=tls, timeout=60)
    for key in keys(f"forwarding-{link.port}", PAUSES[0]):
        try:
            if link.sock is None:
                link.connect()
        except OSError:
            link.close()
            continue
        try:
            link.request("PUT", "/db/" + key, b"x", {"Raftd-Forward": "1"})
            response = link.getresponse()
            response.read()
            outcome = response.status
        except (OSError, http.client.HTTPException) as error:
            link.close()
            outcome = repr(error)
        if outcome == 201:
            append("acked.forwarding", key)
        elif outcome in (408, 503):
            append("refused", key)
        else:
            append("failed.forwarding", f"{key} {outcome}")


def run(name, writers):
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    append("done." + name, "")


if sys.argv[1] == "module":
    threading.Thread(target=watch).start()
    run("python", [threading.Thread(target=write, args=arguments) for arguments in enumerate(PAUSES)])
else:
    open("refused", "w").close()
    run("forwarding", [threading.Thread(target=forward, args=[member]) for member in MEMBERS])
