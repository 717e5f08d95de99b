"""Runs the function or the check of explore() once, with a time limit, and describes its failure."""

from __future__ import annotations

import inspect
import signal
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable
from types import FrameType
from typing import Any

from .errors import SextetError
from .together import is_in_task_actor

#: Repeats the alarm, because the function's cleanup may hang too.
ALARM_INTERVAL_SECONDS = 1
#: Another alarm must not go off while its exception would still count as the function's.
MIN_OTHER_DELAY_SECONDS = 0.05
BLOCKED_LOOP_ADVICE = (
    "An actor was blocking the event loop, as a synchronous client does. "
    "Use redis.asyncio, or call together() in a function that is not async, where each actor gets a thread."
)


class _Timeout(BaseException):
    """Not an Exception, which the application's retry loop would catch."""

    def __init__(self, *, blocks_loop: bool, is_running: bool = False) -> None:
        super().__init__()
        self.blocks_loop = blocks_loop
        self.is_running = is_running


class _Interrupted(BaseException):
    """Carries the exception of another alarm, such as pytest-timeout's, which ends the test and not just the case."""


def run_once(
    function: Callable[[], object],
    seconds: float,
    fault_seconds: float,
    allows: Callable[[Exception], object],
    errors: list[BaseException],
) -> dict[str, Any] | None:
    """Returns None if the function passes. Otherwise adds its exception to `errors`, and describes it."""
    __tracebackhide__ = True
    pytest = sys.modules.get("pytest")
    ends_test = (pytest.exit.Exception, pytest.xfail.Exception) if pytest else ()
    fails_run = (Exception, pytest.fail.Exception) if pytest else Exception
    has_alarm = hasattr(signal, "setitimer") and threading.current_thread() is threading.main_thread()
    try:
        (_call_with_alarm if has_alarm else _call_in_thread)(function, seconds + fault_seconds)
    except _Timeout as hang:
        message = f"The function did not finish within {seconds:g} s. If it is only slow, raise timeout."
        if hang.blocks_loop:
            message += f"\n{BLOCKED_LOOP_ADVICE}"
        errors.append(SextetError(message, "TIMEOUT").with_traceback(hang.__traceback__))
        return {"index": len(errors) - 1, "message": message, "kind": "hang", "isRunning": hang.is_running}
    except _Interrupted as interrupted:
        raise interrupted.args[0].with_traceback(interrupted.__traceback__) from None
    except ends_test:
        raise
    except fails_run as error:
        errors.append(error)
        frame = traceback.extract_tb(error.__traceback__)[-1]
        is_assertion = _is_assertion(error)
        return {
            "index": len(errors) - 1,
            "message": f"{type(error).__name__}: {error}",
            "kind": "assertion" if is_assertion else "error",
            "site": f"{frame.filename}:{frame.lineno}",
            "isAllowed": not is_assertion and bool(allows(error)),
        }
    return None


def _is_assertion(error: BaseException) -> bool:
    """The exception of pytest.fail() and pytest.raises() is not an Exception. A TaskGroup wraps its errors."""
    if isinstance(error, AssertionError) or not isinstance(error, Exception):
        return True
    inner = [error.__cause__, *getattr(error, "exceptions", ())]
    return any(isinstance(each, Exception) and each is not error and _is_assertion(each) for each in inner)


def _call(function: Callable[[], object]) -> None:
    __tracebackhide__ = True
    result = function()
    if inspect.isawaitable(result):
        import asyncio  # pytest loads the plugin in every run, and this import is slow

        asyncio.run(_awaited(result))


async def _awaited(result: Awaitable[object]) -> None:
    await result


def _call_with_alarm(function: Callable[[], object], seconds: float) -> None:
    """Stays in the test's thread, to which database connections are often bound."""
    __tracebackhide__ = True
    began_at = time.monotonic()
    blocks_loop = False
    other_delay, other_interval = signal.setitimer(signal.ITIMER_REAL, 0)  # such as that of pytest-timeout

    def interrupt(number: int, frame: FrameType | None) -> None:
        __tracebackhide__ = True
        nonlocal other_delay, blocks_loop
        if not (is_other_first and other_delay and callable(other_handler)):
            blocks_loop = blocks_loop or is_in_task_actor(frame)
            raise _Timeout(blocks_loop=blocks_loop)
        left, other_delay = seconds - other_delay, 0
        try:
            other_handler(number, frame)
        except BaseException as error:  # noqa: BLE001 (run_once raises it)
            raise _Interrupted(error) from None
        signal.setitimer(signal.ITIMER_REAL, left, ALARM_INTERVAL_SECONDS)

    other_handler = signal.signal(signal.SIGALRM, interrupt)
    try:
        is_other_first = callable(other_handler) and 0 < other_delay < seconds and not other_interval
        signal.setitimer(signal.ITIMER_REAL, other_delay if is_other_first else seconds, ALARM_INTERVAL_SECONDS)
        _call(function)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, other_handler or signal.SIG_DFL)
        if other_delay > 0:
            left = other_delay - (time.monotonic() - began_at)
            signal.setitimer(signal.ITIMER_REAL, max(left, MIN_OTHER_DELAY_SECONDS), other_interval)


def _call_in_thread(function: Callable[[], object], seconds: float) -> None:
    """Windows and other threads have no alarm, so a function that hangs is left running."""
    __tracebackhide__ = True
    raised: list[BaseException] = []

    def work() -> None:
        try:
            _call(function)
        except BaseException as error:  # noqa: BLE001 (the calling thread raises it)
            raised.append(error)

    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    thread.join(seconds)
    if thread.is_alive():
        raise _Timeout(blocks_loop=is_in_task_actor(sys._current_frames().get(thread.ident or 0)), is_running=True)
    if raised:
        raise raised[0]
