"""The requests of states.sh: at least one for each route, parameter and etcd method.

Sent in order to a healthy member, each succeeds or has the status `refused`. They may also be sent
in any order, for ever, because none changes the members, the authentication setting or the data of
SEED. Then only the status of those in `racing` may differ. A response that is based on the data of
SEED contains `shows`."""
import collections
import json

from cases import noise
from client import below

Http = collections.namedtuple("Http", "method target body headers shows refused races",
                              defaults=(None, {}, None, None, False))
Call = collections.namedtuple("Call", "method request shows refused races", defaults=({}, None, None, False))

KEY, VALUE, ROLE = b"kept/a", b"the-value", "kept-role"
LEASE, OTHER_LEASE, NO_MEMBER = 77, 78, 99
LARGE = noise(75000) + b"v" * 75000  # it is compressed, and still large
LINES = {"Accept": "application/x-ndjson", "Content-Type": "application/x-ndjson"}
UNKNOWN, INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION, OUT_OF_RANGE = 2, 3, 5, 9, 11

SEED = [
    Call("grant", {"ID": LEASE, "TTL": 86400}),
    Call("put", {"key": KEY, "value": VALUE, "lease": LEASE}),
    Call("put", {"key": b"kept/large", "value": LARGE}),
    Call("campaign", {"name": b"kept/election", "lease": LEASE, "value": VALUE}),
    Call("role_add", {"name": ROLE}),
    Call("user_add", {"name": "kept-user", "options": {"no_password": True}}),
    Call("user_grant", {"user": "kept-user", "role": ROLE}),
    Call("role_grant", {"name": ROLE, "perm": {"key": KEY}}),
]


def racing(*requests):
    return [request._replace(races=True) for request in requests]


# ---- the HTTP API ----


def get(target, shows=None, headers={}, refused=None):
    return Http("GET", target, None, headers, shows, refused)


def post(target, refused=None, **fields):
    return Http("POST", target, json.dumps(fields), refused=refused)


def reads_of_store(consistency):
    return [
        get(f"/db/kept/a?{consistency}", VALUE),
        get(f"/db/kept/a?at=2100-01-01T00:00:00Z&{consistency}", VALUE),
        get(f"/db/?prefix=kept/&{consistency}", VALUE, LINES),
        get(f"/db?prefix=kept/&after=kept/0&limit=9&folders&contains=a&preview=9&{consistency}", VALUE,
            {"Accept": "application/json"}),
        get(f"/db/?prefix=kept/&at=2100-01-01T00:00:00Z&{consistency}", KEY),
        get(f"/sizes?prefix=kept/&depth=2&limit=9&{consistency}", b"kept/large"),
        get(f"/db/?prefix=kept/a&watch&{consistency}", VALUE),
        get(f"/db?prefix=w/&watch&since=5&{consistency}"),
        get(f"/db/?prefix=w/&watch&since=5&details&{consistency}"),
        get(f"/history/kept/a?previous&limit=1&{consistency}"),
        get(f"/history/?prefix=w/&summary&before=9&{consistency}"),
        get(f"/history/?revision=5&keys&{consistency}"),
        get(f"/history?since=5&until=9&user=a&kind=created&{consistency}"),
        get(f"/users?{consistency}", b"kept-user"),
        get(f"/backup?{consistency}", VALUE),
    ]


PAGES = """/ /ui /openapi.json /user /status /metrics /events /samples /activity /leader /livez /readyz
    /livez?verbose /readyz?verbose /livez/serializable_read /readyz/linearizable_read /health /version
    /cluster /cluster/members /cluster/identity /backups?before=9""".split()

