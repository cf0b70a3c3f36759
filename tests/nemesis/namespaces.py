"""namespaces.py -- the network between members, with faults made by the kernel.

Each member has a network namespace of its own at one bridge, and nft drops packets between them.
links.py breaks connections; this drops packets, as a real network does, so senders retransmit and
time out by themselves.

The run itself is in a namespace (enter), so the machine's own network is not changed. This needs
root, or a kernel that allows unprivileged namespaces. All rules of links.py but `delay` exist here;
refuse is the same as cut, and lose drops at least that share of the packets."""
import ctypes
import os
import subprocess
import time

CLONE_NEWNET = 0x40000000
TABLE = """
table bridge faults {
    set cut { type ifname . ifname; }
    set thin { type ifname . ifname; }
    set lose { type ifname . ifname; }
    chain forward {
        type filter hook forward priority 0; policy accept;
        iifname . oifname @cut drop
        iifname . oifname @thin limit rate over 50 kbytes/second burst 16 kbytes drop
        iifname . oifname @lose numgen random mod 100 < 15 drop
    }
}
"""


def run(command, text=None, **options):
    subprocess.run(command.split(), input=text, text=True, check=True, **options)


def enter():
    """Enters a new network namespace with a bridge; False: this machine does not allow it."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    try:
        for command, text in (("ip link set lo up", None), ("ip link add br0 type bridge", None), ("nft -f -", TABLE),
                              ("ip link add v0 type veth peer name v00", None),
                              ("unshare --net nsenter --version", None)):
            run(command, text, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    except (OSError, subprocess.CalledProcessError):
        return False
    return True


class Namespaces:
    def __init__(self, cluster):
        self.rules = {}
        self.holders = []
        run(f"ip address add {cluster.address(200, 1)}/16 dev br0")
        run("ip link set br0 up")
        for member in cluster.members:
            self.holders.append(subprocess.Popen(["unshare", "--net", "sleep", "infinity"]))
            member.namespace = ["nsenter", f"--net=/proc/{self.holders[-1].pid}/ns/net"]
            self.connect(member, self.holders[-1].pid)

    def connect(self, member, holder):
        ours = os.readlink("/proc/self/ns/net")
        while os.readlink(f"/proc/{holder}/ns/net") == ours:
            time.sleep(0.01)
        inside = " ".join(member.namespace)
        run(f"ip link add v{member.number} type veth peer name eth0 netns {holder}")
        run(f"ip link set v{member.number} master br0 up")
        for address in (member.real, member.public(0), member.public(1)):
            run(f"{inside} ip address add {address}/16 dev eth0")
        run(f"{inside} ip link set eth0 up")
        run(f"{inside} ip link set lo up")

    def set(self, rules):
        """Applies all of them at once; returns when they are in force."""
        if rules == self.rules:
            return
        self.rules = rules
        commands = []
        for name, keys in (("cut", ("cut", "refuse")), ("thin", ("rate",)), ("lose", ("lose",))):
            links = [link.split(">") for link, rule in rules.items() if any(rule.get(key) for key in keys)]
            commands.append(f"flush set bridge faults {name}")
            if links:
                elements = ", ".join(f'"v{a}" . "v{b}"' for a, b in links)
                commands.append(f"add element bridge faults {name} {{ {elements} }}")
        run("nft -f -", "\n".join(commands) + "\n")

    def close(self):
        for holder in self.holders:
            holder.kill()
            holder.wait()
