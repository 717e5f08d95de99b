"""The Node.js process that runs the servers. bridge.cjs describes the protocol."""

from __future__ import annotations

import atexit
import contextlib
import json
import os
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any

from .errors import SextetError
from .names import python_message
from .nodejs import find_node

PACKAGE = Path(__file__).parent
#: Only ends a hang, such as a Lua script that never returns.
TIMEOUT_SECONDS = 120
MAX_SAFE_INTEGER = 2**53 - 1
#: The codes of errors whose text comes from the server, and not from the JavaScript API.
VERBATIM = {"REPLY_ERROR", "CLUSTER_CHECK_FAILED"}


def _encode(value: Any) -> Any:
    """Converts the values that JSON lacks, or that JavaScript would round."""
    if isinstance(value, dict):
        return {key: _encode(each) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [_encode(each) for each in value]
    if isinstance(value, (set, frozenset)):
        return {"$set": _encode(list(value))}
    if isinstance(value, bytes):
        return {"$bytes": value.hex()}
    if isinstance(value, os.PathLike):
        return os.path.abspath(value)
    if value is not None and not isinstance(value, (str, int, float)):
        raise SextetError(f"A value of type {type(value).__name__} cannot be sent to the server", "INVALID_ARGUMENT")
    return str(value) if isinstance(value, int) and abs(value) > MAX_SAFE_INTEGER else value


def _decode(value: dict[str, Any]) -> Any:
    return int(value["$int"]) if "$int" in value else value


class Bridge:
    def __init__(self) -> None:
        command = [find_node(), str(PACKAGE / "bridge.cjs")]
        self._stderr = tempfile.TemporaryFile()  # noqa: SIM115 (close() closes it)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._stderr)
        self._lock = threading.Lock()
        self._last_id = 0
        self._hang: str | None = None
        atexit.register(self.close)

    def call(self, target: Any, name: str, *args: Any) -> Any:
        __tracebackhide__ = True
        with self._lock:
            if self._stderr.closed:
                raise SextetError("The server has been closed", "NOT_RUNNING")
            self._last_id += 1
            watchdog = threading.Timer(TIMEOUT_SECONDS, self._end_hang, [name])
            watchdog.start()
            try:
                reply = self._exchange({"id": self._last_id, "target": target, "name": name, "args": _encode(args)})
            finally:
                watchdog.cancel()
        if "error" in reply:
            message = reply["error"] if reply["code"] in VERBATIM else python_message(reply["error"])
            raise SextetError(message, reply["code"])
        return reply["value"]

    def _exchange(self, request: dict[str, Any]) -> dict[str, Any]:
        with contextlib.suppress(OSError):  # the process has exited, which the error below explains
            self._process.stdin.write(json.dumps(request, allow_nan=False).encode() + b"\n")
            self._process.stdin.flush()
        # A call that Ctrl-C or a test's timeout has interrupted leaves its reply in the pipe.
        for line in self._process.stdout:
            if line.startswith(b'{"id":%d,' % request["id"]):
                return json.loads(line, object_hook=_decode)
        code = self._process.wait()
        self._stderr.seek(0)
        reason = self._hang or f"exited with code {code}\n{self._stderr.read().decode(errors='replace')}"
        raise SextetError(f"The Node.js process of sextet {reason}".strip(), "NOT_RUNNING")

    def _end_hang(self, name: str) -> None:
        self._hang = python_message(f"was killed, because {name}() did not return within {TIMEOUT_SECONDS} seconds")
        self._process.kill()

    def close(self) -> None:
        atexit.unregister(self.close)
        # Closing stdin is not enough, because a process that a test has forked may hold a copy of the pipe.
        self._process.kill()
        with contextlib.suppress(OSError):
            self._process.stdin.close()
        self._process.wait()
        self._process.stdout.close()
        self._stderr.close()
