"""The checks of openapi.sh: openapi.py CHECK PORT [ARGUMENT...]. Prints each disagreement."""
import base64
import json
import re
import sys
import time
from pathlib import Path
from urllib.parse import unquote

import jsonschema

from openapi_contract import BYTES, LINES, PATIENCE, TEXT, Client, encode_parameters, expect, faults, resolved, send

# Other spellings of described paths, which would only duplicate the methods of a generated client.
ALIASES = {"/db": "/db/", "/history": "/history/", "/ui/": "/ui"}
# The route table admits these only so that the handler can explain the mistake.
REJECTED_ROUTES = {("PUT", "/db/")}
REJECTED_PARAMETERS = {"getKeyHistory": {"prefix"}}

KEY = "app/a b+c%/é?"
TOO_LARGE = "x" * (1536 * 1024 + 1)


def wait_until(condition):
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "timed out"
        time.sleep(0.05)


def etcd(path, **fields):
    response = send(call.port, "POST", "/v3/" + path, json.dumps(fields))
    assert response.status == 200, response.read()


def base64_of(text):
    return base64.b64encode(text.encode()).decode()


# ---- the document ----

def without_duplicates(pairs):
    expect(len(dict(pairs)) == len(pairs), f"a duplicate among {[name for name, _ in pairs]}")
    return dict(pairs)


def validity(official_schema):
    text = send(call.port, "GET", "/openapi.json").read().decode()
    document = json.loads(text, object_pairs_hook=without_duplicates)
    for error in jsonschema.Draft4Validator(json.loads(Path(official_schema).read_text())).iter_errors(document):
        expect(False, f"{error.json_path}: {error.message[:300]}")
    expect(document["info"]["version"] == call("getStatus").body["version"], "the version is wrong")
    expect('"additionalProperties": false' not in json.dumps(document), "a schema forbids later fields")

    # The official schema cannot express these rules.
    resolved(document, document)
    for kind in "parameters", "responses", "schemas":
        for name in document["components"][kind]:
            expect(f'"#/components/{kind}/{name}"' in text, f"{kind}/{name} is unused")
    without_duplicates([(o.name, o) for o in call.operations])
    for o in call.operations:
        expect(set(re.findall("{(.*?)}", o.path)) == o.parameters_in("path").keys(), f"{o.name}: wrong path parameters")


# ---- the route table ----

def compare_parameters(operation, actions):
    if any(action["ignores_unknown"] for action in actions):
        return
    query = operation.parameters_in("query")
    routed = {name for action in actions for name in (action["parameters"] or "").split(", ") if name}
    for name in (routed - REJECTED_PARAMETERS.get(operation.name, set())) ^ query.keys():
        expect(False, f"{operation.name}: {name} is only in the {'description' if name in query else 'route table'}")
    repeated = {name for name, p in query.items() if p["schema"]["type"] == "array"}
    expect(repeated == {action["repeated"] for action in actions} - {None}, f"{operation.name}: wrong repetition")


def compare_parameters_in_handlers(sources):
    """The route table does not list the parameters of routes that ignore unknown parameters."""
    reading = re.compile(r'\b(?:\w*query(?:_has|_flag|_number|_take\w*)?|exchange_(?:flag|key_parameter)|past_take_\w+)'
                         r'\([^,()]+, "([\w-]+)"')
    read = {name for file in Path(sources).rglob("*.c") if file.parent.name != "profiles"
            for name in reading.findall(file.read_text())}
    for name in read ^ {name for o in call.operations for name in o.parameters_in("query")}:
        expect(False, f"the parameter {name} is only in the {'handlers' if name in read else 'description'}")


def routes(table, sources):
    routed = {}
    for action in map(json.loads, Path(table).read_text().splitlines()):
        routed.setdefault((action["method"], ALIASES.get(action["path"], action["path"])), []).append(action)
    described = {(o.method, re.sub("{.*}", "{}", o.path)): o for o in call.operations}
    described |= {("HEAD", path): o for (method, path), o in described.items() if method == "GET"}
    for route in (routed.keys() - REJECTED_ROUTES) ^ described.keys():
        expect(False, f"{route} is only in the {'description' if route in described else 'route table'}")
    for route in routed.keys() & described.keys():
        compare_parameters(described[route], routed[route])
    compare_parameters_in_handlers(sources)
    for path in {path for _, path in described}:
        allowed = set(send(call.port, "OPTIONS", path.format("x")).getheader("Allow", "").split(", "))
        expect(allowed == {m for m, p in described if p == path} | {"OPTIONS"}, f"{path} allows {allowed}")


# ---- responses ----

