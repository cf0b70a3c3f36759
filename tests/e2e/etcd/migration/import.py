"""For import.sh, through the JSON gateway of etcd or raftd: import.py COMMAND PORT."""
import base64
import hashlib
import http.client
import json
import os
import random
import sys

EVERYTHING = {"key": "AA==", "range_end": "AA=="}
connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[2]), timeout=20 * int(os.environ["SLOW"]))
chance = random.Random(int(os.environ["SEED"]))


def call(path, **request):
    connection.request("POST", "/v3/" + path, json.dumps(request))
    answer = connection.getresponse()
    body = answer.read()
    assert answer.status == 200, (path, answer.status, body[:300])
    return json.loads(body)


def text(data):
    return base64.b64encode(data).decode()


def put(key, value=b"", lease=0):
    return {"request_put": {"key": text(key), "value": text(value), "lease": str(lease)}}


def delete(key):
    return {"request_delete_range": {"key": text(key)}}


def write(*operations):
    return call("kv/txn", success=operations)["header"]["revision"]


def grant(lease, seconds):
    call("lease/grant", ID=str(lease), TTL=seconds)
    return lease


def churn(keys, leases):
    for _ in range(30):
        write(*(delete(key) if chance.random() < 0.3 else
                put(key, chance.randbytes(chance.choice((0, 10, 300, 5000))), chance.choice((0, 0, *leases[:50])))
                for key in chance.sample(keys, 40)))


def fill():
    """Every kind of key, before and after a compaction, and enough leases for several pages."""
    leases = [grant(lease, 900 + n) for n, lease in enumerate((1, 256, -7, 2**63 - 1, *range(1000, 1200)))]
    keys = [b"/registry/%d" % n for n in range(300)] + [b"\0", b"\xff" * 488, b"a\0b\n\x80%", b"../up//"]
    keys += [b"k" * size for size in (479, 480, 481, 4095, 4096)]
    churn(keys, leases)
    call("kv/compaction", revision=write(put(b"old", b"from before the compaction")), physical=True)
    churn(keys, leases)
    write(*(put(key, b"last") for key in keys[300:]))
    for n in range(3):
        write(put(b"large/%d" % n, chance.randbytes(1500000)))
    write(put(b"k" * 5000, b"beyond the limit, but deleted"), put(b"revoked", lease=grant(5, 900)))
    write(delete(b"k" * 5000), put(b"leased", b"x", -7))
    call("lease/revoke", ID=5)


def many():
    """Two revisions of 20000 keys, which have 40 MB without their values."""
    for turn in (1, 2):
        for first in range(0, 20000, 125):
            write(*(put(b"%01000d" % (n * 7919 % 20000), b"%d" % turn) for n in range(first, first + 125)))


def excess():
    write(put(b"long\n" + b"k" * 4092), put(b"long\n" + b"k" * 4091 + b"l"))
    write(put(b"huge", bytes((32 << 20) + 1)))


def mend():
    write(delete(b"long\n" + b"k" * 4092), delete(b"long\n" + b"k" * 4091 + b"l"))
    write(put(b"huge", bytes(2 << 20)))


def show():
    """All that an import keeps."""
    for kv in call("kv/range", **EVERYTHING).get("kvs", []):
        print(kv["key"], kv["create_revision"], kv["mod_revision"], kv["version"], kv.get("lease"),
              hashlib.sha256(kv.get("value", "").encode()).hexdigest())
    for lease in sorted(lease["ID"] for lease in call("lease/leases").get("leases", [])):
        answer = call("lease/timetolive", ID=lease, keys=True)
        print("lease", lease, answer["grantedTTL"], sorted(answer.get("keys", [])))


{"fill": fill, "many": many, "excess": excess, "mend": mend, "show": show}[sys.argv[1]]()
