"""The tabs Cluster and Events, while the members of raftd dev fail. Run by cluster.sh."""
import contextlib
import json
import os
import re
import subprocess

from harness import (Cluster, browser, click, directory, eventually, first_port, fits, go, has, raftd,
                     refuses_markup, script, shows, text, visit)

members = Cluster()


@contextlib.contextmanager
def dev():
    """Yields a function that types a line at the prompt."""
    with open(directory + "/node.dev.log", "ab") as log, subprocess.Popen(
            [raftd, "dev", "-dir", directory + "/dev", "-port", str(first_port)], text=True, stdin=subprocess.PIPE,
            stdout=log, env=os.environ | {"RAFTD_BACKUP_DIR": directory + "/backups"}) as process:
        for members.member in "cba":
            members.curl("/readyz")
        yield lambda line: print(line, file=process.stdin, flush=True)


def healthy():
    visit(members.urls["a"] + "/")
    leader = shows("#headline", r"All 3 members are healthy\s+(\w) is the leader\. The cluster can lose 1 voter")[1]
    shows("#members", r"(healthy.*Version\s+\d+\.\d+.*){3}")
    shows("#members", r"(Last backup\s+(under )?\d+ (s|min) ago\s+Backups\s+1\b.*){3}")

    def has_measured():
        members.put("load", "x")
        members.get("load")
        return text("#graphs").count("peak") >= 5
    eventually("the graphs have rates, latencies and the size", has_measured)
    assert has("#graphs path.line[d^=M]")
    shows("#members", r"(Disk free\s+\d.*){3}")
    assert "raftd dev" not in text("body")
    assert refuses_markup(), "the policy lets no text become HTML"
    fits("healthy")
    return leader


def rewrite(path, pattern, replacement):
    """The console gets the members' answers for `path` with the pattern replaced."""
    script("""const [path, pattern, replacement] = arguments;
        window.realFetch ??= window.fetch.bind(window);
        window.fetch = async (url, options) => {
            const answer = await realFetch(url, options);
            if (!url.endsWith(path)) return answer;
            return new Response((await answer.text()).replace(new RegExp(pattern, 'gm'), replacement), answer);
        };""", path, pattern, replacement)


def shows_problem_if(path, pattern, replacement, problem):
    rewrite(path, pattern, replacement)
    shows("#problems li:first-child b", problem)


def rare_faults():
    """Real ones would need a corrupt store, a full disk or another release."""
    silent = r'"last_contact_ms":\d+,"active":true'
    shows_problem_if("/cluster", silent, '"last_contact_ms":60000,"active":false', "are partitioned$")
    shows("#headline h1", "^The cluster has no quorum$")
    shows(".member.bad", r"It is running, so check the connection to its peer address \S+:\d+\.")
    assert "none" not in text(".member.bad"), "no lag of 0 for a member that is not heard"
    shows_problem_if("/cluster", '"active":true', '"active":true,"map_agrees":false', "are corrupt$")
    shows_problem_if("/cluster", '"name":"c"', '"name":"c","from_etcd":true', "^c is expected$")
    shows("#problems", "restarted as raftd")
    shows_problem_if("/cluster", r'"commit":\d+', '"commit":5000', "are behind$")
    shows_problem_if("/status", '"ready":true', '"ready":false,"reason":"x"', "are not ready$")
    shows_problem_if("/status", r'"conditions":\[\]',
                     '"conditions":[{"code":"new","severity":"critical","message":"<b>cause</b>; step"},'
                     '{"code":"minor","severity":"warning","message":"slight; wait"}]',
                     "^a, b and c: <b>cause</b>$")
    shows("#headline h1", "^The cluster has 1 critical problem and 1 warning$")
    shows("#problems", r"^critical.*Step\.\s+new\s+warning\s+a, b and c: slight\s+Wait\.\s+minor$")
    fits("problems")
    shows(".member.bad", "needs attention")
    shows_problem_if("/status", r"\}$",  # of two fields with one name the last counts
                     ',"ready":false,"reason":"x","conditions":'
                     '[{"code":"new","severity":"critical","stops_writes":true,"message":"no writes; step"}]}',
                     "^a, b and c: no writes$")
    shows("#headline h1", "^The cluster rejects writes$")
    shows("#headline", "are not ready")
    assert "can lose" not in text("#headline"), "no reserve while the leader refuses writes"
    rewrite("/status", r'"checked_ms":\d+,"failures":0', '"checked_ms":0,"failures":2')
    shows("#headline h1", "are healthy$")
    shows("#members", r"ago, unchanged under 1 s ago\s+Backups\s+1, 2 failures")
    shows_problem_if("/status", r'"version":"[^"]*"(?=.*"name":"c")', '"version":"0.9.0"',
                     r"^The members run 0\.9\.0 and \d")  # as text, 0.10.0 would come first


