"""Decides whether the function of explore() gets an ExploreContext."""

from __future__ import annotations

import inspect
import traceback
from collections.abc import Awaitable, Callable


def call_with_context(function: Callable[..., object], context: object) -> object:
    """Passes the context if the function cannot be called without an argument.

    No signature tells which arguments a decorator supplies: mock.patch may add one, and freeze_time adds none. So a
    decorated function is first called without the context, which fails before its body if it needs one.
    """
    __tracebackhide__ = True
    if _needs_argument(function):
        return function(context)
    try:
        result = function()
    except TypeError as error:
        if not _lacked_argument(function, error):
            raise
    else:
        return _await_or_repeat(result, function, context) if inspect.isawaitable(result) else result
    return function(context)


async def _await_or_repeat(result: Awaitable[object], function: Callable[..., object], context: object) -> object:
    """An async decorator calls its function only when it is awaited."""
    __tracebackhide__ = True
    try:
        return await result
    except TypeError as error:
        if not _lacked_argument(function, error):
            raise
    again = function(context)
    return await again if inspect.isawaitable(again) else again


def _needs_argument(function: Callable[..., object]) -> bool:
    try:
        inspect.signature(function, follow_wrapped=False).bind()
    except TypeError:
        return True
    except ValueError:  # a built-in function without a signature
        pass
    return False


def _lacked_argument(function: Callable[..., object], error: TypeError) -> bool:
    code = getattr(inspect.unwrap(function), "__code__", None)
    return (
        code is not None
        and f"{code.co_name}() missing 1 required positional argument" in str(error)
        and all(frame.f_code is not code for frame, _ in traceback.walk_tb(error.__traceback__))
    )
