"""For clients_calls.py: what only asyncio has. Tasks are cancelled at random points, $ROUNDS times."""
import asyncio
import contextlib
import os
import random
import threading
import time

from raftd_client import AsyncClient, AsyncKeepAlive, AsyncLock

ROUNDS = int(os.environ.get("ROUNDS", 30))


async def until(condition):
    deadline = time.monotonic() + 120
    while not await condition():
        assert time.monotonic() < deadline
        await asyncio.sleep(0.01)


async def has_threads(least, most):
    return least <= sum(thread.name == "raftd" for thread in threading.enumerate()) <= most


async def cancel_soon(coroutine, seconds, times=1):
    task = asyncio.create_task(coroutine)
    for _ in range(times):
        await asyncio.sleep(random.choice([0, random.uniform(0, seconds)]))
        if random.random() < 0.3:
            time.sleep(random.uniform(0, seconds / 4))  # a thread finishes before its task learns of it
        task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await task


async def duration_of(coroutine):
    began = time.monotonic()
    await coroutine
    return time.monotonic() - began


async def locks_leave_nothing(client):
    key, inside = "aio/tasks/lock", []

    async def work(lock):
        async with lock:
            assert not inside
            inside.append(lock)
            try:
                async with lock:
                    assert (await client.holder(key)).fence == lock.fence
            finally:
                inside.clear()

    async def is_free():
        return await client.list(key) == []

    shared = [AsyncLock(client, key, 900, fair=is_fair) for is_fair in (False, True)]
    seconds = 2 * min([await duration_of(work(shared[1])) for _ in range(3)])
    for _ in range(ROUNDS):
        locks = random.choices([*shared, AsyncLock(client, key, 900), AsyncLock(client, key, 900, fair=True)], k=3)
        await asyncio.gather(*(cancel_soon(work(lock), seconds, random.randint(1, 3)) for lock in locks))
        await until(is_free)
    for lock in shared:
        await work(lock)

    # After a single cancellation, the waiter has cleaned up by the time that it ends.
    async with shared[0]:
        for _ in range(ROUNDS // 3):
            await cancel_soon(work(shared[1]), seconds)
            assert len(await client.list(key)) == 1


async def increments_spare_others(client):
    key, numbers = "aio/tasks/counter", []

    async def add():
        numbers.append(await client.increment(key))

    seconds = min([await duration_of(add()) for _ in range(3)])
    for _ in range(ROUNDS):
        await asyncio.gather(cancel_soon(client.increment(key, 10 ** 9), seconds), add(), add())
    assert sorted(number % 10 ** 9 for number in numbers) == list(range(1, 2 * ROUNDS + 4))


async def registrations_leave_nothing(client):
    key = "aio/tasks/service"

    async def serve():
        async with AsyncKeepAlive(client, key, "here", 900):
            assert await client.get(key)

    seconds = 2 * min([await duration_of(serve()) for _ in range(3)])
    for _ in range(ROUNDS):
        await cancel_soon(serve(), seconds, random.randint(1, 3))
        await until(lambda: has_threads(0, 0))
        assert await client.get(key) is None


async def watch_loses_nothing(client):
    revisions = []

    async def receive():
        revisions.append((await anext(watch)).revision)

    async with client.watch("aio/tasks/watched") as watch:
        await anext(watch)
        written = []
        for _ in range(ROUNDS):
            written += (await asyncio.gather(client.put("aio/tasks/watched", ""), cancel_soon(receive(), 0.005)))[:1]
        while len(revisions) < ROUNDS:
            await receive()
    assert revisions == written
    assert [update async for update in watch] == []


async def waiters_delay_nothing(client):
    """More of them than any pool has threads. Their threads end with their tasks."""
    async def hold():
        async with AsyncLock(client, "aio/tasks/busy", 900):
            await asyncio.Future()

    async def follow():
        async for _ in client.watch("aio/tasks/quiet"):
            pass

    poll = client.request("GET", "/db/aio/tasks/quiet?wait=500s", {"If-None-Match": '"0"'}, timeout=500)
    tasks = [asyncio.create_task(call) for call in (follow(), poll, *(hold() for _ in range(50)))]
    await until(lambda: client.holder("aio/tasks/busy"))
    await until(lambda: has_threads(51, 99))
    assert await asyncio.to_thread(int) == 0
    for task in tasks:
        task.cancel()
    await asyncio.wait(tasks)
    assert await client.list("aio/tasks/busy") == []
    await until(lambda: has_threads(0, 0))


async def main(members, token, ca):
    errors = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: errors.append(context))
    async with AsyncClient(members, token, ca, 300) as client:
        for case in (locks_leave_nothing, increments_spare_others, registrations_leave_nothing,
                     watch_loses_nothing, waiters_delay_nothing):
            await case(client)
    assert not errors, errors
