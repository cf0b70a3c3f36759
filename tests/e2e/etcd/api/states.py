"""The client of states.sh, which sends the requests of states_requests.py.

    states.py covers ROUTES METHODS   the requests cover the output of print_routes and print_methods
    states.py seed HOST:PORT          writes the data that later responses must show
    states.py once HOST:PORT          each request has its expected result on a healthy member
    states.py flood HOST:PORT [empty] repeats all requests, each in its own thread, until SIGTERM

"flood" prints "round" whenever each request has had another response, and sends all requests at
once on SIGUSR1. "empty" is for a cluster that was not seeded. Each command prints the faults that
it finds, and then fails. Requests take turns with the tokens in $TOKENS; the first is an admin's."""
import collections
import http.client
import itertools
import json
import os
import random
import signal
import sys
import threading
import traceback
from urllib.parse import parse_qs

import grpc

from cases import TIMEOUT
from client import METHODS, decode, encode, from_json, grpc_path, to_json
from states_requests import CALLS, HTTP_REQUESTS, RECIPE_CALLS, SEED

TOKENS = os.environ.get("TOKENS", "").split() or [""]
PAUSE_SECONDS = 1.5  # the mean time between two requests of one thread
RECIPE_PAUSE_SECONDS = 0.3
RECIPE_CLIENTS = 3
ENDLESS_METHODS = {"watch", "observe", "keepalive"}

# HTTP statuses and gRPC codes, which do not overlap.
OK = 0
DECLINED = {307, 429, 503, 504, 507, 8, 14}
COMPACTED = {410, 11}
FORBIDDEN = {403, 7}
BROKEN = {401, 500, 501, 502, 12, 13, 15, 16}

Response = collections.namedtuple("Response", "status text")
faults = set()


def report(sender, fault):
    if sender not in faults:
        print(f"fault: {sender!s:.200}: {fault!s:.300}\n", end="", flush=True)
    faults.add(sender)


class Sender:
    """Sends one request. `send` raises ConnectionError if there is no complete response."""

    def __init__(self, address, request):
        self.address, self.request = address, request

    def __str__(self):
        return f"{type(self).__name__} {self.request[:2]}"

    def expects(self, response):
        if response.status != (self.request.refused or OK):
            return False
        shows = self.request.shows or ""
        return (shows.decode() if isinstance(shows, bytes) else shows) in response.text


class HttpSender(Sender):
    connection = None  # it is kept, so that requests reach a member that no longer listens

    def exchange(self, method, target, body, headers, token, is_endless):
        self.connection = self.connection or http.client.HTTPConnection(self.address, timeout=TIMEOUT)
        if token:
            headers = {**headers, "Authorization": "Bearer " + token}
        try:
            self.connection.request(method, target, body, headers)
            answer = self.connection.getresponse()
            if not is_endless:
                return answer.status, answer.read()
            line = answer.readline()
            self.connection.close()
            if not line:
                raise ConnectionError
            return answer.status, line
        except (ConnectionError, http.client.IncompleteRead) as error:
            self.connection.close()
            raise ConnectionError from error

    def send(self, token):
        status, body = self.exchange(*self.request[:4], token, "&watch" in self.request.target)
        return Response(OK if status < 400 and status != 307 else status, body.decode("latin-1"))


class GatewaySender(HttpSender):
    def send(self, token):
        method, request = self.request[:2]
        status, body = self.exchange("POST", "/v3/" + METHODS[method][1], to_json(request), {}, token,
                                     method in ENDLESS_METHODS)
        if not body.startswith(b"{"):
            return Response(status, body.decode())
        message = json.loads(body.partition(b"\n")[0])
        if "error" in message:
            return Response(message.get("code") or message["error"]["grpc_code"], str(message))
        return Response(OK, str(from_json(method, message.get("result", message))) if self.request.shows else "")


class GrpcSender(Sender):
    def __init__(self, address, request):
        super().__init__(address, request)
        options = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
        self.call = grpc.insecure_channel(address, options).unary_stream(grpc_path(request.method))

    def send(self, token):
        method, request = self.request[:2]
        answers = self.call(encode(METHODS[method][2], request), timeout=TIMEOUT,
                            metadata=[("token", token)] if token else [])
        try:
            messages = list(itertools.islice(answers, 1 if method in ENDLESS_METHODS else None))
        except grpc.RpcError as error:
            if error.code() == grpc.StatusCode.DEADLINE_EXCEEDED:
                raise TimeoutError from error
            return Response(error.code().value[0], error.details())
        answers.cancel()
        return Response(OK, str(decode(method, messages[0])) if self.request.shows else "")


