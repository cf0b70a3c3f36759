"""AsyncClient, AsyncLock and AsyncKeepAlive, which raftd_client exports. See raftd-recipes(7).

They run the blocking client in threads of their own. Whatever waits gets a separate thread, so it
delays neither the short calls nor the event loop's executor.
"""
import asyncio
import builtins
import concurrent.futures
import contextlib
import contextvars
import functools
import importlib
import itertools
import math
import sys
import time
import weakref
from collections.abc import AsyncIterator, Callable, Iterable
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    import raftd_client as core
else:  # this file is raftd_client/aio.py, or raftd_client_aio.py beside a copy of the single file
    core = importlib.import_module(__name__[:-len(".aio")])

MAX_CALLS = 32  # the short calls of a client that run at once; further ones are queued

_T = TypeVar("_T")


def _end_of(job: concurrent.futures.Future[Any]) -> asyncio.Future[None]:
    """Unlike asyncio.wrap_future, it leaves the outcome in the job, where a cancelled task can find it."""
    loop = asyncio.get_running_loop()
    end: asyncio.Future[None] = loop.create_future()

    def set_end() -> None:
        if not end.done():
            end.set_result(None)

    def notify(_: object) -> None:
        with contextlib.suppress(RuntimeError):  # the loop has been closed
            loop.call_soon_threadsafe(set_end)
    job.add_done_callback(notify)
    return end


async def _result_of(job: concurrent.futures.Future[_T]) -> _T:
    await _end_of(job)
    return job.result()


class AsyncWatch(AsyncIterator[_T]):
    """Ends at close(), or when it is no longer referenced. A cancelled anext() loses nothing."""

    def __init__(self, watch: core.Watch[_T]) -> None:
        self._watch = watch
        self._next: tuple[concurrent.futures.Future[list[_T]], asyncio.Future[None]] | None = None
        weakref.finalize(self, watch.close)

    async def __anext__(self) -> _T:
        try:
            while self._next is None or not self._next[1].done():
                await asyncio.wait([self._start()])
            job, self._next = self._next[0], None
            if self._watch._wait.is_cancelled or not job.result():
                raise StopAsyncIteration
            return job.result()[0]
        finally:
            del self  # the traceback of a cancelled task must not keep the watch open

    def _start(self) -> asyncio.Future[None]:
        if self._next is None:
            watch = self._watch
            job = core._in_thread(lambda: list(itertools.islice(watch, 1)), daemon=True)
            self._next = job, _end_of(job)
        return self._next[1]

    async def close(self) -> None:
        self._watch.close()

    aclose = close

    async def __aenter__(self) -> "AsyncWatch[_T]":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class AsyncClient:
    """Client for asyncio, with the same arguments and calls. `blocking` is the underlying Client.

    A cancelled write is not retried, but may have been applied, as after UnknownOutcome.
    """

    def __init__(self, members: builtins.list[str], token: str | None = None, ca: core._Path | None = None,
                 timeout: float | None = 30, *, cert: core._Path | None = None, key: core._Path | None = None,
                 token_file: core._Path | None = None, retry_proxy_errors: bool = False) -> None:
        self.blocking = core.Client(members, token, ca, timeout, cert=cert, key=key, token_file=token_file,
                                    retry_proxy_errors=retry_proxy_errors)
        self._executor = core._PerProcess(functools.partial(concurrent.futures.ThreadPoolExecutor, MAX_CALLS, "raftd"))

    async def close(self, *, cancel: bool = True) -> None:
        """Unlike that of Client, it ends watches, long polls and lock waiters by default."""
        self.blocking.close(cancel=cancel)

    aclose = close

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def get(self, key: str) -> core.Entry | None:
        return await self._call(lambda: self.blocking.get(key))

    async def list(self, prefix: str = "", *, after: str = "", limit: int | None = None) -> builtins.list[core.Entry]:
        return await self._call(lambda: self.blocking.list(prefix, after=after, limit=limit))

    async def put(self, key: str, value: str | bytes, *, etag: int | None = None, ttl: int | None = None) -> int:
        return await self._call(lambda: self.blocking.put(key, value, etag=etag, ttl=ttl))

    async def delete(self, key: str, *, etag: int | None = None) -> bool:
        return await self._call(lambda: self.blocking.delete(key, etag=etag))

    async def transaction(self, steps: Iterable[core.Step]) -> int:
        copy = tuple(steps)  # a generator of the program must run in the event loop's thread
        return await self._call(lambda: self.blocking.transaction(copy))

    async def increment(self, key: str, by: int = 1, *, ttl: int | None = None) -> int:
        return await self._call(lambda: self.blocking.increment(key, by, ttl=ttl))

    async def holder(self, key: str) -> core.Holder | None:
        return await self._call(lambda: self.blocking.holder(key))

    async def request(self, method: str, path: str, headers: dict[str, str] | None = None,
                      body: str | bytes | None = None, timeout: float = core.REQUEST_SECONDS) -> core.Response:
        action = functools.partial(self.blocking.request, method, path, headers, body, timeout)
        if core._is_long_poll(method, path):
            return await self._poll(action)
        return await self._call(action)

    def watch(self, prefix: str, since: int | None = None) -> AsyncWatch[core.Update]:
        return AsyncWatch(self.blocking.watch(prefix, since))

    def watch_holder(self, key: str) -> AsyncWatch[core.Holder | None]:
        return AsyncWatch(self.blocking.watch_holder(key))

    async def _call(self, action: Callable[[], _T]) -> _T:
        wait, context = core._Wait(), contextvars.copy_context()
        # Without a limit, the timeouts of all queued calls would add up during an outage.
        latest_start = time.monotonic() + max(self.blocking.timeout, core.REQUEST_SECONDS)

        def run() -> _T:
            wait.check()
            if time.monotonic() > latest_start:
                raise core.NotApplied("timed out behind the client's other calls")
            with core._cancellable_by(wait):
                return action()
        try:
            return await _result_of(self._executor.get().submit(lambda: context.run(run)))
        finally:
            wait.cancel()

    async def _poll(self, action: Callable[[], _T]) -> _T:
        wait = self.blocking._waits.add(core._Wait())
        try:
            return await _result_of(core._in_thread(core._cancellable_by(wait)(action), daemon=True))
        finally:
            wait.cancel()


