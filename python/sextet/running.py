"""Runs the function or the check of explore() once, with a time limit, and describes its failure."""

from __future__ import annotations

import contextlib
import inspect
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from types import FrameType
from typing import TYPE_CHECKING, Any

from .errors import SextetError
from .loops import SearchLoop, future_of
from .together import CANCEL_SECONDS, is_in_task_actor

if TYPE_CHECKING:
    import asyncio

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


class Attempt:
    """One call of the function or the check. If it fails, its exception is added to `errors`."""

    def __init__(
        self,
        function: Callable[[], object],
        seconds: float,
        fault_seconds: float,
        allows: Callable[[Exception], object],
        errors: list[BaseException],
    ) -> None:
        #: A RemoteError of src/explore/stepwise.ts, or None if the call has passed.
        self.failure: dict[str, Any] | None = None
        self._function, self._allows, self._errors = function, allows, errors
        self._seconds, self._limit = seconds, seconds + fault_seconds

    def run(self, loop: SearchLoop) -> None:
        """Stays in the test's thread if possible, to which database connections are often bound."""
        __tracebackhide__ = True

        def call() -> None:
            __tracebackhide__ = True
            result = self._function()
            if inspect.isawaitable(result):
                loop.run(result)

        with self._judging():
            if _has_alarm():
                with _alarm(self._limit, lambda _: True):
                    call()
            else:
                _call_in_thread(call, self._limit)

    async def run_async(self) -> None:
        """Cancellation ends a function that awaits. Only an alarm ends one that blocks the loop."""
        import asyncio

        __tracebackhide__ = True
        task = asyncio.create_task(_exception_of(self._function))

        def is_in_run(frame: FrameType | None) -> bool:
            stack = traceback.walk_stack(frame)
            return is_in_task_actor(frame) or any(each.f_code is _exception_of.__code__ for each, _ in stack)

        with self._judging(), _alarm(self._limit, is_in_run) as alarms:
            try:
                await _wait(task, self._limit)
            finally:
                is_late = task.cancel()
                if is_late:
                    await _wait(task, 2 * CANCEL_SECONDS)
            if is_late:
                raise _Timeout(blocks_loop=any(alarms), is_running=not task.done())
            if (error := task.result()) is not None:
                raise error

    @contextlib.contextmanager
    def _judging(self) -> Iterator[None]:
        __tracebackhide__ = True
        pytest = sys.modules.get("pytest")
        ends_test = (pytest.exit.Exception, pytest.xfail.Exception) if pytest else ()
        fails_run = (Exception, pytest.fail.Exception) if pytest else Exception
        index = len(self._errors)
        try:
            yield
        except _Timeout as hang:
            message = f"The function did not finish within {self._seconds:g} s. If it is only slow, raise timeout."
            if hang.blocks_loop:
                message += f"\n{BLOCKED_LOOP_ADVICE}"
            self._errors.append(SextetError(message, "TIMEOUT").with_traceback(hang.__traceback__))
            self.failure = {"index": index, "message": message, "kind": "hang", "isRunning": hang.is_running}
        except _Interrupted as interrupted:
            raise interrupted.args[0].with_traceback(interrupted.__traceback__) from None
        except ends_test:
            raise
        except fails_run as error:
            self._errors.append(error)
            is_assertion = _is_assertion(error)
            self.failure = {
                "index": index,
                "message": f"{type(error).__name__}: {error}",
                "kind": "assertion" if is_assertion else "error",
                "site": _site_of(error),
                "isAllowed": not is_assertion and bool(self._allows(error)),
            }


def _site_of(error: BaseException) -> str:
    """Skips the frames of assertEqual() and pytest.fail(), which are the same for all assertions."""
    frames = list(traceback.walk_tb(error.__traceback__))
    own = [each for each in frames if not each[0].f_globals.get("__name__", "").startswith(("unittest.", "_pytest."))]
    frame, line = own[-1]
    return f"{frame.f_code.co_name} ({frame.f_code.co_filename}:{line})"


def _is_assertion(error: BaseException) -> bool:
    """The exception of pytest.fail() and pytest.raises() is not an Exception. A TaskGroup wraps its errors."""
    if isinstance(error, AssertionError) or not isinstance(error, Exception):
        return True
    inner = [error.__cause__, *getattr(error, "exceptions", ())]
    return any(isinstance(each, Exception) and each is not error and _is_assertion(each) for each in inner)


async def _exception_of(function: Callable[[], object]) -> BaseException | None:
    __tracebackhide__ = True
    try:
        result = function()
        if inspect.isawaitable(result):
            await result
    except BaseException as error:  # noqa: BLE001 (run_async raises it)
        return error
    return None


async def _wait(task: asyncio.Task[Any], seconds: float) -> None:
    """Uses a thread, because freeze_time moves the clock of the loop's timers."""
    future, resolve = future_of(task.get_loop())
    task.add_done_callback(lambda _: resolve())
    timer = threading.Timer(seconds, resolve)
    timer.daemon = True
    timer.start()
    try:
        await future
    finally:
        timer.cancel()


def _has_alarm() -> bool:
    return hasattr(signal, "setitimer") and threading.current_thread() is threading.main_thread()


@contextlib.contextmanager
def _alarm(seconds: float, is_in_run: Callable[[FrameType | None], bool]) -> Iterator[list[bool]]:
    """Raises _Timeout in the code of the run. The list says for each alarm whether an actor was blocking the loop."""
    __tracebackhide__ = True
    if not _has_alarm():
        yield []
        return
    began_at = time.monotonic()
    alarms: list[bool] = []
    other_delay, other_interval = signal.setitimer(signal.ITIMER_REAL, 0)  # such as that of pytest-timeout

    def interrupt(number: int, frame: FrameType | None) -> None:
        __tracebackhide__ = True
        nonlocal other_delay
        if not (is_other_first and other_delay and callable(other_handler)):
            alarms.append(is_in_task_actor(frame))
            if is_in_run(frame):
                raise _Timeout(blocks_loop=any(alarms))
            return
        left, other_delay = seconds - other_delay, 0
        try:
            other_handler(number, frame)
        except BaseException as error:
            if not is_in_run(frame):
                raise
            raise _Interrupted(error) from None
        signal.setitimer(signal.ITIMER_REAL, left, ALARM_INTERVAL_SECONDS)

    other_handler = signal.signal(signal.SIGALRM, interrupt)
    try:
        is_other_first = callable(other_handler) and 0 < other_delay < seconds and not other_interval
        signal.setitimer(signal.ITIMER_REAL, other_delay if is_other_first else seconds, ALARM_INTERVAL_SECONDS)
        yield alarms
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
            function()
        except BaseException as error:  # noqa: BLE001 (the calling thread raises it)
            raised.append(error)

    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    thread.join(seconds)
    if thread.is_alive():
        raise _Timeout(blocks_loop=is_in_task_actor(sys._current_frames().get(thread.ident or 0)), is_running=True)
    if raised:
        raise raised[0]
