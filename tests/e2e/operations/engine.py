"""Runs containers in namespaces, without a container engine, for docker.py, kubelet.py and static_pod.py.

A container has its own network, mounts and processes, and the user, environment and command of its
description. All state is in files below /run, which containers/lib.sh has made the test's own.

    engine.py names                    serves the DNS of the containers
    engine.py exec NAME COMMAND...     runs a command in a container
"""
import ctypes
import json
import os
import re
import shutil
import signal
import socket
import string
import struct
import subprocess
import sys
import time
from pathlib import Path

STATE = Path("/run/engine")
NETWORK = "10.89.0"
GATEWAY = f"{NETWORK}.1"
PATIENCE = 20 * int(os.environ["SLOW"])
MS_RDONLY, MS_REMOUNT, MS_BIND = 1, 32, 4096


def run(*command):
    subprocess.run([str(word) for word in command], check=True)


def until(condition, what):
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"engine: waited in vain until {what}")
        time.sleep(0.2)


def write(path, text):
    """Another process sees the old text or the new one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    fresh = STATE / f"fresh.{os.getpid()}"
    fresh.write_text(text)
    fresh.chmod(0o644)
    fresh.rename(path)


# ---- images ----

def run_build_scripts(stage, source, root, build_arguments):
    """Runs the stage's commands from scripts/. This machine is the base image, whatever BASE is."""
    variables = dict(re.findall(r"^ARG (\w+)=(.*)", stage, re.MULTILINE))
    for name, value in build_arguments.items():
        if name in variables:
            variables[name] = value
        elif name != "BASE":
            sys.exit(f"engine: the Containerfile has no argument {name}")
    paths = {"/image": root, "raftd": shutil.which("raftd"), "raftctl": shutil.which("raftctl")}
    for command in re.findall(r"^RUN (scripts/.*)", stage, re.MULTILINE):
        words = string.Template(command).substitute(variables).split()
        if subprocess.run([paths.get(word, word) for word in words], cwd=source).returncode:
            shutil.rmtree(root)
            sys.exit(f"engine: this step failed: {command}")


def build_image(tag, containerfile, target, build_arguments):
    """Makes a stage of the Containerfile, by default the last, from the programs that are built already."""
    root = STATE / "images" / tag
    text = containerfile.read_text().replace("\\\n", "")
    stages = dict(re.findall(r"^FROM \S+ AS (\w+)\n((?:(?!FROM ).*\n)*)", text, re.MULTILINE))
    run_build_scripts(stages["build"], containerfile.parents[2], root, build_arguments)
    for name in "etc/hosts", "etc/resolv.conf":
        (root / name).touch()
    stage = stages[target or list(stages)[-1]]
    lines = dict(re.findall(r"^([A-Z]+) (.*)", stage, re.MULTILINE))
    write(STATE / "configs" / tag, json.dumps({
        "user": lines["USER"],
        "environment": dict(pair.split("=") for pair in lines["ENV"].split()),
        "command": json.loads(lines["CMD"]),
        "health": json.loads(lines["HEALTHCHECK"].split(" CMD ")[1]) if "HEALTHCHECK" in lines else None}))


def image_config(tag):
    return json.loads((STATE / "configs" / tag).read_text())


# ---- names ----

def set_names(addresses):
    """Replaces all names; each has a list of addresses."""
    write(STATE / "names", json.dumps(addresses))


def answer(query):
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
        at += 1 + query[at]
    question, wants_ipv4 = query[12:at + 5], query[at + 1:at + 3] == b"\0\1"
    addresses = json.loads((STATE / "names").read_text()).get(".".join(labels), [])
    records = [struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(one) for one in addresses if wants_ipv4]
    flags = 0x8580 if addresses else 0x8583  # an answer with authority, or NXDOMAIN
    return query[:2] + struct.pack("!HHHHH", flags, 1, len(records), 0, 0) + question + b"".join(records)


def serve_names():
    set_names({})
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((GATEWAY, 53))
    while True:
        query, client = server.recvfrom(512)
        server.sendto(answer(query), client)


# ---- containers ----

def mount(source, target, kind="", flags=0):
    if ctypes.CDLL(None, use_errno=True).mount(bytes(Path(source)), bytes(target), kind.encode(), flags, None):
        raise OSError(ctypes.get_errno(), f"cannot mount {source} on {target}")


def bind(source, target, read_only):
    mount(source, target, flags=MS_BIND)
    if read_only:
        mount(source, target, flags=MS_REMOUNT | MS_BIND | MS_RDONLY)