def senders_of_calls(address, calls):
    senders = [GrpcSender(address, call) for call in calls]
    return senders + [GatewaySender(address, call) for call in calls if METHODS[call.method][1]]


def all_senders(address):
    return [HttpSender(address, request) for request in HTTP_REQUESTS] + senders_of_calls(address, CALLS)


# ---- covers ----


def is_path_of(route, path):
    prefix, wildcard, _ = route.partition("{}")
    return path.startswith(prefix) and path != prefix if wildcard else path == prefix


def covers(routes_file, methods_file):
    sent = [(request.method, *request.target.partition("?")[::2]) for request in HTTP_REQUESTS]
    for route in map(json.loads, open(routes_file)):
        if route["method"] == "HEAD":  # it has the handler of GET
            continue
        name = f"{route['method']} {route['path']}"
        if not any(method == route["method"] and is_path_of(route["path"], path) for method, path, _ in sent):
            report(name, "no request in states_requests.py")
        # A parameter counts for all spellings of a path.
        queries = "&".join(query for _, path, query in sent if path.startswith(route["path"].rstrip("/{}")))
        for parameter in (route["parameters"] or "").replace(",", " ").split():
            if parameter not in parse_qs(queries, keep_blank_values=True):
                report(name, f"no request in states_requests.py has the parameter {parameter}")
    for path in set(open(methods_file).read().split()) ^ {grpc_path(call.method) for call in CALLS}:
        report(path, "not both in the method table and in states_requests.py")


# ---- a healthy member ----


def send_in_order(senders):
    for sender in senders:
        response = sender.send(TOKENS[0])
        if not sender.expects(response):
            report(sender, response)


def seed(address):
    send_in_order([GrpcSender(address, call) for call in SEED])


def once(address):
    send_in_order(all_senders(address))


# ---- any member ----


class Flood:
    def __init__(self, senders, is_seeded):
        self.senders, self.is_seeded = senders, is_seeded
        self.unanswered = set(senders)
        self.changed = threading.Condition()
        self.is_ending = False

    def accepts(self, sender, token, response):
        if response.status in BROKEN:
            return False
        if response.status in DECLINED:
            return True
        if response.status in FORBIDDEN:
            return token != TOKENS[0]
        if response.status in COMPACTED and "future" not in response.text:
            return not sender.request.shows
        if sender.request.races or not self.is_seeded:
            return True
        return sender.expects(response)

    def count_response(self, sender):
        with self.changed:
            self.unanswered.discard(sender)
            if not self.unanswered:
                self.unanswered = set(self.senders)
                print("round\n", end="", flush=True)

    def repeat(self, sender):
        pause = RECIPE_PAUSE_SECONDS if sender.request in RECIPE_CALLS else PAUSE_SECONDS
        for token in itertools.cycle(TOKENS):
            try:
                response = sender.send(token)
                if not self.accepts(sender, token, response):
                    report(sender, response)
                self.count_response(sender)
            except ConnectionError:
                pass  # states.sh knows whether the member should be running
            except TimeoutError:
                report(sender, "it hangs")
            except Exception:
                report(sender, traceback.format_exc()[-300:])
            with self.changed:
                if self.is_ending:
                    return
                self.changed.wait(random.uniform(0, 2 * pause))

    def run(self, signals):
        threads = [threading.Thread(target=self.repeat, args=[sender]) for sender in self.senders]
        for thread in threads:
            thread.start()
        while not self.is_ending:
            received = signal.sigwait(signals)
            with self.changed:
                self.is_ending = received == signal.SIGTERM
                self.changed.notify_all()
        for thread in threads:
            thread.join()


def flood(address, store="seeded"):
    signals = {signal.SIGTERM, signal.SIGUSR1}
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    senders = all_senders(address) + senders_of_calls(address, RECIPE_CALLS * (RECIPE_CLIENTS - 1))
    if store == "empty":  # an election without a leader is observed in silence
        senders = [sender for sender in senders if sender.request.method != "observe"]
    Flood(senders, store == "seeded").run(signals)


{"covers": covers, "seed": seed, "once": once, "flood": flood}[sys.argv[1]](*sys.argv[2:])
os._exit(bool(faults))  # threads of the gRPC library may still wait for streams