def _blocking_of(client: AsyncClient) -> core.Client:
    if not isinstance(client, AsyncClient):
        raise TypeError(f"client must be an AsyncClient, not {type(client).__name__}")
    return client.blocking


async def _enter(action: Callable[[], _T], wait: core._Wait, undo: Callable[[_T], object]) -> _T:
    """Runs the action in a thread. It cleans up itself, unless it succeeds before it is cancelled."""
    job = core._in_thread(action, daemon=True)

    def undo_success() -> None:
        if job.exception() is None:
            undo(job.result())
    try:
        await _end_of(job)
    except BaseException as error:
        wait.cancel()
        await _leave(undo_success, type(error))
        raise
    return job.result()


async def _leave(action: Callable[[], _T], kind: object) -> _T | None:
    """Cleans up in a thread that survives a cancellation. `kind` is the type of a pending exception."""
    if sys.is_finalizing():  # no thread can start; the keys expire
        return None
    job = core._in_thread(action, daemon=False)
    if kind is GeneratorExit:  # a coroutine that is being closed must not wait
        return None
    return await _result_of(job)


class AsyncLock(core._BaseLock):
    """Lock for `async with`. Tasks that share it take turns, and the holding task may enter it again.

    A cancelled task first removes its ticket or releases the lock. If it is cancelled again in the
    meantime, a thread completes that, and the program does not exit before it has.
    """

    def __init__(self, client: AsyncClient, key: str, ttl: int = 30, timeout: float | None = math.inf, *,
                 fair: bool = False, value: str | bytes | None = None) -> None:
        super().__init__(_blocking_of(client), key, ttl, timeout, fair=fair, value=value)

    async def __aenter__(self) -> "AsyncLock":
        task, wait = asyncio.current_task(), self._new_wait()
        claim = outer = self._claim_of(task)
        if claim is None or not claim.held():
            claim = await _enter(lambda: self._obtain(wait, outer), wait, lambda won: self._abandon(won, wait))
        self._push(core._Hold(task, claim, wait))
        return self

    async def __aexit__(self, kind: object = None, *_: object) -> None:
        hold = self._pop()
        if hold is None:
            return
        was_held = hold.claim.held() if self._is_shared(hold) else await _leave(lambda: self._release(hold), kind)
        if kind is None and was_held is False:
            raise core.LockLost(f"the lock {self.key} was lost during the work")


class AsyncKeepAlive(core._BaseKeepAlive):
    """KeepAlive for `async with`. A cancelled task first deletes its key, as with AsyncLock."""

    def __init__(self, client: AsyncClient, key: str, value: str | bytes, ttl: int = 30) -> None:
        super().__init__(_blocking_of(client), key, value, ttl)

    async def __aenter__(self) -> "AsyncKeepAlive":
        registration, wait = self._begin(), core._Wait()
        try:
            await _enter(core._cancellable_by(wait)(registration.register), wait, lambda _: registration.unregister())
        except BaseException:
            self._end()
            raise
        return self

    async def __aexit__(self, kind: object = None, *_: object) -> None:
        if registration := self._end():
            await _leave(registration.unregister, kind)
