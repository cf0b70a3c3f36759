"""Runs the etcd pod of a machine (machines.sh) with engine.py, on that machine's network.

    static_pod.py start MACHINE <POD.json
    static_pod.py stop MACHINE
"""
import json
import os
import sys
from pathlib import Path

from engine import Container


def start(machine):
    pod = json.load(sys.stdin)["spec"]
    (spec,) = pod["containers"]
    root = Path(os.environ["RAFTD_TEST_MACHINES"], machine)
    volumes = {volume["name"]: root / volume["hostPath"]["path"][1:] for volume in pod["volumes"]}
    mounts = [[volumes[mount["name"]], mount["mountPath"], False] for mount in spec["volumeMounts"]]
    container = Container(machine)
    container.create(spec["image"], mounts=mounts, command=spec["command"], host_network=machine)
    container.start()


def stop(machine):
    Container(machine).remove()


{"start": start, "stop": stop}[sys.argv[1]](sys.argv[2])
