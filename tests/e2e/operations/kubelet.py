"""Stands in for the scheduler, the kubelet and the DNS of a Kubernetes with one node, with engine.py.

    kubelet.py URL      of the API server; its token is in ADMIN_TOKEN

It runs the pods that the real controllers make, and reports what their probes answer. A pod is not
started while the file held/NAME exists, and changed Secrets are passed on while pass-secrets-on
does. Each step of a pod is a line in the file "steps". No probe kills a container, and a container
that ends is not started again.
"""
import base64
import http.client
import json
import os
import re
import ssl
import sys
import time
import urllib.parse
from datetime import datetime, timezone
from pathlib import Path

import engine
from engine import STATE, Container

NODE = "node"
UNVERIFIED = ssl._create_unverified_context()  # as the kubelet's probes


class Refused(Exception):
    pass


class Api:
    def __init__(self, url):
        self.connection = http.client.HTTPSConnection(urllib.parse.urlsplit(url).netloc, timeout=engine.PATIENCE,
                                                      context=UNVERIFIED)

    def call(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, body and json.dumps(body),
                                {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"], "Content-Type": kind})
        response = self.connection.getresponse()
        answer = json.load(response)
        if response.status >= 300:
            raise Refused(f"{method} {path}: {answer['message']}")
        return answer


def path_of(pod, kind="pods", name=None):
    return f"/api/v1/namespaces/{pod['metadata']['namespace']}/{kind}/{name or pod['metadata']['name']}"


def note(step, pod):
    with open("steps", "a") as steps:
        print(step, pod["metadata"]["name"], file=steps)


def group_of(pod):
    """The volumes belong to root and to this group."""
    return pod["spec"]["securityContext"].get("fsGroup", 0)


def environment_of(pod, container):
    variables = {}
    for variable in container["env"]:
        if "valueFrom" in variable:
            part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
            value = pod[part][field]
        else:
            value = re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), variable["value"])
        variables[variable["name"]] = value
    return variables


def write_secret(api, pod, volume):
    """Writes the present content, in a new directory behind the link "..data"."""
    secret = api.call("GET", path_of(pod, "secrets", volume["secret"]["secretName"]))
    directory = STATE / "secrets" / pod["metadata"]["uid"] / volume["name"]
    content = directory / f"..{secret['metadata']['resourceVersion']}"
    if content.exists():
        return directory
    for name, data in secret["data"].items():
        engine.write(content / name, base64.b64decode(data).decode())
        (content / name).chmod(volume["secret"]["defaultMode"])
        os.chown(content / name, 0, group_of(pod))
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..next").symlink_to(content.name)
    (directory / "..next").rename(directory / "..data")
    return directory


def make_volume(api, pod, volume):
    if "secret" in volume:
        return write_secret(api, pod, volume)
    if "emptyDir" in volume:
        directory = STATE / "empty" / pod["metadata"]["uid"] / volume["name"]
        directory.mkdir(parents=True, exist_ok=True)
        directory.chmod(0o777)
        return directory
    claim = api.call("GET", path_of(pod, "persistentvolumeclaims", volume["persistentVolumeClaim"]["claimName"]))
    if "deletionTimestamp" in claim["metadata"]:
        raise Refused(f"{claim['metadata']['name']} is being deleted")
    directory = STATE / "volumes" / claim["metadata"]["uid"]
    (directory / "lost+found").mkdir(parents=True, exist_ok=True)
    os.chown(directory, 0, group_of(pod))
    directory.chmod(0o2775)
    return directory


def start(api, pod):
    spec, namespace = pod["spec"], pod["metadata"]["namespace"]
    [container], security = spec["containers"], spec["securityContext"]
    assert not {"command", "args", "envFrom"} & set(container), "this kubelet would ignore that"
    volumes = {volume["name"]: make_volume(api, pod, volume) for volume in spec["volumes"]}
    if "nodeName" not in spec:
        api.call("POST", path_of(pod) + "/binding", {"metadata": {"name": pod["metadata"]["name"]},
                                                     "target": {"name": NODE}})
    running = Container(pod["metadata"]["name"])
    running.create(container["image"], environment_of(pod, container),
                   [[volumes[one["name"]], one["mountPath"], one.get("readOnly", False)]
                    for one in container["volumeMounts"]],
                   f"{security['runAsUser']}:{security['runAsGroup']}", [group_of(pod)],
                   search=[f"{namespace}.svc.cluster.local", "svc.cluster.local", "cluster.local"])
    running.start()


def passes(pod, address, probe):
    [container] = pod["spec"]["containers"]
    if probe not in container:
        return True
    get = container[probe]["httpGet"]
    [port] = [one["containerPort"] for one in container["ports"] if get["port"] in (one["name"], one["containerPort"])]
    if get["scheme"] == "HTTPS":
        connection = http.client.HTTPSConnection(address, port, timeout=engine.PATIENCE, context=UNVERIFIED)
    else:
        connection = http.client.HTTPConnection(address, port, timeout=engine.PATIENCE)
    try:
        connection.request("GET", get["path"])
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def report(api, pod, address, is_ready):
    ready = {"type": "Ready", "status": str(is_ready),
             "lastTransitionTime": datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")}
    api.call("PATCH", path_of(pod) + "/status", {"status": {
        "phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [ready]}})


def tend(api, pod, step):
    """Takes a pod one step further, and returns that step. A pod that was ready stays so, since an
    election on a busy machine must not change the course of the test."""
    running = Container(pod["metadata"]["name"])
    if "deletionTimestamp" in pod["metadata"]:
        if running.exists():
            running.remove()
        api.call("DELETE", path_of(pod), {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}})
        return "stopped"
    if step is None and not Path("held", running.name).exists():
        start(api, pod)
        return "started"
    if step == "ready" and Path("pass-secrets-on").exists():
        for volume in pod["spec"]["volumes"]:
            make_volume(api, pod, volume)
    if step not in ("started", "live"):
        return step
    address = running.description()["address"]
    if "podIP" not in pod["status"]:
        report(api, pod, address, is_ready=False)
    if step == "started" and passes(pod, address, "startupProbe") and passes(pod, address, "livenessProbe"):
        return "live"
    if step == "live" and passes(pod, address, "readinessProbe"):
        report(api, pod, address, is_ready=True)
        return "ready"
    return step


def publish_names(api):
    """The name of a Service leads straight to its pods."""
    names = {}
    for part in api.call("GET", "/apis/discovery.k8s.io/v1/endpointslices")["items"]:
        metadata = part["metadata"]
        service = f"{metadata['labels']['kubernetes.io/service-name']}.{metadata['namespace']}.svc.cluster.local"
        for endpoint in part["endpoints"] or ():
            if not endpoint["conditions"]["ready"]:
                continue
            names.setdefault(service, []).extend(endpoint["addresses"])
            if "hostname" in endpoint:
                names[f"{endpoint['hostname']}.{service}"] = endpoint["addresses"]
    engine.set_names(names)


def main(url):
    os.umask(0o022)
    api, steps = Api(url), {}
    while True:
        try:
            publish_names(api)
            pods = api.call("GET", "/api/v1/pods")["items"]
        except Refused as refusal:
            print(refusal, flush=True)
            pods = []
        for pod in pods:
            uid = pod["metadata"]["uid"]
            try:
                step = tend(api, pod, steps.get(uid))
            except Refused as refusal:
                print(refusal, flush=True)
                continue
            if step != steps.get(uid):
                steps[uid] = step
                note(step, pod)
        time.sleep(0.3)


main(*sys.argv[1:])