def membership(second, third, fourth):
    """Leaves the first two servers as voters, with the first as their leader."""
    first_name, second_name, third_name = (call("getIdentity", port=p).body["name"] for p in (call.port, second, third))
    call("removeMember", 409, member=first_name)
    call("addMember", body={"client": f"localhost:{second}"}, dry_run=True)
    call("addMember", 201, body={"client": f"localhost:{second}", "role": "voter"}, force=True)
    call("addMember", body={"client": f"localhost:{second}"})
    call("join", body={"connectionString": f"http://localhost:{third}"})
    wait_until(lambda: sum(member["voter"] for member in call("listMembers").body["members"]) == 3)
    call("transferLeadership", body={"name": second_name})
    call("transferLeadership", body={"name": first_name}, port=second)
    call("transferLeadership", 404, body={"id": 1})
    call("updateMember", member=third_name, body={"role": "learner"}, dry_run=True, force=True)
    call("updateMember", 204, member=third_name, body={"role": "learner"}, force=True)
    call("updateMember", 404, member="none", body={"role": "learner"})
    call("removeMember", member=third_name, dry_run=True, force=True)
    call("removeMember", 204, member=third_name, force=True)
    invitation = {"cluster": call("getCluster").body["cluster"], "leader": f"localhost:{call.port}", "learner": True}
    call("invite", body=invitation, port=fourth)
    call("invite", 409, body=invitation | {"cluster": 1})


def keys():
    etag = call("putKey", 201, key=KEY, body=b"\xff\0", if_none_match="*").headers["ETag"]
    expect(call("getKey", key=KEY, stale=False).body == b"\xff\0", "the value has changed")
    listed = call("listKeys", prefix="app/").body["items"][0]["key"]
    expect(unquote(listed) == KEY and send(call.port, "GET", "/db/" + listed).status == 200, "%2F is not a slash")
    call("getKey", key=KEY, if_match=etag, at=etag.strip('"'))
    call("getKey", key=KEY, if_none_match='"0"', wait="1s")
    call("getKey", 304, key=KEY, if_none_match=etag, wait="10ms")
    call("getKey", 404, key="none", at=etag.strip('"'), accept=TEXT)
    call("getKey", 414, key="k" * 4097)
    call("renewKey", 409, key=KEY)
    call("postKey", key="lock/job", body=b"me", if_none_match="*")
    call("postKey", key="lock/job", body=b"me", if_match="*", ttl="1h")
    call("postKey", key="counter", increment=-5)
    call("postKey", 409, key="lock/job", increment=1)
    call("deleteKey", 204, key="counter")
    call("putKey", 204, key="lock/job", body=b"me", if_match="*", ttl="1h")
    call("renewKey", 204, key="lock/job", if_match="*")
    etcd("lease/grant", ID=7, TTL=3600)
    etcd("lock/lock", name=base64_of("mutex"), lease=7)
    for key in "lock/job", "mutex/7", KEY:
        call("getTtl", key=key)
    for name in "getKey", "putKey", "postKey", "renewKey", "deleteKey":
        call(name, 412, key="lock/job", if_match='"1"')
    for name in "getKey", "getTtl", "renewKey", "deleteKey":
        call(name, 404, key="none")
    expect(call("checkSyntax", format="json", body=b"[1,\n x]").body["line"] == 2, "the error in JSON has no line")
    expect(call("checkSyntax", format="yaml", body=b"a: @b@").body == {}, "a template has an error")
    call("checkSyntax", 413, format="json", body=TOO_LARGE.encode())
    expect(call("checkYaml", body=b"a: @b@").body["line"] == 1, "a template counts as YAML")
    expect(call("checkYaml", body=b"a: 1\n b: 2").body["line"] == 2, "the error in YAML has no line")
    expect(call("checkYaml", body=b"a: 1").body == {}, "valid YAML has an error")
    call("checkYaml", 400, body=b"\xff\xfe")
    call("checkYaml", 413, body=TOO_LARGE.encode())
    for name in "putKey", "postKey":
        call(name, 400, key="k", ttl="soon")
        call(name, 413, key="k", body=TOO_LARGE.encode())


