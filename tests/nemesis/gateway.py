"""gateway.py -- a client that uses the keys of clients.py through etcd's API, at any member.

So most of its writes are forwarded. Its answers are translated to those of plain HTTP, and errors
mean what raftd-etcd(7) promises."""
import base64
import json

from clients import Answer, Client, NotSent

NOT_APPLIED = ("no leader", "leader changed", "server stopped", "too many requests", "database space exceeded",
               "is quarantined", "this member is not ready")


def encode(request):
    return json.dumps(request, default=lambda data: base64.b64encode(data).decode()).encode()


def failure(answer):
    text = answer.body.decode(errors="replace")
    status = 504 if "request timed out" in text else 503 if any(known in text for known in NOT_APPLIED) else 500
    return Answer(status, {}, answer.body)


class GatewayClient(Client):
    def call(self, member, method, request, until):
        return self.ask(member, "POST", "/v3/kv/" + method, "", encode(request), until)

    def send_read(self, member, key, until):
        request = {"key": key.encode()}
        if self.rng.random() < 0.2:  # a range is read from a view of the store
            request["range_end"] = key.encode() + b"\0"
        answer = self.call(member, "range", request, until)
        if answer.status != 200:
            return failure(answer)
        for found in json.loads(answer.body).get("kvs", []):
            return Answer(200, {"etag": found["mod_revision"]}, base64.b64decode(found["value"]))
        return Answer(404, {}, b"")

    def send_change(self, key, kind, index, body):
        key = key.encode()
        put = {"key": key, "value": body, "prev_kv": True}
        unchanged = {"key": key, "target": "MOD", "mod_revision": index}
        method, request = {"set": ("put", put), "delete": ("deleterange", {"key": key}),
                           "set-if": ("txn", {"compare": [unchanged], "success": [{"request_put": put}]})}[kind]
        try:
            answer = self.call(self.rng.choice(self.cluster.inside()), method, request, self.deadline())
        except NotSent:
            return "never"
        except (OSError, ValueError):
            return "unknown"
        if answer.status != 200:
            return failure(answer)
        result = json.loads(answer.body)
        headers = dict.fromkeys(("etag", "raftd-index"), result["header"]["revision"])
        if kind == "delete":
            return Answer(204 if "deleted" in result else 404, headers, b"")
        if kind == "set-if":
            if not result.get("succeeded"):
                return Answer(412, {}, b"")
            result = result["responses"][0]["response_put"]
        return Answer(204 if "prev_kv" in result else 201, headers, b"")
