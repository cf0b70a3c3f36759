"""The buttons and the player of the lesson. Run by lesson.sh."""
from harness import (Cluster, browser, click, driver, eventually, find, fits, has, press, refuses_markup, shows, text,
                     visit)
from lesson_harness import assert_true_to_recordings, dev, displayed, in_page, open_lesson, replayed_runs, with_role

LEFT, RIGHT = "\ue012", "\ue014"
members = Cluster()


def await_roles(**counts):
    def attempt():
        scene = displayed()
        return all(len(with_role(scene, role)) == count for role, count in counts.items()) and scene
    return eventually(f"the ring shows {counts}", attempt, seconds=60)


def act(label, member):
    click(label, f"#controls [aria-label={member}]")


def write():
    click("Write a key")
    key = shows("#controls .notice", r"^\w acknowledged the write of (\S+)")[1]
    assert members.get(key) == b'"hello"'


def disturb():
    [leader] = with_role(await_roles(leader=1, follower=2), "leader")
    write()
    fits("lesson")
    act("Pause", leader)
    await_roles(paused=1, leader=1, follower=1)
    fits("lesson-paused")
    act("Resume", leader)
    eventually("the old leader follows", lambda: displayed()[leader]["role"] == "follower")
    act("Kill", leader)
    await_roles(stopped=1)
    runs = len(replayed_runs(leader))
    act("Start", leader)
    await_roles(leader=1, follower=2)
    eventually("the new process has begun its recording", lambda: len(replayed_runs(leader)) > runs)
    driver(find(f".server[data-name={leader}] .letter") + "/click")
    await_roles(stopped=1)
    act("Start", leader)
    await_roles(leader=1, follower=2)
    for link in "a–b", "a–c", "b–c":
        click(f"Cut {link}")
    await_roles(**{"pre-candidate": 3})
    for link in "a–b", "a–c", "b–c":
        click(f"Restore {link}")
    await_roles(leader=1, follower=2)
    for followers in 3, 4:
        click("Add a member")
        await_roles(leader=1, follower=followers)
        write()
        fits(f"lesson-{followers + 1}-members")


def stop_step_and_rewind():
    click("Stop")
    stopped, now = displayed(), in_page("return timeline.now")
    eventually("the members go on", lambda: in_page("return timeline.now") > now + 500)
    assert displayed() == stopped
    click("‹ Step")
    scene, events = displayed(), text("#happenings span").split("\n")
    press(LEFT)
    displayed()
    assert text("#happenings span").split("\n")[:-1] == events[1:]
    press(RIGHT)
    assert displayed() == scene

    exit_time = in_page("return timeline.steps.find(step => step.verb === 'exit').time")
    assert len(with_role(displayed(exit_time), "stopped")) == 1 and len(displayed()) == 3
    cut_time = in_page("return timeline.steps.find(step => step.scene.cuts.length === 3).time")
    early, late = displayed(cut_time + 100), displayed(cut_time + 500)
    assert any(0 < late[name]["timer"] < early[name]["timer"] for name in "abc"), "the timers run down"


def slow_down():
    click("¼×")
    click("Play")
    speed = in_page("""const first = await new Promise(requestAnimationFrame), from = player.time;
        const second = await new Promise(requestAnimationFrame);
        return (player.time - from) / (second - first);""")
    assert abs(speed - 0.25) < 0.001, speed
    click("Live")
    assert len(displayed()) == 5


with browser():
    with dev() as address:
        open_lesson(address)
        disturb()
        stop_step_and_rewind()
        slow_down()
        assert_true_to_recordings()
        assert refuses_markup()
    shows("#banner", "raftd dev is not responding")
    with dev() as second_address:
        if second_address != address:  # another program had the usual port
            visit(second_address)
        eventually("the page reconnects", lambda: not has("#banner .notice"))
        await_roles(leader=1, follower=4)
        act("Remove", "e")
        eventually("e is gone", lambda: "e" not in displayed(), seconds=30)
