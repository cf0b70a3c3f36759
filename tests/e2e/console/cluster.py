"""The tabs Cluster and Raft, while the members of raftd dev fail. Run by cluster.sh."""
import contextlib
import os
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
    assert has("#graphs path.line")
    assert "raftd dev" not in text("body")
    assert refuses_markup(), "the policy lets no text become HTML"
    fits("healthy")
    return leader


def shows_headline_if(path, pattern, replacement, headline):
    """The console gets the members' answers for `path` with the pattern replaced."""
    script("""const [path, pattern, replacement] = arguments;
        window.realFetch ??= window.fetch.bind(window);
        window.fetch = async (url, options) => {
            const answer = await realFetch(url, options);
            if (!url.endsWith(path)) return answer;
            return new Response((await answer.text()).replace(new RegExp(pattern, 'gm'), replacement), answer);
        };""", path, pattern, replacement)
    shows("#headline h1", headline)


def rare_faults():
    """Real ones would need a damaged store, a full disk or another release."""
    silent = r'"last_contact_ms":\d+,"active":true'
    shows_headline_if("/cluster", silent, '"last_contact_ms":5000,"active":false', "are partitioned$")
    assert "none" not in text(".member.bad"), "no lag of 0 for a member that is not heard"
    shows_headline_if("/cluster", '"active":true', '"active":true,"map_agrees":false', "are corrupt$")
    shows_headline_if("/cluster", r'"commit":\d+', '"commit":5000', "are behind$")
    shows_headline_if("/status", '"ready":true', '"ready":false,"reason":"x"', "are not ready$")
    shows_headline_if("/status", r'"conditions":\[\]',
                      '"conditions":[{"code":"new","severity":"critical","message":"<b>cause</b>; step"}]',
                      "^[abc]: <b>cause</b>$")
    shows(".member.bad", "needs attention")
    shows_headline_if("/status", r"\}$",  # of two fields with one name the last counts
                      ',"ready":false,"reason":"x","conditions":'
                      '[{"code":"new","severity":"critical","stops_writes":true,"message":"no writes; step"}]}',
                      "^[abc]: no writes$")
    shows("#headline", "are not ready")
    assert "can lose" not in text("#headline"), "no reserve while the leader refuses writes"
    shows_headline_if("/status", r'"checked_ms":\d+,"failures":0', '"checked_ms":0,"failures":2', "are healthy$")
    shows("#members", r"ago, unchanged under 1 s ago\s+Backups\s+1, 2 failures")
    shows_headline_if("/status", r'"version":"[^"]*"(?=.*"name":"c")', '"version":"0.0.1"',
                      r"^The members run 0\.0\.1 and \d")


def election(type_line, old):
    """The page outlasts the member that has served it."""
    visit(members.urls[old].replace("localhost", "127.0.0.1") + "/ui/#/raft")
    shows("#logs", "(appended.*){3}")
    shows("main", "raftd dev")
    leading = shows("#summary", r"^(\w) is the leader")[1]
    type_line("kill " + old)
    new = shows("#summary", rf"^([^{old}]) is the leader in term")[1]
    if leading == old:  # else the members have had an election of their own meanwhile
        shows("#events", f"{new} has won the election of term")
    members.member = new
    members.put("load", "y")
    eventually("the old leader lacks an entry", lambda: has(".log.old .missing"))
    fits("election")

    click("Cluster")
    shows("#headline", f"^{old} is down.*would stop if one more voter failed")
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
    visit(members.urls[members.member] + "/ui#/keys?key=app/after")
    shows("#banner", "No leader.*may be stale.*2 of 3 voters")
    shows("#panel", "Revision")
    click("Cluster")
    shows("#headline", "No leader: [abc] and [abc] are down")
    fits("minority")
    type_line("start " + old)
    type_line("resume " + new)
    shows("#headline", "All 3 members are healthy")
    click("Raft")
    shows("#logs", r"applied (\d+)\n.*applied \1\n.*applied \1$")


with browser():
    with dev() as prompt:
        first = healthy()
        rare_faults()
        minority(prompt, first, election(prompt, first))
    shows("#state", "This browser cannot reach any member")
