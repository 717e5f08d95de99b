"""Starts servers and clusters. The fixtures share one Node.js process; each call of start_server() gets its own."""

from __future__ import annotations

import contextlib
import logging
import warnings
from typing import Any, TypeVar

from .bridge import Bridge
from .errors import SextetError, SextetWarning
from .handles import Cluster, Server
from .names import javascript_options, python_hints

Started = TypeVar("Started", Server, Cluster)

_shown_warnings: set[str] = set()


def start_server(**options: Any) -> Server:
    """Starts a server on a free port. It runs until the end of its `with` block, close(), or the end of Python."""
    __tracebackhide__ = True
    return _start_in_new_process(Server, options)


def start_cluster(**options: Any) -> Cluster:
    """Like start_server(), for a cluster. Default: three primaries with one replica each."""
    __tracebackhide__ = True
    return _start_in_new_process(Cluster, options)


def _start_in_new_process(kind: type[Started], options: dict[str, Any]) -> Started:
    __tracebackhide__ = True
    with contextlib.ExitStack() as cleanup:
        bridge = Bridge()
        cleanup.callback(bridge.close)
        started = start_in(bridge, kind, options)
        cleanup.push(started._cleanup)
        cleanup.callback(_log_hints, bridge)
        if isinstance(started, Server):
            cleanup.callback(report_cluster_check, started)
        started._cleanup = cleanup.pop_all()
    return started


def start_in(bridge: Bridge, kind: type[Started], options: dict[str, Any]) -> Started:
    __tracebackhide__ = True
    function, defaults = ("startCluster", {"replicas": 1}) if kind is Cluster else ("startServer", {})
    options = {**defaults, **javascript_options(options)}
    ref, messages = bridge.call(None, function, options)
    with contextlib.ExitStack() as cleanup:  # a filter can turn a warning into an exception
        started = cleanup.enter_context(kind(bridge, ref))
        if isinstance(started, Server):
            started._checks_cluster = options.get("checkCluster", False) is not False  # {} switches it on too
        _warn_once(messages)
        started._cleanup.callback(report_newer_commands, bridge)
        cleanup.pop_all()
    return started


def _warn_once(messages: list[str]) -> None:
    for message in messages:
        if message not in _shown_warnings:  # pytest resets Python's own record for each test
            warnings.warn(python_hints(message), SextetWarning, stacklevel=5)
            _shown_warnings.add(message)


def report_newer_commands(bridge: Bridge) -> None:
    """Warns of the commands that the image of `like` lacks, or that its service restricts."""
    with contextlib.suppress(SextetError):  # if the process has exited, close() reports it
        _warn_once(bridge.call(None, "takeNewerCommands"))


def _log_hints(bridge: Bridge) -> None:
    with contextlib.suppress(SextetError):  # if the process has exited, close() reports it
        for hint in bridge.call(None, "hints"):
            logging.getLogger("sextet").warning("sextet: %s", python_hints(hint))


def report_cluster_check(server: Server, category: type[Warning] = SextetWarning) -> None:
    """Raises the errors that check_cluster has found since the previous call. Notes alone are a warning."""
    if not server._checks_cluster:
        return
    try:
        verdict = server._call("takeClusterVerdict")
    except SextetError as error:
        if error.code == "NOT_RUNNING":  # the reset or close() reports this
            return
        raise
    if verdict is None:
        return
    if verdict["hasErrors"]:
        raise AssertionError(python_hints(verdict["text"]))
    warnings.warn(python_hints(verdict["text"]), category, stacklevel=1)
