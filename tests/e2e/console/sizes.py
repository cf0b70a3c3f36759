"""The tab Sizes. Run by sizes.sh."""
from harness import Cluster, browser, click, fits, script, shows, visit

members = Cluster()
LONG = "long" * 30

with browser():
    visit(members.urls["a"] + "/ui#/sizes")
    shows("#sizes", "No keys yet")
    members.put_many([f"many/{i}/key" for i in range(150)])
    members.put("big/small/key", b"1")
    members.put("big/%3Cb%3Ecause/" + LONG, bytes(900000))
    members.put("readme", bytes(200000))
    click("Refresh")
    shows("#sizes tbody", r"^big/\s+879 KiB\s+81.7%\s+2\s+Keys in no sub.*readme.*many/\s+1.8 KiB\s+0.2%\s+150")
    shows("#quotas tbody", r"^big/\s+879 KiB\s+85.8%\s+1(.0)? MiB")
    fits("sizes")

    click("big/", "#sizes")
    shows("#sizes tbody", r"^<b>cause/\s+879 KiB\s+100.0%\s+1\s+small/\s+14 B")
    assert script("return [...document.querySelectorAll('#sizes progress')].map(bar => bar.value)") == [1, 0]
    click("<b>cause/", "#sizes")
    shows("#sizes tbody", f"The largest is {LONG}, 879 KiB")
    fits("long-key")
    click(LONG, "#sizes")
    shows("#panel h2", LONG)

    visit(members.urls["a"] + "/ui#/sizes?prefix=many/")
    shows("#sizes", "Not shown: 50 smaller directories")
