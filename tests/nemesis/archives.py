#!/usr/bin/python3
"""archives.py -- checks the results of raftctl archive, by the formats in raftd-protocol(7).

    archives.py same REAL REBUILT    the backups have the same keys, attributes, leases of keys, and users
    archives.py changes DIRECTORY    no series of the archive repeats a change, or omits a write of a key"""
import collections
import contextlib
import glob
import json
import os
import struct
import sys

Record = collections.namedtuple("Record", "revision created version lease ttl_ms value")
Backup = collections.namedtuple("Backup", "cluster revision users keys leases")
LEASE, EXTENDED, STARTED = 1 << 15, 1 << 63, 1 << 62
GUESSED_TTL_MS = 60000


def read_backup(path):
    with open(path, "rb") as dump:
        def take(layout):
            return struct.unpack("<" + layout, dump.read(struct.calcsize("<" + layout)))

        _, version, size = take("QII")
        header = dump.read(size)
        cluster, = struct.unpack_from("<Q", header)
        revision, = struct.unpack_from("<Q", header, 44 + struct.unpack_from("<I", header, 40)[0])
        users, keys, leases = [], {}, {}
        after_size = 18 if version >= 8 else 8  # the bytes of the header after the size of the users section
        remaining = struct.unpack_from("<Q", header, size - after_size - 8)[0] if version >= 5 else 0
        while remaining > 0:
            users.append(dump.read(*take("I")))
            remaining -= len(users[-1]) - 16 + 96
        while (head := take("HIQ"))[0] != 0:
            key_size, value_size, flagged = head
            etag = flagged % STARTED
            attributes = take("4Q") if flagged & EXTENDED else (etag, 1, 0, 0)
            dump.read(8 if flagged & STARTED else 0)
            key = dump.read(key_size % LEASE)
            record = Record(etag, *attributes, dump.read(value_size))
            if key_size & LEASE:
                leases[struct.unpack("<Q", key)[0]] = record
            else:
                keys[key] = record
    return Backup(cluster, revision, users, keys, leases)


def timely_leases(backup, ends, claims):
    """The leases with a key that was in the archive before they could end. ends: {lease: time}."""
    return {record.lease for record in backup.keys.values() if record.lease in ends
            and any(c.revision >= record.revision and c.returned < ends[record.lease] for c in claims)}


def differences(real, rebuilt, guessed=0, timely=frozenset()):
    """So many leases, but no timely one, may have the TTL for a lease that had ended before it was archived."""
    found = [] if real.cluster == rebuilt.cluster else ["the clusters differ"]
    found += [f"{key}: {real.keys.get(key)!s:.200} is rebuilt as {rebuilt.keys.get(key)!s:.200}"
              for key in sorted(real.keys.keys() | rebuilt.keys.keys()) if real.keys.get(key) != rebuilt.keys.get(key)]
    used = {record.lease for record in real.keys.values()} - {0}
    if used != rebuilt.leases.keys():
        return found + [f"the keys have the leases {sorted(used)}, not {sorted(rebuilt.leases)}"]
    wrong = [lease for lease in used if real.leases[lease] != rebuilt.leases[lease]]
    excused = [lease for lease in wrong if lease not in timely and rebuilt.leases[lease].ttl_ms == GUESSED_TTL_MS]
    if len(wrong) > min(guessed, len(excused)):
        found += [f"lease {lease}: {real.leases[lease]} is rebuilt as {rebuilt.leases[lease]}" for lease in wrong]
    return found


def whole_revisions(path):
    """The changes of a file up to its last checkpoint."""
    changes = []
    with open(path, "rb") as lines:
        for text in lines:
            if not text.endswith(b"\n"):
                return
            line = json.loads(text)
            if "key" in line:
                changes.append(line)
            else:
                yield from changes
                changes = []


def faults_of_changes(directory):
    """(the number of changes, what is wrong). A key's version shows a missing write before it."""
    count, found, series = 0, [], None
    for path in sorted(glob.glob(os.path.join(glob.escape(directory), "*.jsonl"))):
        if os.path.basename(path).split("-r")[0] != series:
            series, last, versions = os.path.basename(path).split("-r")[0], 0, {}
        for line in whole_revisions(path):
            version = line.get("version", 0)
            if line["etag"] < last:
                found.append(f"{path}: revision {line['etag']} follows {last}")
            elif line["key"] in versions and version not in (versions[line["key"]] + 1, 0):
                found.append(f"{path}: {line['key']:.80} has version {version} after {versions[line['key']]}")
            elif versions.get(line["key"]) == version == 0:
                found.append(f"{path}: {line['key']:.80} is deleted twice")
            count, last, versions[line["key"]] = count + 1, line["etag"], version
    return count, found


def faults_while_running(directory):
    """A running archiver renames its open file."""
    for _ in range(20):
        with contextlib.suppress(FileNotFoundError):
            return faults_of_changes(directory)
    return faults_of_changes(directory)


def main(command, *paths):
    if command == "same":
        real, rebuilt = map(read_backup, paths)
        found = differences(real, rebuilt) + ([] if real.users == rebuilt.users else ["the users differ"])
    else:
        count, found = faults_while_running(*paths)
        found += [] if count else ["the archive has no changes"]
    sys.exit("\n".join(found[:10]) or 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
