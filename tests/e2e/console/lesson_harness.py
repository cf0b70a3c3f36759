"""For the tests of the lesson: raftd dev, what the page displays, and its comparison with raftd replay."""
import collections
import contextlib
import json
import pathlib
import re
import subprocess

from harness import directory, eventually, first_port, raftd, script, visit


@contextlib.contextmanager
def dev():
    """Yields the address of the lesson."""
    path = pathlib.Path(directory, "node.dev.log")
    with open(path, "wb") as log, subprocess.Popen([raftd, "dev", "-dir", directory + "/dev", "-port", str(first_port)],
                                                   stdin=subprocess.PIPE, stdout=log) as process:
        yield eventually("the address is printed", lambda: re.search(r"lesson: (\S+)", path.read_text()))[1]
    assert process.returncode == 0


def in_page(body, *arguments):
    """WebDriver awaits the promise, and reports an exception at once."""
    return script("""return (async () => {
        const {timeline} = await import('/timeline.js'), {player, seek} = await import('/player.js');
        """ + body + "})()", *arguments)


def open_lesson(address):
    """The page discards old steps after a few minutes. Here it keeps them, so that a slow test can rewind."""
    visit(address)
    eventually("the page is connected", lambda: in_page("return timeline.steps.length"))
    in_page("timeline.steps.splice = () => [];")


def displayed(time=None):
    """Reads each member from the ring and the log table, after the next frame."""
    return in_page("""if (arguments[0]) seek(arguments[0]);
        await new Promise(requestAnimationFrame);
        return Object.fromEntries([...document.querySelectorAll('.server')].map(server => {
            const {name} = server.dataset, row = document.querySelector(`.log-row[data-name=${name}]`);
            return [name, {
                role: server.querySelector('.role').textContent,
                term: Number(server.querySelector('.term').textContent.slice(5)),
                timer: parseFloat(server.querySelector('.timer').getAttribute('stroke-dasharray')),
                commit: Number(row.querySelector('.commit').textContent),
                uncommitted: row.querySelectorAll('.uncommitted').length,
                log: [...row.querySelectorAll('.cell')].map(cell => cell.textContent).filter(Boolean)}];
        }));""", time)


def with_role(members, role):
    return [name for name, member in members.items() if member["role"] == role]


def replayed_runs(name):
    """For each process of the member, the output of raftd replay by input number."""
    path = f"{directory}/dev/node.{'abcde'.index(name) + 1}.record"
    output = subprocess.run([raftd, "replay", "-trace", path], stdout=subprocess.PIPE, text=True, check=True).stdout
    runs = [re.split(r"^\S+  (\d+) ", run, flags=re.M) for run in output.split("(a start")[1:]]
    return [dict(zip(map(int, parts[1::2]), parts[2::2])) for parts in runs]


def compare_input(step, output, counts):
    assert output.split()[0] == step["verb"], (step, output)
    if message := step.get("message"):
        expected = "message={type} from={from} to={to} term={term}" + {
            "append": " previous-index={index} entries={count} commit={commit}",
            "appended": " ok={ok:d} index={index}",
            "vote": " last-index={index} pre={pre:d}",
            "voted": " granted={ok:d} pre={pre:d}"}.get(message["type"], "")
        assert expected.format(**message) + "\n" in output, (step, output)
        counts["messages"] += 1
    if roles := re.findall(r"entering (leader|candidate) state.* term=(\d+)", output):
        member = displayed(step["time"])[step["member"]]
        assert (member["role"], str(member["term"])) == roles[-1], (member, output)
        counts["roles"] += 1
    if commit := re.search(r"committed: index=(\d+)", output):
        assert displayed(step["time"])[step["member"]]["commit"] == int(commit[1]), (step, output)
        counts["commits"] += 1
    truncated = re.search(r"log truncated: from=(\d+)", output)
    assert step["events"].get("truncated") == (truncated and int(truncated[1])), (step, output)


def compare_member(name, steps, counts):
    runs = [[]]
    for step in steps:
        if step["verb"] == "recover":
            runs.append([])
        elif "input" in step:
            runs[-1].append(step)
    recorded = replayed_runs(name)
    for run, outputs in zip(reversed(runs), reversed(recorded)):
        assert all(b["input"] == a["input"] + 1 for a, b in zip(run, run[1:])), "no input is skipped"
        # The file lacks the last inputs of a process that was killed, or that is still running.
        for step in (step for step in run if step["input"] < len(outputs)):
            compare_input(step, outputs[step["input"]], counts)
            counts["inputs"] += 1


def assert_causal(steps):
    """No message arrives before it is sent, and no follower is ahead of its leader."""
    in_transit = collections.defaultdict(collections.Counter)
    for step in steps:
        if message := step.get("message"):
            link = in_transit[message["from"], message["to"]]
            if step["verb"] == "sending":
                link[str(message)] += 1
            elif link[str(message)] > 0:
                link[str(message)] -= 1
            else:
                assert step["time"] < steps[0]["time"] + 1000, ("only sent before the page was opened", step)
        states = step["states"]
        for leader in (state for state in states if state["role"] == "leader"):
            for state in (state for state in states if state["term"] == leader["term"] and state is not leader):
                assert state["role"] != "leader", step
                first = state["last"] + 1 - len(state["terms"])
                for index in (i for i, term in enumerate(state["terms"], first) if term == leader["term"]):
                    assert index <= leader["last"], step
                    assert index > state["commit"] or index <= leader["commit"], step


def assert_true_to_recordings():
    # WebDriver copies one string much faster than megabytes of objects.
    steps = json.loads(in_page("""seek(player.time);
        const brief = ({state: {role, term, last, commit, terms}}) => ({role, term, last, commit, terms});
        return JSON.stringify(timeline.steps.map(({scene, before, state, ...step}) =>
            ({...step, states: scene.members.filter(member => member.state).map(brief)})));"""))
    counts = collections.Counter()
    assert_causal(steps)
    for name in {step["member"] for step in steps[1:]}:
        compare_member(name, [step for step in steps[1:] if step["member"] == name], counts)
    print("# compared with raftd replay:", dict(counts), "of", len(steps), "steps")
    assert counts["inputs"] > 0.8 * len(steps) and counts["messages"] and counts["roles"] and counts["commits"]
