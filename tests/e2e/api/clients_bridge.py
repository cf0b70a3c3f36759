"""For clients.sh: the blocking interface on top of AsyncClient, AsyncLock and AsyncKeepAlive.

The scenarios of clients_calls.py thus also test those. Each of their threads has one task.
"""
import asyncio
import atexit
import concurrent.futures
import inspect
import threading

import raftd_client

loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()
this_thread = threading.local()
tasks = []  # with their queues, which keep them alive


async def serve(calls):
    while True:
        awaitable, outcome = await calls.get()
        try:
            outcome.set_result(await awaitable)
        except Exception as error:
            outcome.set_exception(error)


def run(awaitable):
    if not hasattr(this_thread, "calls"):
        this_thread.calls = asyncio.Queue()
        tasks.append((this_thread.calls, asyncio.run_coroutine_threadsafe(serve(this_thread.calls), loop)))
    outcome = concurrent.futures.Future()
    loop.call_soon_threadsafe(this_thread.calls.put_nowait, (awaitable, outcome))
    return outcome.result()


@atexit.register
def end_tasks():
    for _, task in tasks:
        task.cancel()
    asyncio.run_coroutine_threadsafe(asyncio.sleep(0.001), loop).result()


class Bridge:
    def __init__(self, target):
        self.target = target

    def __getattr__(self, name):
        attribute = getattr(self.target, name)
        if not inspect.ismethod(attribute):
            return attribute

        def call(*arguments, **options):
            result = attribute(*arguments, **options)
            if isinstance(result, raftd_client.AsyncWatch):
                return Bridge(result)
            return run(result) if inspect.isawaitable(result) else result
        return call

    def __enter__(self):
        assert run(self.target.__aenter__()) is self.target
        return self

    def __exit__(self, *error):
        return run(self.target.__aexit__(*error))

    def __iter__(self):
        return self

    def __next__(self):
        try:
            return run(anext(self.target))
        except StopAsyncIteration:
            raise StopIteration from None


def Client(*arguments, **options):
    return Bridge(raftd_client.AsyncClient(*arguments, **options))


def Lock(client, *arguments, **options):
    return Bridge(raftd_client.AsyncLock(client.target, *arguments, **options))


def KeepAlive(client, *arguments, **options):
    return Bridge(raftd_client.AsyncKeepAlive(client.target, *arguments, **options))


def __getattr__(name):
    return getattr(raftd_client, name)
