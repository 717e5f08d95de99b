"""explore(). The search runs in Node.js (src/embed/explore), and asks this module for each run of the function."""

from __future__ import annotations

import inspect
import signal
import sys
import threading
import time
import warnings
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal

from .errors import FailedCase, SextetError
from .handles import Cluster, Server

Fault = Literal["lost-request", "lost-reply", "failover", "lost-write", "migration"]
MAX_TIMEOUT_SECONDS = 86_400
#: Repeats the alarm, because the function's cleanup may hang too.
ALARM_INTERVAL_SECONDS = 1


@dataclass(frozen=True)
class ExploreSummary:
    commands: int
    cases: int
    notes: list[str]
    text: str


class _Timeout(BaseException):
    """Not an Exception, which the application's retry loop would catch."""

    def __init__(self, *, is_running: bool = False) -> None:
        super().__init__()
        self.is_running = is_running


def explore(
    target: Server | Cluster,
    function: Callable[[], object],
    *,
    faults: Iterable[Fault] | None = None,
    only: str | None = None,
    timeout: float | timedelta = 10,
) -> ExploreSummary:
    """Runs `function` without faults, and then again from the same data for each of its commands and each fault.

    Raises a SextetError whose `failures` lists the failing cases. `only` replays one, such as "lost-reply@3". A run
    fails after `timeout` seconds. Use `target.command()` for assertions, because it is neither counted nor disturbed.
    """
    __tracebackhide__ = True
    if not isinstance(target, (Server, Cluster)) or not callable(function):
        raise SextetError("explore() needs a server or cluster of sextet, and a function", "INVALID_ARGUMENT")
    seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
    if not isinstance(seconds, (int, float)) or not 0 < seconds <= MAX_TIMEOUT_SECONDS:
        problem = f"must be above 0 and at most {MAX_TIMEOUT_SECONDS} seconds, not {timeout!r}"
        raise SextetError(f"The option 'timeout' of explore() {problem}", "INVALID_OPTION")
    if isinstance(faults, Iterable) and not isinstance(faults, str):
        faults = list(faults)
    options = {name: value for name, value in {"faults": faults, "only": only}.items() if value is not None}

    bridge = target._bridge
    errors: list[BaseException] = []
    search = bridge.call(None, "explore", target._ref, options)
    try:
        outcome = None
        while (result := bridge.call(search, "next", outcome)) is None:
            outcome = _run(function, seconds, errors)
    finally:
        bridge.call(search, "close")
        bridge.call(None, "release", search)

    if "summary" not in result:
        error = SextetError(result["message"], result["code"])
        error.failures = [FailedCase(each["case"], errors[each["error"]["index"]]) for each in result["failures"]]
        raise error from (errors[result["cause"]["index"]] if "cause" in result else None)
    for warning in result["warnings"]:
        warnings.warn(warning, stacklevel=2)
    return ExploreSummary(**result["summary"])


def _run(function: Callable[[], object], seconds: float, errors: list[BaseException]) -> dict[str, Any] | None:
    """Returns None if the function passes. Otherwise adds its exception to `errors`, and describes it."""
    __tracebackhide__ = True
    pytest = sys.modules.get("pytest")
    ends_test = (pytest.exit.Exception, pytest.xfail.Exception) if pytest else ()
    fails_run = (Exception, pytest.fail.Exception) if pytest else Exception
    has_alarm = hasattr(signal, "setitimer") and threading.current_thread() is threading.main_thread()
    try:
        (_call_with_alarm if has_alarm else _call_in_thread)(function, seconds)
    except _Timeout as hang:
        message = f"The function did not finish within {seconds:g} s. If it is only slow, raise timeout."
        errors.append(SextetError(message, "TIMEOUT").with_traceback(hang.__traceback__))
        return {"index": len(errors) - 1, "message": message, "isRunning": hang.is_running}
    except ends_test:
        raise
    except fails_run as error:
        errors.append(error)
        return {"index": len(errors) - 1, "message": f"{type(error).__name__}: {error}"}
    return None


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

    def interrupt(*_: object) -> None:
        __tracebackhide__ = True
        raise _Timeout

    began_at = time.monotonic()
    other_delay, other_interval = signal.setitimer(signal.ITIMER_REAL, 0)  # such as that of pytest-timeout
    other_handler = signal.signal(signal.SIGALRM, interrupt)
    try:
        signal.setitimer(signal.ITIMER_REAL, seconds, ALARM_INTERVAL_SECONDS)
        _call(function)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, other_handler or signal.SIG_DFL)
        if other_delay > 0:
            left = other_delay - (time.monotonic() - began_at)
            signal.setitimer(signal.ITIMER_REAL, max(left, 0.001), other_interval)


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
        raise _Timeout(is_running=True)
    if raised:
        raise raised[0]