def many_keys():
    call("writeKeys", body=[{"key": f"tmp/{n}", "value_base64": "/w==", "ttl": 3600} for n in range(3)])
    call("deleteKey", 204, key="tmp/0", if_match="*")
    call("deleteKey", 204, key="tmp/1", if_none_match='"1"')
    seen = call("runTransaction", body=[{"key": "app/b", "etag": 0, "value": "1"}]).body["revision"]
    call("runTransaction", body=[{"key": "app/b", "value": "2"}], prefix="app/", seen=seen)
    call("runTransaction", 409, body=[{"key": "app/b", "delete": True}], prefix="app/", seen=seen)
    call("runTransaction", 412, body=[{"key": key, "etag": 1} for key in ("app/b", "lock/job", "none")])
    for name in "writeKeys", "runTransaction":
        call(name, body=[{"key": "app/c", "value": "1"}], dry_run=True, growth="0")
        call(name, 400, body=[{"key": ""}])
        call(name, 413, body=[{"key": "k", "value": TOO_LARGE}])
    call("listKeys", preview=8, stale=True, watch=False)
    call("listKeys", folders=True, limit=1)
    call("listKeys", folders=True, accept=LINES)
    call("listKeys", at=str(seen), accept=LINES)
    call("listKeys", after="a", contains="B", accept=TEXT)
    call("getSizes", depth=2, limit=1, stale=True)
    call("getSizes", prefix="app/")
    call("deleteKeys", prefix="tmp/")
    call("deleteKeys", all=True, dry_run=True)
    call("deleteKeys", 400)
    watch = call("listKeys", watch=True, since=seen).body
    call("putKey", 201, key="brief", ttl="1s")
    expect(call("getActivity").body["watches"], "the watch is not listed")
    expect(any(line.get("expired") for line in watch), "the watch reports no expiry")
    watch = call("listKeys", watch=True, since=seen, details=True).body
    expect(any(line.get("ttl_ms") for line in watch), "the watch has no details")
    watch = call("listKeys", watch=True, since=seen, details=True, raftd_users="included").body
    expect(any(line.get("auth_state") for line in watch), "the watch has no state of the users")


def history():
    first = int(call("putKey", 201, key="undo/a", body=b"1").headers["Raftd-Index"])
    second = call("runTransaction", body=[{"key": k, "value": "2"} for k in ("undo/a", "undo/b")]).body["revision"]
    for name, subject in ("getKeyHistory", {"key": "undo/a"}), ("listChanges", {"prefix": ["undo/", "app/"]}):
        page = call(name, **subject, limit=1, keys=True).body
        call(name, **subject, before=page[-1]["next"], stale=True)
        call(name, **subject, revision=second, previous=True)
        call(name, **subject, since=str(first), until=str(second), kind="created,changed", summary=True)
        call(name, **subject, user="ops")
    call("listChanges", previous=True)
    call("listChanges", summary=True)
    call("undo", 409, revision=first)
    call("undo", prefix=["undo/", "app/"], to=str(first), seen=second, dry_run=True, diff=True, limit=10)
    call("undo", all=True, to=str(first), by="ops", dry_run=True, include_ttl=True, skip_ttl=True)
    call("undo", revision=second)
    call("erase", revision=first, dry_run=True)
    return first


def backups():
    wait_until(lambda: call("listScheduledBackups", before="2999-01-01T00:00:00Z").body["backups"])
    name = call("listScheduledBackups").body["backups"][0]["name"]
    call("downloadScheduledBackup", 404, name="none")
    request = call("requestScheduledBackup", 202).body["id"]
    wait_until(lambda: call("getBackupRequest", id=str(request)).body["state"] == "done")
    call("downloadBackup", accept=LINES)
    call("putKey", 201, key="k" * 481)  # selects format 2, which has lines for leases
    watch = call("listKeys", watch=True).body
    cluster = f'"{call("getCluster").body["cluster"]}"'
    for accept in LINES, BYTES:
        call("downloadScheduledBackup", name=name, accept=accept)
        backup = call("downloadBackup", accept=accept, stale=False).body
    call("restoreBackup", 428, body=backup)
    call("restoreBackup", 412, body=backup, if_match='"1"')
    call("restoreBackup", 400, body=[{"raftd_backup": 1}], if_match=cluster)
    call("restoreBackup", body=backup, if_match=cluster, dry_run=True)
    call("restoreBackup", body=backup, if_match=cluster, ignore_backup_auth=True)
    expect(any(line.get("gone") for line in watch), "the restore does not end the watch")


def compacted(revision):
    call("getKey", 410, key=KEY, at=str(revision))
    call("listKeys", 410, watch=True, since=revision)
    call("getKeyHistory", 410, key=KEY, revision=revision)
    call("listChanges", 410, revision=revision)
    call("undo", 410, revision=revision)


def monitoring(follower):
    moment = {"revision": 1, "time": "2027-01-01T00:00:00Z"}
    report = {"cluster": call("getCluster").body["cluster"], "id": 1, "location": "vault:/archive"}
    call("reportArchive", 204, body=report)
    call("reportArchive", 204, body={**report, "id": 2, "newest": moment, "uploads": {"newest": moment, "waiting": 0}})
    call("reportArchive", 409, body={**report, "cluster": 1})
    for port in call.port, follower:
        for name in "getStatus", "getCluster", "listEvents", "listSamples", "getActivity", "getMetrics":
            call(name, port=port)
    for name in "checkLiveness", "checkReadiness":
        call(name, verbose="1", exclude=["non_learner", "data_corruption"])
    for o in call.operations:
        if "check" in o.parameters:
            for check in o.parameters["check"]["schema"]["enum"]:
                call(o.name, check=check, verbose="1")
            call(o.name, 404, check="none")
    call("checkLeadership")
    call("checkLeadership", 503, port=follower)


