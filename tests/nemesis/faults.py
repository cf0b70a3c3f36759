"""faults.py -- the faults that a cluster can have, and the plan of a run: which ones, when, several at a time.

A fault is a function (cluster, rng). It returns another function (world, seconds since it began),
which adds the wanted state to `world` while the fault lasts. The driver applies the sum of all
current faults (World). So faults can overlap, and nothing of a fault stays when it ends."""
import collections
import random
import signal

from names import SILENT, UNKNOWN

KINDS = {}  # name: (group, function)


def kind(group):
    def note(function):
        KINDS[function.__name__.replace("_", "-")] = (group, function)
        return function
    return note


class World:
    """The state that all current faults want together."""

    def __init__(self, cluster, dns=0):
        self.cluster = cluster
        self.dns = dns  # a mode of names.py
        self.renumbered = set()  # their names have other addresses
        self.down = {}  # member: signal that ends it
        self.paused = set()
        self.dark = set()  # without power
        self.links = {}
        self.disk = collections.defaultdict(list)  # member: lines for iofault.c
        self.clock = {}  # member: line for clock.c
        self.descriptors = {}  # member: how many it may have
        self.memory = {}  # member: how many bytes more than now
        self.failpoint = {}  # member: (where it is to end, at which pass)

    def link(self, a, b, **rule):
        self.links.setdefault(f"{a.number}>{b.number}", {}).update(rule)

    def between(self, some, others, **rule):
        for a in some:
            for b in others:
                if a is not b:
                    self.link(a, b, **rule)
                    self.link(b, a, **rule)


def one(cluster, rng):
    return rng.choice(cluster.inside())


def leader(cluster, rng):
    return cluster.leader() or one(cluster, rng)


