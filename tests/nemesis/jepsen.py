#!/usr/bin/python3
"""jepsen.py -- writes the history of each register as a log of Jepsen's etcd test, for another checker.

    jepsen.py HISTORY DIRECTORY      from the file "history" of a run; or nemesis.py -jepsen DIRECTORY

Porcupine reads KEY.log with parseJepsenLog and checks it with etcdModel (its porcupine_test.go).
That model has neither deletion nor a comparison with nil, so 0 stands for "no such key", and each
log begins with a write of 0. Writes that raftd reported as not applied are left out: a read of their
value has no explanation then. A write with an unknown outcome stays open, and its process is not
used again."""
import collections
import itertools
import os
import sys

sys.dont_write_bytecode = True

from clients import Operation  # noqa: E402

FUNCTIONS = {"read": "read", "set": "write", "delete": "write", "set-if": "cas"}
TYPES = {"done": "ok", "refused": "fail", "unknown": "info"}


def events(operations):
    """(process, type, function, value) for the operations on one key, in the order of time."""
    yield 0, "invoke", "write", 0
    yield 0, "ok", "write", 0
    free, new, processes = [0], itertools.count(1), {}
    for _, returns, i in sorted((int(at), returns, i) for i, o in enumerate(operations) if o.outcome != "never"
                                for returns, at in enumerate((o.invoked, o.returned))):
        o = operations[i]
        value = f"[{o.expected} {o.value}]" if o.kind == "set-if" else o.value
        if not returns:
            processes[i] = free.pop() if free else next(new)
            value = "nil" if o.kind == "read" else value
        elif o.outcome == "unknown":
            value = ":timed-out"
        else:
            free.append(processes[i])
        yield processes[i], TYPES[o.outcome] if returns else "invoke", FUNCTIONS[o.kind], value


def export(history, directory):
    keys = collections.defaultdict(list)
    with open(history) as f:
        for operation in (Operation(*line.split()) for line in f):
            keys[operation.key].append(operation)
    os.makedirs(directory, exist_ok=True)
    for key, operations in keys.items():
        with open(os.path.join(directory, f"{key}.log"), "w") as f:
            f.writelines("INFO  jepsen.util - {}\t:{}\t:{}\t{}\n".format(*event) for event in events(operations))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    export(*sys.argv[1:])