def documents():
    call("getOpenApi")
    call("getIndex")
    call("getIndex", accept="text/html")
    call("getConsole")
    for file, status in {"main.js": 200, "console.css": 200, "icon.svg": 200, "index.html": 307, "none": 404}.items():
        call("getConsoleFile", status, file=file)


def users():
    """Enables authentication. Returns the tokens of an administrator and of an ordinary user."""
    call("getCurrentUser")
    call("setAuthentication", 409, body={"on": True})
    admin = call("addUser", body={"name": "ops", "rights": ["admin"]}, force=False).body["token"]
    ordinary = call("addUser", body={"name": "web", "rights": ["write"]}).body["token"]
    call("addUser", body={"name": "old", "ttl": 3600})
    call("addUser", 409, body={"name": "old"})
    etcd("auth/role/add", name="reader")
    etcd("auth/role/grant", name="reader", perm={"key": base64_of("a"), "range_end": base64_of("c")})
    etcd("auth/user/grant", user="old", role="reader")
    changes = {"grantPermissions": {"rights": ["read:app/"]}, "revokePermissions": {"rights": ["read:app/"]},
               "rotateToken": {"ttl": 60}, "setRateLimits": {"requests": 1, "write_bytes": 4096, "watches": 1},
               "removeUser": {}}
    for name, fields in changes.items():
        call(name, body={"name": "old", **fields}, force=False)
        call(name, 404, body={"name": "none", **fields})
        call("listUsers", stale=False)
    call.authorization = "Bearer " + admin
    call("setAuthentication", body={"on": True}, force=False)
    call("setAuthentication", body={"on": True}, dry_run=True)
    call("removeUser", 409, body={"name": "ops"})
    call("signOut")
    return admin, ordinary


def redirects(follower):
    call("setRateLimits", 404, body={"name": "old", "requests": 1}, port=follower)
    call("setAuthentication", body={"on": True}, dry_run=True, port=follower)
    call("addUser", body={"name": "old"})
    for_any_member = ("checkSyntax", "checkYaml", "invite", "reportArchive", "requestScheduledBackup",
                      "signOut")  # which redirects only a login; see sign-out.sh
    for o in call.operations:
        if o.name == "getTtl" or (o.method != "GET" and o.name not in for_any_member):
            location = call(o.name, 307, port=follower, **o.example).headers["Location"]
            target, _ = encode_parameters(o, {name: value for name, value in o.example.items() if name != "body"})
            expect(location == f"http://localhost:{call.port}{target}", f"{o.name} redirects to {location}")


def authentication(admin, ordinary):
    for o in call.operations:
        call.authorization = None
        call(o.name, 200 if o.described.get("security") == [] else 401, **o.example)
        call.authorization = "Basic " + base64_of("web:" + ordinary)
        status = call(o.name, None, **o.example).status
        needs_admin = "Requires the admin permission" in o.described.get("description", "")
        expect(status != 401 and (status == 403) == needs_admin, f"{o.name} returns {status} to an ordinary user")
    call.authorization = "Bearer " + admin
    call("setRateLimits", body={"name": "web", "requests": 1})
    call.authorization = "Bearer " + ordinary
    wait_until(lambda: call("getKey", None, key=KEY).status == 429)
    call("getOpenApi")
    call.authorization = "Bearer " + admin
    call("setAuthentication", body={"on": False})


def expect_coverage():
    for o in call.operations:
        for name in o.parameters.keys() - o.used_parameters:
            expect(False, f"{o.name}: no successful request has used {name}")
        for status, response in o.described["responses"].items():
            if status.startswith("2"):
                for content_type in response.get("content", [""]):
                    expect((status, content_type) in o.seen, f"{o.name}: no response was {status} {content_type}")


def responses(follower, third, fourth):
    membership(follower, third, fourth)
    keys()
    many_keys()
    revision = history()
    backups()
    compacted(revision)
    monitoring(follower)
    documents()
    admin, ordinary = users()
    expect_coverage()
    redirects(follower)
    authentication(admin, ordinary)


def outage():
    expect(call("putKey", None, key=KEY).status in (503, 504), "a write does not fail")
    wait_until(lambda: call("getCluster").body["leader"] is None)
    expect(call("getKey", 503, key=KEY).body["unreachable"], "no voter is unreachable")
    call("checkReadiness", 503)
    call("runReadinessCheck", 503, check="raftd_ready")
    for name in "getStatus", "listEvents", "getActivity":
        call(name)
    call("listUsers", stale=True)


call = Client(sys.argv[2])
{check.__name__: check for check in (validity, routes, responses, outage)}[sys.argv[1]](*sys.argv[3:])
sys.exit(1 if faults else 0)
