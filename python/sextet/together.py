"""together() and others(). The scheduler runs in Node.js, and src/explore/schedule/remote.ts has the protocol."""

from __future__ import annotations

import contextlib
import contextvars
import inspect
import itertools
import json
import reprlib
import socket
import sys
import threading
from collections.abc import Callable, Coroutine, Sequence
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, Any

from .arguments import call_with_context
from .django_db import aliases_in_transaction, closing_connections
from .errors import SextetError
from .loops import call_soon, future_of, running_loop
from .pools import taking_turns

if TYPE_CHECKING:
    import asyncio

ACCEPT_SECONDS = 10
CANCEL_SECONDS = 1
#: A reply reaches a task of redis-py, and its next command leaves, within this many iterations of the event loop.
ITERATIONS_PER_PROBE = 8


class ExploreContext:
    """The argument of a function of explore()."""

    def __init__(self, ask: Callable[..., Any], warn: Callable[[str], None], *, is_async: bool) -> None:
        #: The indexes of the actors of the latest together() that the fault "crash" has stopped.
        self.crashed: list[int] = []
        self._ask, self._warn, self._is_async = ask, warn, is_async
        # An async test may call the synchronous explore(), which cannot use the test's loop.
        self._blocked_loop = None if is_async else running_loop()
        self._groups: list[_Actors] = []
        self._coroutines: list[Coroutine[Any, Any, list[Any]]] = []

    def together(self, *actors: Callable[[], object]) -> Any:
        """Runs the actors in the order that explore() chooses, and returns their values or raises the first exception.

        Each actor gets a thread. In an event loop it gets a task instead, and the result must be awaited.
        """
        __tracebackhide__ = True
        if not all(map(callable, actors)):
            problem = "together() starts the actors itself, so pass functions: together(buy, lambda: buy(2))"
            raise SextetError(problem, "INVALID_ARGUMENT")
        loop = running_loop()
        if loop is not None and loop is not self._blocked_loop:
            self._coroutines.append(self._in_tasks(actors, loop))
            return self._coroutines[-1]
        finished = threading.Event()
        with taking_turns(len(actors), self._current_actor, self.others, is_async=False):
            group = self._begin(actors, None, finished.set)
            finished.wait()
        return group.results(self.crashed)

    def others(self) -> Any:
        """Lets the other actors run, where this one uses state outside Redis. In an event loop, await the result."""
        loop = running_loop()
        if loop is not None:
            future, resolve = future_of(loop)
            self._give_way(resolve)
            return future
        resumed = threading.Event()
        self._give_way(resumed.set)
        resumed.wait()
        return None

    def _current_actor(self) -> object:
        return self._groups[-1].current() if self._groups else None

    def _give_way(self, resume: Callable[[], None]) -> None:
        if self._groups and not self._groups[-1].is_done:
            self._groups[-1].give_way(resume)
        else:
            resume()

    async def _in_tasks(self, actors: Sequence[Callable[[], object]], loop: asyncio.AbstractEventLoop) -> list[Any]:
        __tracebackhide__ = True
        future, resolve = future_of(loop)
        with taking_turns(len(actors), self._current_actor, self.others, is_async=True):
            group = self._begin(actors, loop, resolve)
            await future
        return group.results(self.crashed)

    def _begin(
        self, actors: Sequence[Callable[[], object]], loop: asyncio.AbstractEventLoop | None, finish: Callable[[], None]
    ) -> _Actors:
        __tracebackhide__ = True
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(ACCEPT_SECONDS)
            self._ask("together", len(actors), listener.getsockname()[1])
            link, _ = listener.accept()
        link.settimeout(None)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        group = _Actors(actors, loop, link, finish, self._warn)
        self._groups.append(group)
        threading.Thread(target=group.serve, name="sextet-together", daemon=True).start()
        return group

    def _call(self, function: Callable[..., object]) -> object:
        __tracebackhide__ = True
        result = call_with_context(function, self)
        return self._cancel_tasks_after(result) if self._is_async or inspect.isawaitable(result) else result

    async def _cancel_tasks_after(self, result: object) -> None:
        """No actor may reach the next run, and the `finally` of a crashed one must not repair the data."""
        import asyncio

        __tracebackhide__ = True
        try:
            if inspect.isawaitable(result):
                await result
        finally:
            has_crashed = all(group.is_done for group in self._groups)
            left = [task for group in self._groups for task in group.cancel()]
            if left:
                self._ask("refuseRequests", has_crashed)
                await asyncio.wait(left, timeout=CANCEL_SECONDS)
                self._ask("refuseRequests", False)
            self._check_awaited()

    def _check_awaited(self) -> None:
        __tracebackhide__ = True
        forgotten = [each for each in self._coroutines if inspect.getcoroutinestate(each) == inspect.CORO_CREATED]
        for each in forgotten:
            each.close()
        if forgotten:
            raise SextetError("The actors never started. Await together() in an async function.", "INVALID_ARGUMENT")