def new_network():
    """Returns a network namespace and its address, which no container has had before."""
    taken = STATE / "addresses"
    taken.mkdir(exist_ok=True)
    number = len(list(taken.iterdir())) + 2
    (taken / str(number)).touch(exist_ok=False)
    link, address = f"veth{number}", f"{NETWORK}.{number}"
    run("ip", "netns", "add", link)
    run("ip", "link", "add", "name", link, "up", "master", "hub", "type", "veth", "peer", "eth0", "netns", link)
    subprocess.run(["ip", "-netns", link, "-batch", "-"], check=True, text=True,
                   input=f"address add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")
    return link, address


class Container:
    def __init__(self, name):
        self.name = name
        self.folder = STATE / "containers" / name

    def exists(self):
        return self.folder.exists()

    def description(self):
        return json.loads((self.folder / "description").read_text())

    def create(self, image, environment=(), mounts=(), user=None, groups=(), command=None, directory="/", search=(),
               host_network=None):
        """A mount is [from, to, read-only]. host_network names an existing network namespace."""
        config = image_config(image)
        link, address = (host_network, None) if host_network else new_network()
        for _, target, _ in mounts:
            (STATE / "images" / image / target[1:]).mkdir(parents=True, exist_ok=True)
        write(self.folder / "hosts", "127.0.0.1 localhost\n::1 localhost\n")
        write(self.folder / "resolv.conf", f"nameserver {GATEWAY}\nsearch {' '.join(search)}\noptions ndots:5\n")
        write(self.folder / "description", json.dumps({
            "image": image, "link": link, "address": address, "user": user or config["user"], "groups": list(groups),
            "environment": config["environment"] | dict(environment), "command": command or config["command"],
            "directory": directory, "mounts": [[str(source), *rest] for source, *rest in mounts]}))

    def launcher(self, role, command):
        return ["nsenter", f"--net=/run/netns/{self.description()['link']}", "unshare", "--mount", "--pid", "--fork",
                sys.executable, __file__, role, self.name, *command]

    def execute(self, command, **options):
        return subprocess.run(self.launcher("enter", command), **options).returncode

    def start(self):
        with open(Path(os.environ["E2E_DIRECTORY"], f"node.{self.name}.log"), "a") as log:
            subprocess.Popen(["sh", "-c", '"$@"; echo $? >"$0.new"; mv "$0.new" "$0"', self.folder / "status",
                              *self.launcher("main", self.description()["command"])],
                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until((self.folder / "pid").exists, f"{self.name} starts")

    def has_ended(self):
        return (self.folder / "status").exists()

    def remove(self):
        """Stops it, and adds a line with its exit status to the file "exits"."""
        if (self.folder / "pid").exists():
            how = "ended"
            if not self.has_ended():
                how = "stopped"
                os.kill(int((self.folder / "pid").read_text()), signal.SIGTERM)
            until(self.has_ended, f"{self.name} stops")
            with open(STATE / "exits", "a") as exits:
                exits.write(f"{how} with {(self.folder / 'status').read_text()}")
        if self.description()["address"]:
            link = self.description()["link"]
            run("ip", "link", "delete", link)
            run("ip", "netns", "delete", link)
        shutil.rmtree(self.folder)

    def enter(self, command):
        """This process is number 1 in new namespaces, and becomes the command."""
        description = self.description()
        root = STATE / "images" / description["image"]
        bind(root, root, read_only=True)
        mount("proc", root / "proc", "proc")
        mount("dev", root / "dev", "tmpfs")
        for name in "null", "urandom":
            (root / "dev" / name).touch()
            bind(Path("/dev", name), root / "dev" / name, read_only=False)
        for name in "hosts", "resolv.conf":
            bind(self.folder / name, root / "etc" / name, read_only=True)
        for source, target, read_only in description["mounts"]:
            bind(source, root / target[1:], read_only)
        user, group = map(int, description["user"].split(":"))
        os.chroot(root)
        os.chdir(description["directory"])
        os.setgroups([int(one) for one in description["groups"]])
        os.setgid(group)
        os.setuid(user)
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        os.execve(shutil.which(command[0], path=description["environment"]["PATH"]), command,
                  description["environment"])


def main(role, name=None, *command):
    if role == "names":
        serve_names()
    container = Container(name)
    if role == "exec":
        sys.exit(container.execute(command))
    if role == "main":
        # /proc is still the test's, so it has the number that the test can signal.
        write(container.folder / "pid", os.readlink("/proc/self"))
    container.enter(command)


if __name__ == "__main__":
    main(*sys.argv[1:])
