"""The cases of dashboard.sh. They put the variables into the dashboard's queries as Grafana does."""
import json
import math
import os
import re
import shutil
import subprocess
import sys
import urllib.parse

from cases import PORTS, TIMEOUT, case, plain, run, same, until

PROMETHEUS = int(os.environ["PROMETHEUS_PORT"])
VARIABLES = {"$job": "raftd-etcd", "$instance": ".*", "$__rate_interval": "5m", "$__range": "1h"}

with open(os.environ["ALERTS"] + "/raftd.dashboard.json", encoding="utf-8") as file:
    DASHBOARD = json.load(file)
PANELS = [panel for panel in DASHBOARD["panels"] if panel["type"] != "row"]


def ask(path, **parameters):
    answer = plain(PROMETHEUS, "GET", f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
    assert answer.status == 200, (parameters, answer.body)
    return json.loads(answer.body)["data"]


def fill_in(expression):
    return re.sub(r"\$\w+", lambda name: VARIABLES[name[0]], expression)


def query(expression):
    """The labels and values of the series that have a number."""
    series = [(one["metric"], float(one["value"][1])) for one in ask("query", query=fill_in(expression))["result"]]
    return [(labels, value) for labels, value in series if math.isfinite(value)]


def shown(title):
    """The number in a panel that has one."""
    panel, = [panel for panel in PANELS if panel["title"] == title and panel["type"] == "stat"]
    return [value for _, value in query(panel["targets"][0]["expr"])]


def etcdctl(*arguments, **environment):
    subprocess.run(["etcdctl", f"--endpoints=https://localhost:{PORTS[0]}", *arguments], check=False,
                   capture_output=True, timeout=2 * TIMEOUT, env={**os.environ, **environment})


def has_data(target):
    series = query(target["expr"])
    legend = re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))
    names = [tuple(labels[name] for name in legend) for labels, _ in series]
    assert len(set(names)) == len(names), f"two lines have one name: {target}"
    return bool(series)


@case()
def each_query_has_data_and_the_labels_of_its_legend():
    def all_have_data():
        etcdctl("put", "key", "value")
        etcdctl("get", "key")
        etcdctl("lock", "lock", "true")
        missing[:] = [target for target in missing if not has_data(target)]
        return not missing

    missing = [target for panel in PANELS for target in panel["targets"]]
    assert len(missing) > 20
    try:
        until(all_have_data)
    finally:
        for target in missing:
            print("no data:", target["expr"], file=sys.stderr)
    until(lambda: shown("Members down") == [0] and shown("Leader") == [1])
    assert 28 * 86400 < until(lambda: shown("Certificate expires in"))[0] <= 30 * 86400
    same(len({panel["id"] for panel in DASHBOARD["panels"]}), len(DASHBOARD["panels"]))


@case()
def the_variables_find_the_cluster():
    def values(name):
        variable, = [one for one in DASHBOARD["templating"]["list"] if one["name"] == name]
        selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
        return set(ask(f"label/{label}/values", **{"match[]": fill_in(selector)}))

    same(values("job"), {"raftd-etcd"})
    until(lambda: values("instance") == {f"localhost:{port}" for port in PORTS})


@case()
def the_disk_is_that_of_the_data_directory():
    """Other programs change how much is free."""
    size = shutil.disk_usage(os.environ["DIR"]).total
    same({value for _, value in until(lambda: query("raftd_disk_size_bytes"))}, {size})
    assert all(0 < value < size for _, value in until(lambda: query("raftd_disk_free_bytes")))


@case()
def writes_that_etcdctl_gives_up_raise_the_alert():
    def is_raised():
        etcdctl("put", "key", "value", ETCDCTL_COMMAND_TIMEOUT="1s")
        return query('ALERTS{alertname="RaftdWritesFail"}')

    until(is_raised)
    until(lambda: shown("Failed writes")[0] >= 1 and shown("Members down") == [2])
    same({rule["health"] for group in ask("rules")["groups"] for rule in group["rules"]}, {"ok"})


run()