def distant_member():
    """The fields are appended to each member, where they override those of the server."""
    def report(names, fields):
        rewrite("/cluster", rf'("name":"[{names}]"[^}}]*)', "$1," + fields)

    report("abc", '"leader_priority":70,"round_trip_us":101400')
    shows("#members", r"Round trip\s+101 ms")
    assert "priority" not in text("#members"), "equal priorities are not shown"
    report("c", '"leader_priority":0,"link_broken":true')
    shows("#headline", "would stop if one more voter failed.*c is partly connected")
    shows("#members", r"(Leader priority\s+50.*){2}Leader priority\s+0")
    fits("distant")


def full_hour():
    """Each member reports 10 reads and 5 entries per second, with a pause of ten minutes."""
    def report(seconds):
        samples = [{"uptime_ms": 1000 * s, "reads": 10 * s, "writes": s, "write_us": 3000 * s, "entries": 5 * s,
                    "syncs": s, "sync_us": 700 * s, "store_used": 1000 * s} for s in seconds]
        rewrite("/samples", "^.+$", json.dumps({"uptime_ms": samples[-1]["uptime_ms"], "samples": samples}))

    def runs():
        """Where each part of the curve begins, in percent."""
        path = script("return document.querySelector('[aria-label=Reads] .line').getAttribute('d')")
        return [int(float(x) / 10 + 0.5) * 10 for x in re.findall(r"M([\d.]+)", path)]

    report([*range(0, 1200, 10), *range(1800, 3601, 10)])
    shows("[aria-label=Reads]", r"\n30 /s\s+peak 30 /s\s+40\s+20\s+0(\s+\d\d:(00|15|30|45)){3,4}$")
    shows("[aria-label=Writes]", "peak 5 /s")
    shows("[aria-label='Write latency']", r"peak 3 ms\s+4 ms\s+2 ms")
    assert runs() == [0, 50], runs()
    fits("hour")
    report([0, 10])
    shows("[aria-label=Size] strong", "^9.8 KiB$")
    assert runs()[:2] == [0, 50] and "peak 30 /s" in text("[aria-label=Reads]"), "a restart loses nothing"
    click("5 minutes")
    eventually("the pause is out of view", lambda: 50 not in runs())


def skew_and_old_member():
    """The browser's clock is a day ahead, and c lacks the routes, like release 0.4.0."""
    visit(members.urls["a"] + "/ui#/keys")
    shows("#state", "healthy")
    script("""const realNow = Date.now, realFetch = window.fetch.bind(window);
        Date.now = () => realNow() + 86400000;
        const missing = new RegExp(`(:${arguments[0]})/(events|samples)$`);
        window.fetch = (url, options) => realFetch(url.replace(missing, '$1/missing'), options);""", first_port + 2)
    click("Cluster")
    shows("#gaps", "^The graphs may be incomplete. The request to c failed")
    shows("[aria-label=Reads]", "peak")  # from before the page was opened
    click("Events")
    shows("#gaps", "The request to c failed")
    shows("#events", r" (s|min) ago\s+b started")
    assert "c started" not in text("#events")


def open_events():
    """Opens the page of the leader, and returns its name and that of a follower."""
    visit(members.urls["a"] + "/ui#/raft")
    leader = shows("#summary", r"^(\w) is the leader")[1]
    visit(members.urls[leader] + "/ui#/raft")
    shows("#state", "All 3 members are healthy")
    return leader, min(set("abc") - {leader})


def outage(type_line):
    leader, follower = open_events()
    type_line("kill " + follower)
    shows("#banner", f"1 critical problem. {follower} is down")
    shows("#events li.bad", f"leader {leader} lost contact with {follower}")
    type_line("start " + follower)
    click("members")
    shows("#events", f"leader {leader} regained contact with {follower}.*lost contact with {follower}")


def restart_is_no_partition(type_line):
    """The link is cut, so that the leader cannot hear the member before the browser does."""
    leader, follower = open_events()
    click("Cluster")
    type_line("kill " + follower)
    shows("#problems", f"{follower} is down")
    type_line(f"cut {leader} {follower}")
    type_line("start " + follower)
    shows("#problems", f"{follower} is partitioned")
    members.member = follower
    assert json.loads(members.curl("/status"))["uptime_ms"] >= 5000, "the leader has had time to connect"
    members.member = leader
    type_line(f"restore {leader} {follower}")
    shows("#headline", "All 3 members are healthy")


