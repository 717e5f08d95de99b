"""Event loops. pytest loads the plugin in every run, and importing asyncio is slow, so that happens on first use."""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import asyncio


class SearchLoop:
    """The loop of a synchronous search. A client is bound to the loop of its first use, so all runs share one."""

    def __init__(self) -> None:
        self._idle: asyncio.AbstractEventLoop | None = None

    def run(self, result: Awaitable[object]) -> None:
        """Cancels the tasks that the run leaves behind, like asyncio.run(). If that hangs, the loop is not reused."""
        import asyncio

        __tracebackhide__ = True
        loop, self._idle = self._idle or asyncio.new_event_loop(), None
        try:
            loop.run_until_complete(result)
        finally:
            try:
                left = [task for task in asyncio.all_tasks(loop) if task.cancel()]
                if left:
                    loop.run_until_complete(asyncio.gather(*left, return_exceptions=True))
            except BaseException:
                loop.close()
                raise
            self._idle = loop

    def close(self) -> None:
        if self._idle is not None:
            self._idle.run_until_complete(self._idle.shutdown_asyncgens())
            self._idle.close()


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        loop: asyncio.AbstractEventLoop = sys.modules["asyncio"].get_running_loop()
    except (KeyError, AttributeError, RuntimeError):
        return None
    return loop


def call_soon(loop: asyncio.AbstractEventLoop, callback: Callable[[], object]) -> bool:
    """Returns False if the loop has closed."""
    try:
        loop.call_soon_threadsafe(callback)
    except RuntimeError:
        return False
    return True


def future_of(loop: asyncio.AbstractEventLoop) -> tuple[asyncio.Future[None], Callable[[], None]]:
    """Also returns a function that resolves the future from any thread."""
    future: asyncio.Future[None] = loop.create_future()

    def resolve() -> None:
        call_soon(loop, lambda: None if future.done() else future.set_result(None))

    return future, resolve
