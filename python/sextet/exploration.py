"""explore(). The search runs in Node.js (src/embed/explore), and asks this module for each run of the function."""

from __future__ import annotations

import inspect
import math
import sys
import warnings
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal, Union

from .errors import FailedCase, SextetError
from .handles import Cluster, Server
from .running import run_once
from .together import ExploreContext, running_loop, with_context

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
    if not isinstance(target, (Server, Cluster)) or not callable(function):
        raise SextetError("explore() needs a server or cluster of sextet, and a function", "INVALID_ARGUMENT")
    if check is not None and not callable(check):
        raise _invalid("check", "a function", check)
    if running_loop() is not None and any(map(inspect.iscoroutinefunction, (function, check))):
        raise SextetError(
            "explore() gives an async function a new event loop for each run. Call it from a synchronous test, "
            "and create the clients inside the function.",
            "UNSUPPORTED",
        )
    seconds = _seconds("timeout", timeout)
    function = with_context(function, lambda *args: bridge.call(search, *args))
    calls = {"function": (function, _predicate(may_fail)), "check": (check or function, _predicate(False))}
    given = {
        "faults": _listed(faults),
        "only": only,
        "depth": depth,
        "leaks": leaks,
        "mayFail": bool(may_fail),
        "accept": _listed(accept),
        "budgetMs": None if budget is None else math.ceil(_seconds("budget", budget) * 1000),
    }
    options = {name: value for name, value in given.items() if value is not None}

    bridge = target._bridge
    errors: list[BaseException] = []
    search = bridge.call(None, "explore", target._ref, options, check is not None)

    def take_step(call: str) -> Any:
        __tracebackhide__ = True
        code, allows = calls[call]
        return bridge.call(search, "next", run_once(code, seconds, result["faultMs"] / 1000, allows, errors))

    try:
        result = bridge.call(search, "next", None)
        while "call" in result:
            result = _at_position(result["position"], take_step, result["call"])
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


def _at_position(position: str, take_step: Callable[[str], Any], call: str) -> Any:
    """Names the running case if the test ends during a step."""
    __tracebackhide__ = True
    # faulthandler and the thread method of pytest-timeout end the process, and print only the stack.
    take_step.__code__ = take_step.__code__.replace(co_name=f"explore() in {position}")
    try:
        return take_step(call)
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
