"""The Node.js process that runs the servers. bridge.cjs describes the protocol."""

from __future__ import annotations

import atexit
import contextlib
import json
import os
import select
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from .errors import SextetError
from .names import python_message
from .nodejs import find_node

PACKAGE = Path(__file__).parent
#: Only ends a hang, such as a Lua script that never returns.
TIMEOUT_SECONDS = 120
#: Starting a watchdog thread takes longer than most calls, so a call gets one only after this time.
WATCHDOG_DELAY_MS = 50
#: POSIX guarantees that a writable pipe takes this many bytes without blocking.
MIN_PIPE_BUF = 512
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


def _is_ready(pipe: IO[bytes], event: int) -> bool:
    poller = select.poll()
    poller.register(pipe, event)
    return bool(poller.poll(WATCHDOG_DELAY_MS))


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
            reply = self._exchange({"id": self._last_id, "target": target, "name": name, "args": _encode(args)})
        if "error" in reply:
            message = reply["error"] if reply["code"] in VERBATIM else python_message(reply["error"])
            raise SextetError(message, reply["code"])
        return reply["value"]

    def _exchange(self, request: dict[str, Any]) -> dict[str, Any]:
        stdin, stdout = self._process.stdin, self._process.stdout
        message = json.dumps(request, allow_nan=False).encode() + b"\n"
        prefix = b'{"id":%d,' % request["id"]
        # Windows has no poll(), so every call there gets a watchdog.
        fits = hasattr(select, "poll") and len(message) <= MIN_PIPE_BUF and _is_ready(stdin, select.POLLOUT)
        if fits:
            self._send(message)
            received = stdout.peek() if _is_ready(stdout, select.POLLIN) else b""
            if received.startswith(prefix) and received.endswith(b"\n"):
                return json.loads(stdout.readline(), object_hook=_decode)
        with self._watchdog(request["name"]):
            if not fits:
                self._send(message)
            # A call that Ctrl-C or a test's timeout has interrupted leaves its reply in the pipe.
            for line in stdout:
                if line.startswith(prefix) and line.endswith(b"\n"):
                    return json.loads(line, object_hook=_decode)
            code = self._process.wait()
        self._stderr.seek(0)
        reason = self._hang or f"exited with code {code}\n{self._stderr.read().decode(errors='replace')}"
        raise SextetError(f"The Node.js process of sextet {reason}".strip(), "NOT_RUNNING")

    def _send(self, message: bytes) -> None:
        with contextlib.suppress(OSError):  # the process has exited, which _exchange() reports
            self._process.stdin.write(message)
            self._process.stdin.flush()

    @contextlib.contextmanager
    def _watchdog(self, name: str) -> Iterator[None]:
        timer = threading.Timer(TIMEOUT_SECONDS, self._end_hang, [name])
        timer.start()
        try:
            yield
        finally:
            timer.cancel()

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