def pause_is_no_partition(type_line):
    _, follower = open_events()
    click("Cluster")
    script("""window.texts = '';
        new MutationObserver(() => texts += document.querySelector('#headline').textContent)
            .observe(document.body, {subtree: true, childList: true, characterData: true});""")
    type_line("pause " + follower)
    shows("#problems", f"{follower} is down")
    type_line("resume " + follower)
    shows("#headline", "All 3 members are healthy")
    assert "partitioned" not in script("return texts")


def election(type_line, old):
    """The page outlasts the member that has served it."""
    visit(members.urls[old].replace("localhost", "127.0.0.1") + "/ui/#/raft")
    shows("#events", "(started.*){3}")
    assert len(re.findall("b was promoted to voter", text("#events"))) == 1, "reports are merged"
    shows("main", "raftd dev")
    leading = shows("#summary", r"^(\w) is the leader")[1]
    type_line("kill " + old)
    new = shows("#summary", rf"^([^{old}]) is the leader in term")[1]
    if leading == old:  # else the members have had an election of their own meanwhile
        shows("#events", rf"{new} was elected leader\s+The connection from the last leader was closed\.\s+"
              rf"term \d+\s+reported by \w and \w\n.*lost contact with leader {old}")
    members.member = new
    shows("#gaps", f"cannot reach {old}")
    fits("election")
    click("members")
    eventually("the filter hides elections", lambda: "elected" not in text("#events"))
    shows("#events", "c joined as a learner")

    click("Cluster")
    shows("#headline", f"^The cluster has 1 critical problem.*would stop if one more voter failed.*{old} is down")
    shows(".member.bad", f"^{old}.*down.*The leader has not heard from it")
    shows("#banner", "The member that served this page is not responding")
    fits("down")

    go("#/keys?prefix=app/")
    shows("#list", "No keys in this directory")
    members.put("app/after", "2")
    members.member = min(set("abc") - {old, new})
    members.get("app/after")
    shows("#list", r"after\s+2")
    return new


def minority(type_line, old, new):
    type_line("pause " + new)
    shows("#state", "No leader")
    shows("#banner", "served this page is not responding.*No leader")
    visit(members.urls[members.member] + "/ui#/keys?key=app/after")
    shows("#banner", "No leader.*may be stale.*2 of 3 voters")
    shows("#panel", "Revision")
    click("Cluster")
    shows("#headline", "No leader: [abc] and [abc] are down")
    fits("minority")
    type_line("start " + old)
    type_line("resume " + new)
    shows("#headline", "All 3 members are healthy")
    click("Events")
    shows("#events", rf"{old} started.*lost contact with leader {new}\s+No heartbeat arrived")
    fits("events")


def waiting_for_takeover():
    """No member is running any more. The console gets the responses of a server that has not joined."""
    condition = {"code": "takeover_waiting", "severity": "critical", "message": "waiting until X; b runs etcd"}
    script("""const [status, overview] = arguments;
        window.fetch = async url => url.endsWith('user') ? new Response('', {status: 503}) :
            Response.json(url.endsWith('status') ? status : overview);""",
           {"name": "a", "role": "joining", "conditions": [condition]}, {"cluster": 0, "members": []})
    go("#/cluster")
    shows("#headline", r"waiting to take over from etcd.*a: waiting until X.*runs etcd.*takeover_waiting")


def waiting_to_join():
    """Such a server responds to /user with 503."""
    command = [raftd, "-port", str(first_port), "-join", f"localhost:{first_port + 1}", "-join-timeout", "1h",
               "-peer-port", str(first_port + 2), directory + "/joining"]
    with open(directory + "/node.joining.log", "ab") as log, subprocess.Popen(command, stderr=log) as process:
        try:
            members.member = "a"
            members.curl("/livez")
            visit(members.urls["a"] + "/ui#/cluster")
            shows("#headline", "waiting to join")
        finally:
            process.terminate()


with browser():
    with dev() as prompt:
        first = healthy()
        rare_faults()
        distant_member()
        full_hour()
        skew_and_old_member()
        minority(prompt, first, election(prompt, first))
        outage(prompt)
        restart_is_no_partition(prompt)
        pause_is_no_partition(prompt)
    shows("#state", "This browser cannot reach any member")
    waiting_for_takeover()
    waiting_to_join()
