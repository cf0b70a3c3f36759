"""The tab Backups. Run by backups.sh."""
import os
import pathlib
import re
import shutil
import subprocess
import urllib.request

from harness import (ENTER, Cluster, browser, click, devtools, directory, enter, eventually, fits, has, opener, raftd,
                     script, shows, text, visit)

members = Cluster(curl_options=("-u", ":token-of-root"))
CONSOLE = members.urls["a"] + "/ui#/backups"
BACKUPS, SAVED = pathlib.Path(directory, "backups"), pathlib.Path(directory, "saved")
KEYS, VALUE_BYTES = 24, 1000000  # more than the socket buffers hold


def card(member):
    return f"[aria-label='Backups of {member}']"


def row(file):
    return f"tr:has([title='{file.name}'])"


def full_backup(member):
    pattern = f"{member}/*-k{KEYS}-{member}.dump"
    return eventually(f"{member} has a backup of all keys", lambda: sorted(BACKUPS.glob(pattern)))[-1]


def former_backup(year):
    """A path in a's directory for a backup of the former member "gone", which no member rotates."""
    file = full_backup("a")
    return file.with_name(re.sub(r"^raftd-\d{8}(.*)-a\.dump", rf"raftd-{year}0101\1-gone.dump", file.name))


def permission():
    visit(CONSOLE)
    enter("#token", "token-of-web" + ENTER)
    shows("main", "web lacks the admin permission")
    click("Sign out")
    enter("#token", "token-of-root" + ENTER)
    shows(card("c"), "disabled.*-backup-dir")
    shows("main", "raftctl restore FILE")


def downloads():
    for i in range(KEYS):
        members.put(f"key/{i}", os.urandom(VALUE_BYTES))
    for member in "ab":
        file = full_backup(member)
        saved, revision = SAVED / file.name, re.search(r"-r(\d+)", file.name)[1]
        shows(f"{card(member)} {row(file)}", rf"\d\d:\d\d:\d\d.*\s{revision}\s+{KEYS}\s+23 MiB")
        click("Download", row(file))
        eventually("the files are equal", lambda: saved.exists() and saved.read_bytes() == file.read_bytes())
        assert f"{KEYS} keys" in subprocess.check_output([raftd, "verify", saved], text=True)
        saved.unlink()
    urls = script("return performance.getEntriesByType('resource').map(entry => entry.name).join()")
    assert "/backups/raftd-" in urls and "token-of" not in urls
    shows(f"{card('b')} {row(full_backup('b'))}", r"MiB\s+yes")
    assert "Uploaded" not in text(card("a"))
    fits("backups")
    click("Cluster", "#tabs")
    shows("[aria-label='b']", r"Newest upload\s+.*\d\d:\d\d:\d\d")
    click("Backups", "#tabs")


def other_files():
    file = full_backup("a")
    copies = [former_backup(year) for year in range(2001, 2008)]
    for copy in copies[1:]:
        os.link(file, copy)
    copies[0].symlink_to(file)
    click("Refresh")
    shows(card("gone"), "former member, 6 backups")
    assert not has(row(copies[1]))
    click("Show older backups", card("gone"))
    copies[1].unlink()
    click("Download", row(copies[1]))
    shows(card("gone"), "was not downloaded.*may have expired")


def rotation_during_a_download():
    file = full_backup("a")
    copy = shutil.copy(file, former_backup(2010))
    request = urllib.request.Request(f"{members.urls['a']}/backups/{copy.name}",
                                     headers={"Authorization": "Bearer token-of-root"})
    with opener.open(request) as response:
        copy.unlink()
        assert response.read() == file.read_bytes()


def throttle(bytes_per_second):
    devtools("Network.emulateNetworkConditions", offline=False, latency=0, uploadThroughput=-1,
             downloadThroughput=bytes_per_second)


def incomplete_downloads():
    copy = shutil.copy(full_backup("a"), former_backup(2011))
    click("Refresh")
    throttle(300000)
    click("Download", row(copy))
    shows(row(copy), r"[1-9]\d?%")
    click("Cancel", row(copy))
    shows(row(copy), "Download")
    assert "not downloaded" not in text("main")

    click("Download", row(copy))
    shows(row(copy), r"[1-9]\d?%")
    os.truncate(copy, 0)
    throttle(-1)
    shows(card("gone"), "was not downloaded.*interrupted")
    assert not list(SAVED.iterdir())


def unavailable_members():
    devtools("Network.setBlockedURLs", urls=[members.urls["b"] + "/backups"])
    visit(CONSOLE)
    shows(card("b"), "did not respond.*raftctl backup -list")
    shows(card("a"), "Download")
    fits("older-member")
    visit(CONSOLE.replace("localhost", "alias.localhost"))
    enter("#token", "token-of-root" + ENTER)
    shows(card("a"), "Download")
    shows(card("b"), "cannot reach")


with browser():
    devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(SAVED))
    devtools("Network.enable")
    permission()
    script("performance.setResourceTimingBufferSize(100000)")
    downloads()
    other_files()
    rotation_during_a_download()
    incomplete_downloads()
    unavailable_members()