HTTP_REQUESTS = reads_of_store("stale") + reads_of_store("stale=0") + list(map(get, PAGES)) + [
    get("/ui/", refused=307),
    get("/ui/missing", refused=404),
    get("/backups/missing", refused=404),
    get("/backups/requests/1"),
    Http("POST", "/backups", refused=409),
    get("/ttl/kept/a", b"left_ms"),
    Http("POST", "/syntax?format=json"),
    Http("POST", "/syntax?format=xml", refused=400),
    Http("POST", "/syntax/yaml"),
    get("/db/kept/a?wait=1s", VALUE, {"If-None-Match": '"0"'}),
    Http("HEAD", "/db/kept/a"),
    Http("HEAD", "/db/"),
    *racing(Http("PUT", "/db/w/expiring?ttl=60", "v"),
            Http("PATCH", "/db/w/expiring"),
            Http("POST", "/db/w/counter?increment=1"),
            Http("POST", "/db/w/large", LARGE),
            Http("PUT", "/db/w/forwarded", "v", {"Raftd-Forward": "1"}),
            Http("DELETE", "/db/w/large")),
    Http("POST", "/db/", '{"key":"w/bulk/1","value":"v"}\n', LINES),
    Http("POST", "/db/?dry-run&growth=0", '{"key":"w/bulk/2","value":"v"}\n', LINES),
    Http("PUT", "/db/", "v", refused=400),
    Http("DELETE", "/db/?prefix=w/bulk/"),
    Http("DELETE", "/db/?all&dry-run"),
    Http("DELETE", "/db/?prefix=kept/&dry-run", shows=b'"deleted":3'),
    post("/txn?prefix=none/&seen=5", key="w/txn", value="v"),
    post("/txn?dry-run&growth=0", key="w/txn", value="v"),
    Http("POST", "/txn", '{"key":"kept/a","etag":0}', shows=KEY, refused=412),
    *racing(Http("POST", "/undo?prefix=w/txn&to=9"),
            Http("POST", "/undo?all&to=9&by=a&dry-run&diff&limit=1"),
            Http("POST", "/undo?prefix=none/&to=9&seen=9&include-ttl&skip-ttl"),
            Http("POST", "/undo?revision=5&dry-run&skip-ttl")),
    Http("POST", "/erase?revision=5&dry-run"),
    Http("PUT", "/backup?ignore-backup-auth&dry-run", "no backup", {"If-Match": '"1"'}, refused=412),
    *racing(post("/users/add?force", name="web", rights="read:w/", ttl=3600),
            post("/users/grant?force", name="web", rights="write:w/"),
            post("/users/revoke?force", name="web", rights="write:w/"),
            post("/users/rotate?force", name="web"),
            post("/users/limit?force", name="web", requests=9),
            post("/users/remove?force", name="web"),
            post("/users/checks?force&dry-run", on=False)),
    Http("POST", "/user/sign-out"),
    post("/cluster/members?dry-run&force", id=NO_MEMBER, name="new", client="127.0.0.1:1", peer="127.0.0.1:2"),
    Http("PUT", "/cluster/members/missing?dry-run&force", '{"role":"learner"}', refused=404),
    Http("DELETE", "/cluster/members/missing?dry-run&force", refused=404),
    Http("POST", "/cluster/leader", "missing", refused=404),
    post("/archive/reports", 409, cluster=1, id=1, location="vault:/archive"),
    post("/cluster/invitation", 400, cluster=1),  # a complete one would make an empty server leave
    post("/join", 409, name="new", connectionString="http://127.0.0.1:1"),
]

# ---- the etcd API ----


def is_created_at(key, revision):
    return [{"key": key, "target": "CREATE", "create_revision": revision}]


def put_of(key):
    return {"request_put": {"key": key, "lease": LEASE}}


def range_of(**request):
    return {"request_range": request}


def ranges(**consistency):
    return [
        Call("range", {"key": KEY, **consistency}, VALUE),
        Call("range", {**below(b"kept/"), **consistency}, VALUE),
        Call("range", {**below(b"kept/"), "limit": 1, "sort_target": "CREATE", **consistency}, VALUE),
        Call("range", {**below(b"kept/"), "revision": 5, "count_only": True, **consistency}),
        Call("range_stream", {**below(b"kept/"), **consistency}, VALUE),
        Call("txn", {"success": [range_of(key=KEY, **consistency), range_of(**below(b"kept/"), **consistency)]}, VALUE),
    ]


LOCK, CANDIDATE = b"w/mutex/4d", b"w/election/4d"
OWNER = range_of(**below(b"w/mutex/"), limit=1, sort_target="CREATE", sort_order="ASCEND")
FORMER_LEADER = {"name": b"w/campaign", "key": b"w/campaign/4d", "rev": 1, "lease": LEASE}

