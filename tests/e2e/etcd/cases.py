"""Runs the cases of a file for run_cases of lib.sh, which names the members in the environment."""
import base64
import contextlib
import faulthandler
import http.client
import json
import os
import random
import signal
import sys
import time
import traceback

TIMEOUT = 10 * int(os.environ["SLOW"])
PIDS = dict(sorted(tuple(map(int, member.split(":"))) for member in os.environ["MEMBERS"].split()))
PORTS = list(PIDS)
CASES = []
STATUS_HEADERS = {}  # cases whose members check clients put a token here
random.seed(os.environ["SEED"])


def case(*variants):
    """Marks a case, which runs once, or with each of these classes."""
    def mark(function):
        CASES.extend([(function, [variant]) for variant in variants] or [(function, [])])
        return function
    return mark


def describe(error):
    """In one line, since a summary of the tests shows no more."""
    places = [f"{frame.name}:{frame.lineno}" for frame in traceback.extract_tb(error.__traceback__)[1:]]
    return f": {error!r:.300} in {' > '.join(places[:6])}"


def run():
    names = sys.argv[1:]
    assert set(names) <= {function.__name__ for function, _ in CASES}, names
    for function, arguments in [one for name in names for one in CASES if one[0].__name__ == name] or CASES:
        faulthandler.dump_traceback_later(6 * TIMEOUT, exit=True)  # shows where a case hangs
        began, result, cause = time.monotonic(), "passed", ""
        try:
            function(*arguments)
        except Exception as error:
            traceback.print_exc()
            result, cause = "failed", describe(error)
        print(result, ", ".join(one.__name__.replace("_", " ") for one in [function] + arguments),
              f"({time.monotonic() - began:.1f} s){cause}", flush=True)
    os._exit(0)  # threads of the libraries may still wait for streams


def same(got, expected):
    assert got == expected, f"expected {expected!r:.600}, got {got!r:.600}"


def until(condition):
    end = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < end, "the time is over"
        time.sleep(0.05)
    return result


def noise(size):
    """Text that the server cannot compress, for a case that depends on the stored size of a value."""
    return base64.b64encode(random.randbytes(size))[:size]


def own_megabytes(pid):
    with open(f"/proc/{pid}/status") as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith("RssAnon:")) * 1024 // 1000000


def connect(port):
    return http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)


def plain(port, method, path, body=None, headers=None):
    """The answer to a request in HTTP/1.1, with its body."""
    with contextlib.closing(connect(port)) as connection:
        connection.request(method, path, body, headers or {})
        answer = connection.getresponse()
        answer.body = answer.read()
    return answer


def status(port):
    return json.loads(plain(port, "GET", "/status", headers=STATUS_HEADERS).body)


def leader(ports=PORTS):
    return until(lambda: [port for port in ports if plain(port, "GET", "/leader").status == 200])[0]


def followers():
    return sorted(set(PORTS) - {leader()})


def follower():
    return followers()[0]


def await_ready():
    until(lambda: all(plain(port, "GET", "/readyz").status == 200 for port in PORTS)
          and {status(port)["leader_id"] for port in PORTS} == {status(leader())["id"]})


@contextlib.contextmanager
def frozen(*ports):
    def has_stopped(pid, thread):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/stat") as stat:
            return ") T " in stat.read()

    try:
        for pid in map(PIDS.get, ports):
            os.kill(pid, signal.SIGSTOP)
            until(lambda: all(has_stopped(pid, thread) for thread in os.listdir(f"/proc/{pid}/task")))
        yield
    finally:
        for port in ports:
            os.kill(PIDS[port], signal.SIGCONT)
        await_ready()
