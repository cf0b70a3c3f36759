"""Plays each guided story, and checks that the display shows what the text says. Run by lesson-stories.sh."""
import re

from harness import Cluster, browser, click, eventually, fits, has, script, text, visit
from lesson_harness import assert_true_to_recordings, dev, displayed, in_page, open_lesson, with_role

members = Cluster()


def await_step(number):
    def has_arrived():
        assert not has("#story .notice"), text("#story")
        return re.match(rf"Step {number}\b", text("#story:not(.moving) .progress"))
    eventually(f"step {number}", has_arrived, seconds=60)


def play(title, steps):
    """Returns the members and the captions of the messages at each step."""
    scenes, captions = [], []
    click(title)
    for number in range(1, steps + 1):
        if number > 1:
            click("Next")
        await_step(number)
        function = re.fullmatch(r"(?:Raft paper|Ongaro's dissertation), .*\d.* · (\w+)\(\)", text("#story .rule"))[1]
        assert re.search(rf" {function}\([^;]*\)\s+\{{.*\}}$", text("#source pre"), re.S), function
        assert not re.search("undefined|NaN|@|another server", text("#story")), text("#story")
        scenes.append(displayed())
        captions.append(script("return [...document.querySelectorAll('.caption')].map(e => e.textContent).join()"))
        fits(f"story-{title[0]}-{number}")
    assert text("#story .progress") == f"Step {steps} of {steps}"
    return scenes, captions


def election():
    scenes, captions = play("1. Election", 8)
    [old], [new] = with_role(scenes[0], "leader"), with_role(scenes[5], "leader")
    assert with_role(scenes[1], "stopped") == [old]
    assert with_role(scenes[2], "pre-candidate") and "pre-vote?" in captions[2]
    assert scenes[3][new]["role"] == "candidate" and "vote?" in captions[3].split(",")
    assert "yes" in captions[4]
    assert scenes[6][new]["log"][-1] == str(scenes[6][new]["term"]) and scenes[6][new]["uncommitted"] == 0
    assert scenes[7][old]["role"] == "follower" and scenes[7][old]["term"] > scenes[0][old]["term"]
    click("Back")
    await_step(7)
    assert displayed() == scenes[6]


def failed_elections_are_counted():
    """Split votes cannot be provoked, so the story is told that it began four terms earlier."""
    term = in_page("""const {StoryRun} = await import('/story_run.js'), {STORIES} = await import('/stories.js');
        const run = new StoryRun(), settled = await run.settle(), term = settled.state.term - 4;
        run.settle = () => ({...settled, state: {...settled.state, term}});
        STORIES[0].perform(run).then(() => window.moments = run.moments);
        return term;""")
    told = eventually("the story is over", lambda: script("return window.moments?.[3].text"), seconds=60)
    failed = int(re.search(r"It starts term (\d+)", told)[1]) - term - 1
    assert failed >= 4 and told.startswith(f"{failed} attempts have failed"), told


def write():
    scenes, captions = play("2. Write", 6)
    [leader] = with_role(scenes[0], "leader")
    index = scenes[0][leader]["commit"] + 1
    assert [scene[leader]["uncommitted"] for scene in scenes] == [1, 1, 1, 1, 0, 0]
    assert f"entry {index}" in captions[1] and f"stored {index}" in captions[3]
    assert sorted(member["commit"] for member in scenes[4].values()) == [index - 1, index - 1, index]
    assert all(member["commit"] == index for member in scenes[5].values())
    assert len(members.keys("lesson/")) == 1


def catching_up():
    scenes, captions = play("3. Catching up", 5)
    commits = [member["commit"] for member in scenes[1].values()]
    assert max(commits) - min(commits) >= 3
    assert "rejected" in captions[2] and "entries" in captions[3]
    assert all(member["commit"] >= max(commits) for member in scenes[4].values())


def partition():
    keys = members.keys("lesson/")
    scenes, _ = play("4. Partition", 6)
    [old], [new] = with_role(scenes[0], "leader"), with_role(scenes[3], "leader")
    assert [scene[old]["uncommitted"] for scene in scenes[:5]] == [0, 2, 2, 2, 2]
    assert scenes[2][old]["role"] == "follower" and old != new
    assert scenes[4][old]["log"] != scenes[4][new]["log"] and scenes[5][old]["log"] == scenes[5][new]["log"]
    assert members.keys("lesson/") == keys


def new_member():
    scenes, _ = play("5. New member", 5)
    assert "d" not in scenes[0] and scenes[2]["d"]["role"] == "learner" and scenes[2]["d"]["log"]
    assert members.curl("/cluster").count(b'"voter":true') == 4


def leaving_a_story_repairs_the_cluster():
    click("4. Partition")
    await_step(1)
    assert "d" not in displayed() and has(".link.cut")
    click("Explore")
    eventually("the links are restored", lambda: not has(".link.cut"))


def reloading_repairs_the_cluster():
    click("4. Partition")
    await_step(1)
    visit(address)
    eventually("the links are restored", lambda: has(".link") and not has(".link.cut"))


with dev() as address, browser():
    open_lesson(address)
    election()
    write()
    catching_up()
    partition()
    new_member()
    leaving_a_story_repairs_the_cluster()
    assert_true_to_recordings()
    reloading_repairs_the_cluster()
    failed_elections_are_counted()