# The mutex and the election of etcd's Go client: acquire, find the predecessor, campaign, proclaim,
# resign and unlock.
RECIPE_CALLS = [
    Call("txn", {"compare": is_created_at(LOCK, 0), "success": [put_of(LOCK), OWNER],
                 "failure": [range_of(key=LOCK), OWNER]}),
    Call("range", {**below(b"w/mutex/"), "limit": 1, "sort_target": "CREATE", "sort_order": "DESCEND",
                   "max_create_revision": 9}),
    Call("txn", {"compare": is_created_at(CANDIDATE, 0), "success": [put_of(CANDIDATE)],
                 "failure": [range_of(key=CANDIDATE)]}),
    Call("txn", {"compare": is_created_at(CANDIDATE, 9), "success": [put_of(CANDIDATE)]}),
    Call("txn", {"compare": is_created_at(CANDIDATE, 9), "success": [{"request_delete_range": {"key": CANDIDATE}}]}),
    Call("delete", {"key": LOCK}),
]

CALLS = ranges() + ranges(serializable=True) + RECIPE_CALLS + [
    *racing(Call("put", {"key": b"w/put/1", "value": LARGE, "prev_kv": True}),
            Call("put", {"key": b"w/put/1", "ignore_value": True}),
            Call("delete", {**below(b"w/put/"), "prev_kv": True})),
    Call("txn", {"success": [put_of(b"w/read"), range_of(**below(b"kept/"))]}, VALUE),
    Call("txn", {"success": [put_of(b"w/read"), range_of(key=KEY, revision=5)]}),
    Call("watch", {"create_request": below(b"w/")}),
    Call("watch", {"create_request": {**below(b"w/"), "start_revision": 5, "prev_kv": True}}),
    Call("compact", {"revision": 1 << 60}, refused=OUT_OF_RANGE),
    *racing(Call("grant", {"ID": OTHER_LEASE, "TTL": 60}),
            Call("revoke", {"ID": OTHER_LEASE})),
    Call("keepalive", {"ID": LEASE}, "'TTL': 86400"),
    Call("timetolive", {"ID": LEASE, "keys": True}, KEY),
    Call("leases", {}, f"'ID': {LEASE}"),
    *racing(Call("lock", {"name": b"w/lock", "lease": LEASE}),
            Call("unlock", {"key": b"w/lock/4d"}),
            Call("campaign", {"name": b"w/campaign", "lease": LEASE})),
    Call("proclaim", {"leader": FORMER_LEADER}, refused=UNKNOWN),
    Call("resign", {"leader": FORMER_LEADER}),
    Call("leader", {"name": b"kept/election"}, VALUE),
    Call("observe", {"name": b"kept/election"}, VALUE),
    Call("members", {}, "clientURLs"),
    Call("add", {"peerURLs": ["no URL"]}, refused=INVALID_ARGUMENT),
    Call("update", {"ID": NO_MEMBER, "peerURLs": ["http://127.0.0.1:2"]}, refused=NOT_FOUND),
    Call("remove", {"ID": NO_MEMBER}, refused=NOT_FOUND),
    Call("promote", {"ID": NO_MEMBER}, refused=NOT_FOUND),
    Call("move", {"targetID": NO_MEMBER}, refused=FAILED_PRECONDITION),
    Call("status"),
    Call("health"),
    Call("alarm"),
    Call("alarm", {"action": "DEACTIVATE"}),
    Call("defragment"),
    Call("hash"),
    Call("hashkv"),
    Call("snapshot"),
    *racing(Call("authenticate", {"name": "missing", "password": "p"}, refused=FAILED_PRECONDITION),
            Call("auth_enable", refused=FAILED_PRECONDITION),  # there is no user root
            Call("auth_disable")),
    Call("auth_status"),
    *racing(Call("role_add", {"name": "r"}),
            Call("role_grant", {"name": "r", "perm": {"key": b"w"}}),
            Call("role_revoke", {"role": "r", "key": b"w"}),
            Call("user_add", {"name": "u", "options": {"no_password": True}}),
            Call("user_password", {"name": "missing", "password": "p"}, refused=FAILED_PRECONDITION),
            Call("user_grant", {"user": "u", "role": "r"}),
            Call("user_revoke", {"name": "u", "role": "r"}),
            Call("user_delete", {"name": "u"}),
            Call("role_delete", {"role": "r"})),
    Call("user_get", {"name": "kept-user"}, ROLE),
    Call("user_list", {}, "kept-user"),
    Call("role_get", {"role": ROLE}, KEY),
    Call("role_list", {}, ROLE),
]
