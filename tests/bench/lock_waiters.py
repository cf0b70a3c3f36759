#!/usr/bin/env python3
"""The reads of an asyncio program while other tasks wait for a lock, relative to those without.

lock_waiters.py PATH-OF-RAFTD [WAITERS [SECONDS [ROUNDS]]]      by default 200, 2 and 3

It starts one member. Eight tasks read, and the waiters share their client. The lock either stays
held, or passes on after 50 ms of work. The exit status is 1 if a median ratio is below 0.5.
"""
import asyncio
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts/clients/python"))
from raftd_client import AsyncClient, AsyncLock  # noqa: E402

WAITERS, SECONDS, ROUNDS = [*map(int, sys.argv[2:]), *(200, 2, 3)[len(sys.argv[2:]):]]
READERS = 8
# The name, the number of keys, whether the lock is fair, and the seconds of work.
LINES = [("held", 1, False, 9000), ("held, fair", 1, True, 9000), ("held, 100 keys", 100, False, 9000),
         ("passed on", 1, False, 0.05), ("passed on, fair", 1, True, 0.05)]


async def read_rate(client):
    async def read():
        count = 0
        while time.monotonic() < end:
            await client.get("colour")
            count += 1
        return count
    end = time.monotonic() + SECONDS
    return sum(await asyncio.gather(*(read() for _ in range(READERS)))) / SECONDS


async def rate_beside_waiters(client, keys, is_fair, work_seconds):
    async def work(key):
        while True:
            async with AsyncLock(client, key, fair=is_fair):
                await asyncio.sleep(work_seconds)
    tasks = [asyncio.create_task(work(f"lock/{i % keys}")) for i in range(WAITERS + keys)]
    await asyncio.sleep(1.5)  # for the tickets
    rate = await read_rate(client)
    for task in tasks:
        assert task.cancel(), task.exception()
    await asyncio.wait(tasks)
    return rate


async def measure(url):
    print(f"{WAITERS} waiters{'reads/s alone':>24}{'beside':>8}{'ratio':>7}")
    ratios = []
    async with AsyncClient([url]) as client:
        await client.put("colour", "blue")
        for name, *options in LINES:
            pairs = [(await read_rate(client), await rate_beside_waiters(client, *options)) for _ in range(ROUNDS)]
            alone, beside = map(statistics.median, zip(*pairs))
            ratios.append(statistics.median(second / first for first, second in pairs))
            print(f"{name:<20}{alone:15.0f}{beside:8.0f}{ratios[-1]:7.2f}", flush=True)
    return min(ratios) >= 0.5


with socket.create_server(("127.0.0.1", 0)) as free:
    port = free.getsockname()[1]
with tempfile.TemporaryDirectory() as directory:
    with subprocess.Popen([sys.argv[1], "-p", str(port), directory + "/data"], stderr=subprocess.DEVNULL) as member:
        try:
            is_met = asyncio.run(measure(f"http://127.0.0.1:{port}"))
        finally:
            member.terminate()
sys.exit(not is_met)