class _Actors:
    """The actors of one call of together()."""

    def __init__(
        self,
        functions: Sequence[Callable[[], object]],
        loop: asyncio.AbstractEventLoop | None,
        link: socket.socket,
        finish: Callable[[], None],
        warn: Callable[[str], None],
    ) -> None:
        self.is_done = False
        self._is_cancelled = False
        self._warn = warn
        self._in_transaction = aliases_in_transaction() if loop is None else set()
        self.tasks: list[asyncio.Task[None]] = []
        self._functions, self._loop, self._link, self._finish = functions, loop, link, finish
        self._variables = contextvars.copy_context()
        self._threads: list[threading.Thread] = []
        self._values: dict[int, object] = {}
        self._errors: dict[int, BaseException] = {}
        self._crashed: list[int] = []
        self._problem: str | None = "together() lost its connection to the Node.js process of sextet"
        self._resumes: dict[int, Callable[[], None]] = {}
        self._calls = itertools.count()
        self._send_lock = threading.Lock()

    def serve(self) -> None:
        """Runs until the scheduler closes the link, which it does once all actors have ended."""
        with contextlib.suppress(OSError), self._link, self._link.makefile("rb") as lines:
            for line in lines:
                kind, *args = json.loads(line)
                if kind == "start":
                    self._start(*args)
                elif kind == "resume":
                    self._resumes.pop(args[0])()
                elif kind == "probe":
                    self._probe(ITERATIONS_PER_PROBE)
                else:
                    self._crashed, self._problem = args
                    self.is_done = True
                    self._finish()
        self.is_done = True
        for wake in [self._finish, *self._resumes.values()]:
            wake()

    def current(self) -> object:
        """Returns the caller's thread or task if that is one of the actors, and otherwise None."""
        caller = threading.current_thread() if running_loop() is None else sys.modules["asyncio"].current_task()
        return caller if caller in self._threads or caller in self.tasks else None

    def cancel(self) -> list[asyncio.Task[None]]:
        """Returns the tasks that were still running. No further one starts."""
        self._is_cancelled = True
        return [task for task in self.tasks if task.cancel()]

    def give_way(self, resume: Callable[[], None]) -> None:
        call = next(self._calls)
        self._resumes[call] = resume
        self._send("others", call)

    def results(self, crashed: list[int]) -> list[Any]:
        __tracebackhide__ = True
        if self._problem is not None:
            raise SextetError(self._problem, "NOT_RUNNING")
        crashed[:] = self._crashed
        for index, error in list(self._errors.items()):
            if index not in crashed:
                raise error
        return [None if index in crashed else self._values.get(index) for index in range(len(self._functions))]

    def _send(self, *message: object) -> None:
        with self._send_lock, contextlib.suppress(OSError):  # serve() reports a lost link
            self._link.sendall(json.dumps(message).encode() + b"\n")

    def _start(self, index: int) -> None:
        loop, run = self._loop, self._variables.copy().run
        if loop is None:
            self._threads.append(threading.Thread(target=run, args=(self._run_thread, index), daemon=True))
            self._threads[-1].start()
        elif not self._in_loop(lambda: self.tasks.append(run(loop.create_task, self._run_task(index)))):
            self._end(index, None)

    def _in_loop(self, callback: Callable[[], object]) -> bool:
        """Returns False after the run, when the loop may stand still until the next one."""
        return self._loop is not None and not self._is_cancelled and call_soon(self._loop, callback)

    def _run_thread(self, index: int) -> None:
        __tracebackhide__ = True
        try:
            with closing_connections(self._in_transaction, self._warn):
                value = self._functions[index]()
                if inspect.iscoroutine(value):
                    import asyncio

                    value = asyncio.run(value)
            self._end(index, value)
        except BaseException as error:  # noqa: BLE001 (together() raises it)
            self._fail(index, error)

    async def _run_task(self, index: int) -> None:
        __tracebackhide__ = True
        try:
            value = None if self._is_cancelled else self._functions[index]()
            self._end(index, await value if inspect.isawaitable(value) else value)
        except BaseException as error:  # noqa: BLE001 (together() raises it)
            self._fail(index, error)

    def _end(self, index: int, value: object) -> None:
        self._values[index] = value
        # Another object may be a client that knows a password.
        is_plain = isinstance(value, (int, float, str, bytes, list, tuple, set, dict))
        text = reprlib.repr(value) if is_plain else f"<{type(value).__name__}>"
        self._send("ended", index, False, "" if value is None else text)

    def _fail(self, index: int, error: BaseException) -> None:
        self._errors[index] = error
        self._send("ended", index, True, f"{type(error).__name__}: {error}".splitlines()[0])

    def _probe(self, iterations: int) -> None:
        if iterations == 0 or not self._in_loop(lambda: self._probe(iterations - 1)):
            self._send("probed", any(map(_wants_processor, self._threads)))


def is_in_task_actor(frame: FrameType | None) -> bool:
    """A task that awaits is on no stack, so one that is found there at a timeout is blocking its event loop."""
    while frame is not None and frame.f_code is not _Actors._run_task.__code__:
        frame = frame.f_back
    return frame is not None


def _wants_processor(thread: threading.Thread) -> bool:
    """Tells a thread on a loaded machine from one that sleeps. Only Linux shows the difference."""
    try:
        state = Path(f"/proc/self/task/{thread.native_id}/stat").read_bytes().rpartition(b") ")[2]
    except OSError:
        return False
    return state.startswith((b"R", b"D"))
