"""The cases of kubernetes.sh. They speak only to the API servers, and keep their notes in files."""
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import ssl
import threading
import time
import urllib.parse

from cases import TIMEOUT, case, run, same, until

CACHED, DIRECT = int(os.environ["CACHED_PORT"]), int(os.environ["DIRECT_PORT"])
DIR = pathlib.Path(os.environ["DIR"])
TLS = ssl.create_default_context(cafile=DIR / "raftd-cluster/ca.pem")
SHOP = "/api/v1/namespaces/shop/"
MAPS, PODS, EVENTS = SHOP + "configmaps", SHOP + "pods", SHOP + "events"
DEPLOYMENTS = "/apis/apps/v1/namespaces/shop/deployments"
MAP_COUNT, PAGE = 200, 30


@contextlib.contextmanager
def request(port, method, path, body=None, timeout=TIMEOUT, **query):
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    with contextlib.closing(http.client.HTTPSConnection("localhost", port, timeout=timeout, context=TLS)) as server:
        server.request(method, path + "?" + urllib.parse.urlencode(query), body and json.dumps(body),
                       {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"], "Content-Type": kind})
        yield server.getresponse()


def call(port, method, path, body=None, **query):
    """Status and object. It repeats what fails for want of a store, as Kubernetes' clients do."""
    def attempt():
        with request(port, method, path, body, timeout=2 * TIMEOUT, **query) as answer:
            return answer.status != 429 and answer.status < 500 and (answer.status, json.load(answer))
    return until(attempt)


def must(port, method, path, body=None, **query):
    status, result = call(port, method, path, body, **query)
    assert status < 300, (method, path, result)
    return result


def named(name, **fields):
    return {"metadata": {"name": name}, **fields}


def revision(thing):
    return int(thing["metadata"]["resourceVersion"])


def note(name, value):
    (DIR / name).write_text(json.dumps(value))


def noted(name):
    return json.loads((DIR / name).read_text())


def next_page(port, page):
    return call(port, "GET", MAPS, limit=PAGE, **{"continue": page["metadata"]["continue"]})


def all_pages(port, page):
    items = list(page["items"])
    while page["metadata"].get("continue"):
        remaining = page["metadata"]["remainingItemCount"]
        status, page = next_page(port, page)
        same(status, 200)
        same(len(page["items"]) + page["metadata"].get("remainingItemCount", 0), remaining)
        items += page["items"]
    return items


class Watch:
    """Of the ConfigMaps. It resumes as an informer does, but never lists again: 410 ends it."""

    def __init__(self, port, after):
        self.port, self.after, self.events, self.expired = port, after, [], False
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self):
        for _ in range(1000):
            with request(self.port, "GET", MAPS, timeout=None, watch=1, resourceVersion=self.after) as lines:
                for event in map(json.loads, lines if lines.status == 200 else []):
                    if event["type"] != "ERROR":
                        self.after = revision(event["object"])
                        self.events.append((event["type"], event["object"]["metadata"]["name"]))
                    elif event["object"]["code"] == 410:
                        self.expired = True
                        return
            time.sleep(0.5)

    def take(self, count):
        until(lambda: self.expired or len(self.events) >= count)
        assert not self.expired, f"the watch at port {self.port} has expired"
        return self.events


def finish_deletions(pods):
    """A kubelet's work. The API server marks a pod and then deletes it, in two writes. If a fault
    of the store comes between them, no controller returns to that pod."""
    for pod in pods:
        if "deletionTimestamp" in pod["metadata"]:
            assert call(CACHED, "DELETE", f"{PODS}/{pod['metadata']['name']}")[0] in (200, 404)


def scale(replicas):
    """Returns when the controllers and the scheduler have done their work."""
    def are_placed():
        pods = must(CACHED, "GET", PODS)["items"]
        finish_deletions(pods)
        return [pod["spec"].get("nodeName") for pod in pods] == ["node"] * replicas

    must(CACHED, "PATCH", DEPLOYMENTS + "/web", {"spec": {"replicas": replicas}})
    until(are_placed)


def lasting_objects(port):
    return {path: must(port, "GET", path)["items"] for path in (MAPS, PODS, SHOP + "secrets", "/api/v1/nodes")}


@case()
def a_cluster_is_filled():
    room = {"cpu": "64", "memory": "64Gi", "pods": "100"}
    must(CACHED, "POST", "/api/v1/nodes", named("node", status={"capacity": room, "allocatable": room}))
    must(CACHED, "POST", "/api/v1/namespaces", named("shop"))
    must(CACHED, "POST", SHOP + "secrets", named("password", stringData={"word": "größe"}))
    for n in range(MAP_COUNT):
        must(CACHED, "POST", MAPS, named(f"map-{n:03}", data={"n": str(n)}))
    note("page-of-etcd", must(CACHED, "GET", MAPS, limit=PAGE))
    must(CACHED, "PATCH", MAPS + "/map-100", {"data": {"n": "changed"}})
    must(CACHED, "DELETE", MAPS + "/map-101")
    must(CACHED, "POST", MAPS, named("map-101"))

    # Without a kubelet, only a pod that has no period of grace ever goes.
    pod = {"terminationGracePeriodSeconds": 0, "containers": [{"name": "web", "image": "none"}]}
    must(CACHED, "POST", DEPLOYMENTS, named("web", spec={
        "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}}, "spec": pod}}))
    until(lambda: call(CACHED, "GET", SHOP + "serviceaccounts/default")[0] == 200)
    scale(3)
    note("objects-of-etcd", lasting_objects(CACHED))
    must(CACHED, "POST", EVENTS, named("from-etcd", involvedObject={"namespace": "shop"}))


@case()
def the_objects_are_those_of_etcd():
    for port in CACHED, DIRECT:
        same(lasting_objects(port), noted("objects-of-etcd"))
    changed = must(DIRECT, "PUT", MAPS + "/map-000", {**noted("objects-of-etcd")[MAPS][0], "data": {"n": "moved"}})
    assert revision(changed) > max(revision(one) for items in noted("objects-of-etcd").values() for one in items)


@case()
def a_list_from_before_the_move_has_expired():
    same(next_page(DIRECT, noted("page-of-etcd"))[0], 410)


@case()
def the_largest_objects_fit():
    large = named("large", data={"text": "x" * (1 << 20)})
    large["metadata"]["annotations"] = {"text": "y" * 250000}
    must(CACHED, "POST", MAPS, large)
    same(must(DIRECT, "GET", MAPS + "/large")["data"], large["data"])
    must(DIRECT, "DELETE", MAPS + "/large")


@case()
def pods_watches_and_pages_outlast_the_faults():
    """Each write is harmless to repeat, so the watches must show it exactly once."""
    first_page = must(DIRECT, "GET", MAPS, limit=PAGE)
    at_first = must(DIRECT, "GET", MAPS)["items"]
    same(len(at_first), MAP_COUNT)
    watches = [Watch(port, revision(first_page)) for port in (CACHED, DIRECT)]
    expected = []
    for turn in itertools.takewhile(lambda _: not (DIR / "enough").exists(), range(2000)):
        writer, reader = (CACHED, DIRECT) if turn % 2 else (DIRECT, CACHED)
        old, new = f"map-{turn * 37 % MAP_COUNT:03}", f"map-150-{turn}"
        assert call(writer, "POST", MAPS, named(new))[0] in (201, 409)
        changed = must(writer, "PATCH", f"{MAPS}/{old}", {"data": {"turn": str(turn)}})
        listed = {one["metadata"]["name"]: revision(one) for one in must(reader, "GET", MAPS)["items"]}
        same((listed[old], new in listed), (revision(changed), True))
        assert call(reader, "DELETE", f"{MAPS}/{new}")[0] in (200, 404)
        expected += [("ADDED", new), ("MODIFIED", old), ("DELETED", new)]
        for watch in watches:
            same(watch.take(len(expected)), expected)
        same(all_pages(DIRECT, first_page), at_first)
        scale(4 + turn % 2)
        with open(DIR / "acked.rounds", "a") as rounds:
            print(turn, file=rounds)


@case()
def the_event_from_etcd_expires():
    """Each new leader has given its lease the full time."""
    until(lambda: call(DIRECT, "GET", EVENTS + "/from-etcd")[0] == 404)


def contents(port):
    return [(one["metadata"]["name"], one["metadata"]["uid"], one.get("data"))
            for one in must(port, "GET", MAPS)["items"]]


@case()
def all_config_maps_are_deleted():
    note("contents", contents(DIRECT))
    note("old-page", must(DIRECT, "GET", MAPS, limit=PAGE))
    note("before-deletion", revision(noted("old-page")))
    must(DIRECT, "DELETE", MAPS)
    same(contents(CACHED), [])


@case()
def the_undo_reaches_lists_and_watches():
    before = [tuple(one) for one in noted("contents")]
    for port in CACHED, DIRECT:
        same(contents(port), before)
        events = Watch(port, noted("before-deletion")).take(2 * MAP_COUNT)
        same(sorted(events), [(kind, name) for kind in ("ADDED", "DELETED") for name, _, _ in before])


@case()
def compaction_ends_old_lists_and_watches():
    until(lambda: next_page(DIRECT, noted("old-page"))[0] == 410)
    old = Watch(DIRECT, noted("before-deletion"))
    until(lambda: old.expired)
    same(old.events, [])
    must(DIRECT, "POST", MAPS, named("after-compaction"))
    for port in CACHED, DIRECT:
        same(len(contents(port)), MAP_COUNT + 1)


@case()
def an_object_is_changed_after_the_base():
    must(DIRECT, "POST", MAPS, named("after-base"))
    must(DIRECT, "PUT", MAPS + "/map-000", {**must(DIRECT, "GET", MAPS + "/map-000"), "data": {"n": "archived"}})
    note("before-loss", must(DIRECT, "GET", MAPS)["items"])


@case()
def the_deleted_objects_are_back():
    same(must(DIRECT, "GET", MAPS)["items"], noted("before-loss"))
    assert revision(must(DIRECT, "POST", MAPS, named("after-recovery"))) > int(noted("before-deletion"))


@case()
def the_objects_are_ready_to_move():
    newest = must(DIRECT, "POST", MAPS, {"metadata": {"generateName": "before-move-"}})
    note("before-move", {"objects": lasting_objects(DIRECT), "revision": revision(newest)})


@case()
def the_objects_have_moved():
    before = noted("before-move")
    same(lasting_objects(DIRECT), before["objects"])
    assert revision(must(DIRECT, "PUT", MAPS + "/map-000", {
        **next(one for one in before["objects"][MAPS] if one["metadata"]["name"] == "map-000"),
        "data": {"n": str(before["revision"])}})) > before["revision"]


run()
