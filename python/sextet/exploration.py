"""explore(). The search runs in Node.js (src/explore), and asks this module for each run of the function."""

from __future__ import annotations

import contextlib
import functools
import inspect
import math
import sys
import warnings
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal, Union

from .errors import FailedCase, SextetError
from .handles import Cluster, Server
from .loops import SearchLoop, running_loop
from .running import Attempt
from .together import ExploreContext

Fault = Literal[
    "lost-request",
    "lost-reply",
    "failover",
    "lost-write",
    "migration",
    "open-slot",
    "restart",
    "dead-primary",
    "silence",
    "race",
    "late-reply",
    "expiry",
    "pause",
    "crash",
]
MayFail = Union[bool, type[Exception], tuple[type[Exception], ...], Callable[[Exception], object]]
MAX_SECONDS = 86_400


@dataclass(frozen=True)
class ExploreSummary:
    commands: int
    cases: int
    notes: list[str]
    text: str
    complete: bool = False


def explore(
    target: Server | Cluster,
    function: Callable[[], object] | Callable[[ExploreContext], object],
    *,
    faults: Iterable[Fault] | Literal["all"] | None = None,
    only: str | None = None,
    timeout: float | timedelta = 10,
    may_fail: MayFail = False,
    check: Callable[[], object] | None = None,
    accept: Iterable[str] | None = None,
    budget: float | timedelta | None = None,
    leaks: bool | int = False,
    depth: int | None = None,
) -> ExploreSummary:
    """Runs `function` without faults, and then again from the same data for each of its commands and each fault.

    Raises a SextetError whose `failures` lists the failing cases. `only` replays one, such as "lost-reply@3". A run
    fails after `timeout` seconds. Use `target.command()` for assertions, because it is neither counted nor disturbed.
    The verdict depends on whether the client resends commands, so use the application's own, not `sextet_client`.

    `may_fail` allows exceptions under a fault, but never a failed assertion or a hang. `check` runs undisturbed after
    each run. `accept` takes the rules that the report offers. No case starts after `budget` seconds.

    `leaks` repeats the function without a fault or a reset, 30 times or the given number, and reports what grows.

    A function with a required parameter gets an ExploreContext. If it calls `together`, the search changes the order of
    the actors instead, up to `depth` times in one run.
    """
    __tracebackhide__ = True
    if running_loop() is not None and any(map(inspect.iscoroutinefunction, (function, check))):
        raise SextetError(
            "explore() would block the event loop of this test. Await explore_async() instead.", "UNSUPPORTED"
        )
    options = _options(faults, only, may_fail, accept, budget, leaks, depth)
    search = _Search(target, function, check, may_fail, timeout, options)
    with contextlib.closing(SearchLoop()) as loop, contextlib.closing(search):

        def take_step() -> None:
            __tracebackhide__ = True
            attempt = search.attempt(is_async=False)
            attempt.run(loop)
            search.advance(attempt.failure)

        search.advance(None)
        while search.position is not None:
            # faulthandler and the thread method of pytest-timeout end the process, and print only the stack.
            take_step.__code__ = take_step.__code__.replace(co_name=f"explore() in {search.position}")
            with _at_position(search.position):
                take_step()
    return search.conclude()


async def explore_async(
    target: Server | Cluster,
    function: Callable[[], object] | Callable[[ExploreContext], object],
    *,
    faults: Iterable[Fault] | Literal["all"] | None = None,
    only: str | None = None,
    timeout: float | timedelta = 10,
    may_fail: MayFail = False,
    check: Callable[[], object] | None = None,
    accept: Iterable[str] | None = None,
    budget: float | timedelta | None = None,
    leaks: bool | int = False,
    depth: int | None = None,
) -> ExploreSummary:
    """Like explore(), but on the caller's asyncio loop, so the function can use the clients of async fixtures."""
    import asyncio

    __tracebackhide__ = True
    options = _options(faults, only, may_fail, accept, budget, leaks, depth)
    with contextlib.closing(_Search(target, function, check, may_fail, timeout, options)) as search:
        # The application's tasks keep running during a reset, so that they notice closed connections.
        await asyncio.to_thread(search.advance, None)
        while search.position is not None:
            with _at_position(search.position):
                attempt = search.attempt(is_async=True)
                await attempt.run_async()
                await asyncio.to_thread(search.advance, attempt.failure)
    return search.conclude()


