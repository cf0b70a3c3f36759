"""The archive's card on the tab Cluster. Run by archive.sh."""
import json
import urllib.request

from harness import Cluster, browser, eventually, fits, opener, shows, text, visit

URL = Cluster().urls["a"]
MOMENT = {"revision": 4711, "time": "2020-01-02T12:00:00Z"}
CLUSTER = json.load(opener.open(URL + "/status"))["cluster"]


def report(**fields):
    body = {"cluster": CLUSTER, "id": 1, "location": "vault:/<b>" + "long" * 50, "following": True, **fields}
    opener.open(urllib.request.Request(URL + "/archive/reports", json.dumps(body).encode()))


with browser():
    visit(URL + "/ui#/cluster")
    shows("#archive", "none has been reported")
    report(newest=MOMENT, oldest_time="2019-12-03T12:00:00Z", proven={**MOMENT, "revision": 4000},
           proof_time="2020-01-05T12:00:00Z", uploads={"newest": {**MOMENT, "revision": 4700}, "waiting": 2})
    for pattern in ("vault:/<b>long", r"Newest moment\s+\d Jan 2020, \S+ revision 4711", "revision 4700", "2 files",
                    r"Last proof\s+[56] Jan 2020, \S+ revision 4000"):
        shows("#archive", pattern)
    report(id=2, location="second:/archive", newest=MOMENT, disproved_revision=4500)
    shows("#archive", "failed at revision 4500")
    shows("#problems", "archive_disproved")
    fits("archive")
    eventually("the first archiver is silent", lambda: "has not reported for" in text("#archive"), 30)