def majority(cluster, rng):
    inside = cluster.inside()
    return rng.sample(inside, len(inside) // 2 + 1)


def others(cluster, member):
    return [m for m in cluster.inside() if m is not member]


# ---- processes ----

def ended(members, number=signal.SIGKILL):
    return lambda world, t: world.down.update((m, number) for m in members)


def stopped(members):
    return lambda world, t: world.paused.update(members)


@kind("process")
def kill_one(cluster, rng):
    return ended([one(cluster, rng)])


@kind("process")
def kill_leader(cluster, rng):
    return ended([leader(cluster, rng)])


@kind("process")
def kill_majority(cluster, rng):
    return ended(majority(cluster, rng))


@kind("process")
def kill_all(cluster, _):
    return ended(cluster.inside())


@kind("process")
def kill_again_and_again(cluster, rng):
    victim = one(cluster, rng)
    return lambda world, t: world.down.update({victim: signal.SIGKILL} if t % 0.6 < 0.1 else {})


@kind("process")
def kill_one_after_another(cluster, rng):
    order, period = rng.sample(cluster.inside(), len(cluster.inside())), rng.choice((0.5, 1))

    def kill_next(world, t):
        if t % period < 0.1:
            world.down[order[int(t / period) % len(order)]] = signal.SIGKILL
    return kill_next


@kind("process")
def terminate_one(cluster, rng):
    return ended([one(cluster, rng)], signal.SIGTERM)


@kind("process")
def terminate_leader(cluster, rng):
    return ended([leader(cluster, rng)], signal.SIGTERM)


@kind("process")
def pause_one(cluster, rng):
    return stopped([one(cluster, rng)])


@kind("process")
def pause_leader(cluster, rng):
    return stopped([leader(cluster, rng)])


@kind("process")
def pause_majority(cluster, rng):
    return stopped(majority(cluster, rng))


@kind("process")
def pause_all(cluster, _):
    return stopped(cluster.inside())


@kind("process")
def stutter(cluster, rng):
    """Repeatedly paused for longer than an election timeout, and running for less."""
    victim = leader(cluster, rng)
    return lambda world, t: world.paused.update([victim] if t % 1.0 < 0.7 else [])


# ---- links ----

@kind("link")
def halves(cluster, rng):
    some = rng.sample(cluster.inside(), len(cluster.inside()) // 2)
    return lambda world, t: world.between(some, [m for m in cluster.inside() if m not in some], cut=True)


@kind("link")
def leader_alone(cluster, rng):
    alone = leader(cluster, rng)
    return lambda world, t: world.between([alone], others(cluster, alone), cut=True)


@kind("link")
def leader_mute(cluster, rng):
    mute = leader(cluster, rng)
    return lambda world, t: [world.link(mute, m, cut=True) for m in others(cluster, mute)]


@kind("link")
def leader_deaf(cluster, rng):
    deaf = leader(cluster, rng)
    return lambda world, t: [world.link(m, deaf, cut=True) for m in others(cluster, deaf)]


@kind("link")
def one_link(cluster, rng):
    """Two members cannot reach each other, but all others (Cloudflare, November 2020)."""
    a = leader(cluster, rng)
    b = rng.choice(others(cluster, a) or [a])
    return lambda world, t: world.between([a], [b], cut=True)


@kind("link")
def one_way(cluster, rng):
    links = [(a, b) for a in cluster.inside() for b in others(cluster, a)]
    some = rng.sample(links, len(links) // 3)
    return lambda world, t: [world.link(a, b, cut=True) for a, b in some]


@kind("link")
def ring(cluster, rng):
    """Each member reaches its two neighbours; of three, each receives from one and sends to the other."""
    order = rng.sample(cluster.inside(), len(cluster.inside()))
    count = len(order)
    near = (1,) if count <= 3 else (1, count - 1)
    return lambda world, t: [world.link(order[i], order[j], cut=True) for i in range(count) for j in range(count)
                             if i != j and (j - i) % count not in near]


@kind("link")
def bridge(cluster, rng):
    """Two halves that share one member."""
    order = rng.sample(cluster.inside(), len(cluster.inside()))
    middle = len(order) // 2
    return lambda world, t: world.between(order[:middle], order[middle + 1:], cut=True)


@kind("link")
def one_after_another(cluster, rng):
    """Isolates each member for a while: many elections, also by members with old logs."""
    order, period = rng.sample(cluster.inside(), len(cluster.inside())), rng.choice((0.4, 0.7, 1.2))

    def wish(world, t):
        alone = order[int(t / period) % len(order)]
        world.between([alone], others(cluster, alone), cut=True)
    return wish


@kind("link")
def flapping(cluster, rng):
    wish, period = rng.choice((halves, leader_alone, one_link, one_way))(cluster, rng), rng.choice((0.1, 0.4, 1.0))
    return lambda world, t: wish(world, t) if t % (2 * period) < period else None


def everywhere(cluster, **rule):
    return lambda world, t: world.between(cluster.inside(), cluster.inside(), **rule)


@kind("link")
def delay_all(cluster, rng):
    return everywhere(cluster, delay=rng.choice((5, 30, 100)))


@kind("link")
def delay_one(cluster, rng):
    far, delay = one(cluster, rng), rng.choice((50, 200, 500))
    return lambda world, t: world.between([far], others(cluster, far), delay=delay)


@kind("link")
def thin(cluster, rng):
    return everywhere(cluster, rate=rng.choice((20_000, 100_000)))


@kind("link")
def lose(cluster, rng):
    return everywhere(cluster, lose=rng.choice((0.001, 0.01, 0.05)))


@kind("link")
def reset_one(cluster, rng):
    victim = leader(cluster, rng)
    return lambda world, t: world.between([victim], others(cluster, victim), refuse=True)


@kind("link")
def reset_all(cluster, _):
    wish = everywhere(cluster, refuse=True)
    return lambda world, t: wish(world, t) if t % 0.8 < 0.1 else None


# ---- disks (tests/e2e/tools/iofault.c) ----

def disk(members, *lines):
    def wish(world, _):
        for member in members:
            world.disk[member] += lines
    return wish


def slow(members, ms):
    """Includes writes: those to the journal return when they are durable."""
    return disk(members, f"write:*:delay{ms}", f"sync:*:delay{ms}")


@kind("disk")
def slow_disk(cluster, rng):
    return slow([leader(cluster, rng)], rng.choice((20, 100, 400)))


@kind("disk")
def slow_disks(cluster, rng):
    return slow(cluster.inside(), rng.choice((10, 50, 100)))


@kind("disk")
def hung_disk(cluster, rng):
    return disk([one(cluster, rng)], "any:*:delay60000")


@kind("disk")
def hung_disk_of_leader(cluster, rng):
    return disk([leader(cluster, rng)], "any:*:delay60000")


@kind("disk")
def full_disk(cluster, rng):
    return disk([leader(cluster, rng)], "write:*:ENOSPC")


@kind("disk")
def full_disks(cluster, rng):
    return disk(majority(cluster, rng), "write:*:ENOSPC")


@kind("disk")
def failing_writes(cluster, rng):
    return disk([one(cluster, rng)], "write:*:EIO")


@kind("disk")
def failing_sync(cluster, rng):
    return disk([one(cluster, rng)], "sync:*:EIO")


@kind("disk")
def failing_disk_of_leader(cluster, rng):
    return disk([leader(cluster, rng)], "any:*:EIO")


@kind("disk")
def short_writes(cluster, rng):
    return disk([one(cluster, rng)], "write:*:short")


# ---- power (tests/e2e/tools/power_disk.c): kills processes and drops unflushed writes ----

def power_cut(members):
    return lambda world, t: world.dark.update(members)


@kind("power")
def power_of_one(cluster, rng):
    return power_cut([one(cluster, rng)])


@kind("power")
def power_of_leader(cluster, rng):
    return power_cut([leader(cluster, rng)])


@kind("power")
def power_of_majority(cluster, rng):
    return power_cut(majority(cluster, rng))


@kind("power")
def power_of_all(cluster, _):
    return power_cut(cluster.inside())


# ---- clocks (clock.c): RATE and SECONDS by which the wall clock is wrong ----

@kind("clock")
def fast_clock(cluster, rng):
    member, rate = leader(cluster, rng), rng.choice((1.1, 2, 5))
    return lambda world, t: world.clock.update({member: f"{rate} 0"})


@kind("clock")
def slow_clock(cluster, rng):
    member, rate = leader(cluster, rng), rng.choice((0.9, 0.5, 0.1))
    return lambda world, t: world.clock.update({member: f"{rate} 0"})


@kind("clock")
def clocks_differ(cluster, rng):
    rates = {m: f"{rng.uniform(0.5, 2):.2f} {rng.randrange(-3600, 3600)}" for m in cluster.inside()}
    return lambda world, t: world.clock.update(rates)


@kind("clock")
def clock_jumps(cluster, rng):
    member = one(cluster, rng)
    return lambda world, t: world.clock.update({member: f"1 {3600 if t % 0.5 < 0.25 else -3600}"})


# ---- what can mislead an archive: faults of the watched member, and wrong times ----

CLOCK_ERRORS_S = (-2 * 86400, -600, -90, 90, 600, 7 * 86400)


def watched(cluster, rng):
    return cluster.watched if cluster.watched in cluster.inside() else one(cluster, rng)


def wrong_clocks(members, rng):
    error = rng.choice(CLOCK_ERRORS_S)
    return lambda world, t: world.clock.update((m, f"1 {error}") for m in members)


@kind("archive")
def full_disk_of_watched(cluster, rng):
    return disk([watched(cluster, rng)], "write:*:ENOSPC")


@kind("archive")
def slow_link_to_watched(cluster, rng):
    """It stays behind, but keeps hearing from its leader."""
    far, rule = watched(cluster, rng), rng.choice(({"delay": 1000}, {"rate": 10_000}))
    return lambda world, t: [world.link(m, far, **rule) for m in others(cluster, far)]


@kind("archive")
def wrong_clock_of_watched(cluster, rng):
    """Only a watch without changes asks a clock. The clients never rest, but a full disk stops the changes."""
    member = watched(cluster, rng)
    wishes = [wrong_clocks([member], rng), disk([member] if rng.random() < 0.7 else [], "write:*:ENOSPC")]
    return lambda world, t: [wish(world, t) for wish in wishes]


@kind("archive")
def wrong_clock_of_leader(cluster, rng):
    return wrong_clocks([leader(cluster, rng)], rng)


@kind("archive")
def wrong_clock_of_all(cluster, rng):
    """As with a lone member, no majority corrects the time."""
    return wrong_clocks(cluster.inside(), rng)


# ---- DNS (names.py) ----

@kind("dns")
def failing_dns(_, rng):
    mode = rng.choice((SILENT, UNKNOWN, 0.2, 1.2))
    return lambda world, t: setattr(world, "dns", mode)


@kind("dns")
def changed_dns(cluster, rng):
    members = majority(cluster, rng)
    return lambda world, t: world.renumbered.update(members)


# ---- descriptors ----

@kind("descriptors")
def no_descriptors(cluster, rng):
    member, count = one(cluster, rng), rng.choice((8, 24, 40))
    return lambda world, t: world.descriptors.update({member: count})


# ---- memory ----

@kind("memory")
def no_memory(cluster, rng):
    """Limits memory to a little more than it has: then malloc fails, at any place."""
    member, more = rng.choice((one, leader))(cluster, rng), rng.choice((0, 100_000, 1_000_000))
    return lambda world, t: world.memory.update({member: more})


@kind("memory")
def little_memory_at_start(cluster, rng):
    """The same during a start, which needs some 90 MB: there is less, or just enough."""
    member, more = one(cluster, rng), rng.randrange(0, 120_000_000)

    def wish(world, t):
        if t < 0.1:
            world.down[member] = signal.SIGKILL
        world.memory[member] = more
    return wish


# ---- the lead ----

@kind("lead")
def hand_over(cluster, rng):
    """Leaders change with hardly any time without one, which would hide a long time that ends early."""
    asked = set()

    def wish(_, t):
        if int(t / 0.5) not in asked:
            asked.add(int(t / 0.5))
            leader(cluster, rng).ask("POST", "/cluster/leader", timeout=0.2)
    return wish


# ---- places in the program (src/base/failpoint.h) ----

@kind("failpoint")
def end_there(cluster, rng):
    member, order = rng.choice((one, leader))(cluster, rng), (rng.choice(cluster.failpoints), rng.choice((1, 2, 10)))
    return lambda world, t: world.failpoint.update({member: order})


@kind("failpoint")
def all_end_there(cluster, rng):
    order = (rng.choice(cluster.failpoints), rng.choice((1, 5)))
    return lambda world, t: world.failpoint.update((m, order) for m in cluster.inside())


# ---- the plan ----

Planned = collections.namedtuple("Planned", "begin end name seed")


# Simultaneous faults should be of different kinds: an isolated leader that is then killed loses
# more than with either fault.
LANES = (("link",), ("process", "failpoint", "power"),
         ("disk", "clock", "descriptors", "memory", "lead", "dns", "archive"))


def plan(seed, seconds, lanes, kinds):
    """The plan: `lanes` faults at a time, with short breaks. A seed gives always the same plan."""
    rng = random.Random(f"{seed} plan")
    choices = [sorted(name for name in kinds if KINDS[name][0] in lane) for lane in LANES]
    choices = [names for names in choices if names]
    planned = []
    for lane in range(lanes if choices else 0):
        names = choices[lane % len(choices)]
        at = rng.uniform(0.5, 1.5)
        while at < seconds - 0.5:
            end = min(seconds, at + rng.choice((0.5, 0.8, 1.2, 2, 4)))
            planned.append(Planned(at, end, rng.choice(names), rng.randrange(1 << 30)))
            at = end + rng.choice((0, 0.1, 1))
    return sorted(planned)