class _Search:
    """A StepwiseSearch of src/explore/stepwise.ts."""

    def __init__(
        self,
        target: Server | Cluster,
        function: Callable[..., object],
        check: Callable[[], object] | None,
        may_fail: MayFail,
        timeout: float | timedelta,
        options: dict[str, object],
    ) -> None:
        __tracebackhide__ = True
        if not isinstance(target, (Server, Cluster)) or not callable(function):
            raise SextetError("explore() needs a server or cluster of sextet, and a function", "INVALID_ARGUMENT")
        if check is not None and not callable(check):
            raise _invalid("check", "a function", check)
        self._function, self._check = function, check
        self._seconds, self._allows = _seconds("timeout", timeout), _predicate(may_fail)
        self._errors: list[BaseException] = []
        self._warnings: set[str] = set()
        self._reply: dict[str, Any] = {}
        self._bridge = target._bridge
        self._ref = self._bridge.call(None, "explore", target._ref, options, check is not None)

    @property
    def position(self) -> str | None:
        """Names the run that is due. None after the last one."""
        return self._reply.get("position")

    def advance(self, failure: dict[str, Any] | None) -> None:
        self._reply = self._ask("next", failure, sorted(self._warnings))

    def attempt(self, *, is_async: bool) -> Attempt:
        limits = self._seconds, self._reply["faultMs"] / 1000
        if self._check is not None and self._reply["call"] == "check":
            return Attempt(self._check, *limits, _predicate(False), self._errors)
        context = ExploreContext(self._ask, self._warnings.add, is_async=is_async)
        return Attempt(functools.partial(context._call, self._function), *limits, self._allows, self._errors)

    def conclude(self) -> ExploreSummary:
        __tracebackhide__ = True
        result = self._reply
        if "summary" not in result:
            notes = [each for each in self._warnings if each not in result["message"]]
            error = SextetError("\nNote: ".join([result["message"], *notes]), result["code"])
            error.failures = [FailedCase(each["case"], self._error(each["error"])) for each in result["failures"]]
            raise error from (self._error(result["cause"]) if "cause" in result else None)
        for warning in result["warnings"]:
            warnings.warn(warning, stacklevel=3)
        return ExploreSummary(**result["summary"])

    def _error(self, remote: dict[str, Any]) -> BaseException:
        """A failure without an index comes from the search itself, such as a lost TTL."""
        return self._errors[remote["index"]] if "index" in remote else AssertionError(remote["message"])

    def close(self) -> None:
        self._ask("close")
        self._bridge.call(None, "release", self._ref)

    def _ask(self, name: str, *args: object) -> Any:
        __tracebackhide__ = True
        return self._bridge.call(self._ref, name, *args)


def _options(
    faults: object,
    only: object,
    may_fail: object,
    accept: object,
    budget: float | timedelta | None,
    leaks: object,
    depth: object,
) -> dict[str, object]:
    given = {
        "faults": _listed(faults),
        "only": only,
        "depth": depth,
        "leaks": leaks,
        "mayFail": bool(may_fail),
        "accept": _listed(accept),
        "budgetMs": None if budget is None else math.ceil(_seconds("budget", budget) * 1000),
    }
    return {name: value for name, value in given.items() if value is not None}


@contextlib.contextmanager
def _at_position(position: str) -> Iterator[None]:
    """Names the running case if the test ends during a step."""
    __tracebackhide__ = True
    try:
        yield
    except BaseException as error:
        note = f"sextet: explore() stopped in {position}."
        if sys.version_info >= (3, 11) and not isinstance(error, SystemExit):
            error.add_note(note)
        else:
            print(note, file=sys.stderr)
        raise


def _invalid(option: str, expected: str, value: object) -> SextetError:
    return SextetError(f"The option '{option}' of explore() must be {expected}, not {value!r}", "INVALID_OPTION")


def _seconds(option: str, value: float | timedelta) -> float:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if not isinstance(seconds, (int, float)) or not 0 < seconds <= MAX_SECONDS:
        raise _invalid(option, f"above 0 and at most {MAX_SECONDS} seconds", value)
    return seconds


def _listed(value: object) -> object:
    return list(value) if isinstance(value, Iterable) and not isinstance(value, str) else value


def _predicate(may_fail: Any) -> Callable[[Exception], object]:
    if isinstance(may_fail, bool):
        return lambda _: may_fail
    if callable(may_fail) and not isinstance(may_fail, type):
        return may_fail
    classes = tuple(may_fail) if isinstance(may_fail, (tuple, list, set)) else (may_fail,)
    if not all(isinstance(each, type) and issubclass(each, BaseException) for each in classes):
        raise _invalid("may_fail", "True, False, exception classes or a predicate", may_fail)
    return lambda error: isinstance(error, classes)
