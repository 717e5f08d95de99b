from __future__ import annotations

from typing import NamedTuple


class FailedCase(NamedTuple):
    """A case of explore() in which the function failed. `case` is the value for the option `only`."""

    case: str
    error: BaseException


class SextetError(Exception):
    """A server could not start, or refused a call. `code` is an ErrorCode of the JavaScript API."""

    def __init__(self, message: str, code: str = "START_FAILED") -> None:
        super().__init__(message)
        self.code = code
        self.failures: list[FailedCase] = []


class SextetWarning(UserWarning):
    """A server runs, but not quite as requested, such as with another version than `like` names."""
