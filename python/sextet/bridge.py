"""The Node.js process that runs the servers. bridge.cjs describes the protocol.

A forked process inherits the pipes. All processes take turns with a file lock, and only the first one ends Node.js.
"""

from __future__ import annotations

import atexit
import contextlib
import io
import json
import math
import os
import select
import signal
import subprocess
import sys
import tempfile
import threading
import weakref
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from .errors import SextetError
from .names import python_message
from .nodejs import find_node

if sys.platform != "win32":
    import fcntl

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


class Ref(dict[str, str]):
    """An object in the Node.js process. The type tells it from a user's dict with the key "$ref"."""


def _encode_key(key: Any) -> Any:
    if isinstance(key, bytes):
        with contextlib.suppress(UnicodeDecodeError):
            return key.decode()
        return _encode(key)
    if key is not None and not isinstance(key, (str, int, float)):
        raise SextetError(f"A key must be a str, bytes or a number, not {key!r}", "INVALID_ARGUMENT")
    encoded = _encode(key)
    return encoded if isinstance(encoded, str) else json.dumps(encoded)


def _encode(value: Any) -> Any:
    """Converts the values that JSON lacks, or that JavaScript would round."""
    if isinstance(value, Ref):
        return value
    if isinstance(value, dict):  # as pairs, so that no key can be mistaken for one of these tags
        return {"$dict": [[_encode_key(key), _encode(each)] for key, each in value.items()]}
    if isinstance(value, float) and not math.isfinite(value):
        return repr(float(value))  # as redis-py sends it
    if isinstance(value, (list, tuple)):
        return [_encode(each) for each in value]
    if isinstance(value, (set, frozenset)):
        return {"$set": _encode(list(value))}
    if isinstance(value, (bytes, bytearray, memoryview)):
        return {"$bytes": value.hex()}
    if isinstance(value, os.PathLike):
        return os.path.abspath(value)
    if value is not None and not isinstance(value, (str, int, float)):
        raise SextetError(f"A value of type {type(value).__name__} cannot be sent to the server", "INVALID_ARGUMENT")
    return str(value) if isinstance(value, int) and abs(value) > MAX_SAFE_INTEGER else value


def _decode(value: dict[str, Any]) -> Any:
    if "$ref" in value:
        return Ref(value)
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
        self._owner_pid = os.getpid()
        self._attach()
        self._hang: str | None = None
        atexit.register(self.close)
        _open_bridges.add(self)

    def _attach(self) -> None:
        """Creates what a process must not inherit: another thread may hold the lock or a buffer during a fork."""
        assert self._process.stdin and self._process.stdout
        self._lock = threading.Lock()
        self._stdin = io.BufferedWriter(io.FileIO(self._process.stdin.fileno(), "w", closefd=False))
        self._stdout = io.BufferedReader(io.FileIO(self._process.stdout.fileno(), closefd=False))
        self._last_id = int.from_bytes(os.urandom(6), "big")

    @contextlib.contextmanager
    def _turn(self) -> Iterator[None]:
        """The system releases the file lock of a process that is killed."""
        with self._lock:
            if self._stderr.closed:
                raise SextetError("The server has been closed", "NOT_RUNNING")
            try:
                if sys.platform != "win32":
                    fcntl.lockf(self._stderr, fcntl.LOCK_EX)
                yield
            finally:
                if sys.platform != "win32" and not self._stderr.closed:
                    fcntl.lockf(self._stderr, fcntl.LOCK_UN)

    def call(self, target: Any, name: str, *args: Any) -> Any:
        __tracebackhide__ = True
        with self._turn():
            self._last_id += 1
            reply = self._exchange({"id": self._last_id, "target": target, "name": name, "args": _encode(args)})
        if "error" in reply:
            message = reply["error"] if reply["code"] in VERBATIM else python_message(reply["error"])
            raise SextetError(message, reply["code"])
        return reply["value"]

    def _exchange(self, request: dict[str, Any]) -> Any:
        stdin, stdout = self._stdin, self._stdout
        # The first newline ends the partial request of a process that was killed while it wrote.
        message = b"\n" + json.dumps(request, allow_nan=False).encode() + b"\n"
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
                if prefix in line and line.endswith(b"\n"):
                    return json.loads(line[line.index(prefix) :], object_hook=_decode)
            code = self._process.wait()
        self._stderr.seek(0)
        reason = self._hang or f"exited with code {code}\n{self._stderr.read().decode(errors='replace')}"
        raise SextetError(f"The Node.js process of sextet {reason}".strip(), "NOT_RUNNING")

    def _send(self, message: bytes) -> None:
        with contextlib.suppress(OSError):  # the process has exited, which _exchange() reports
            self._stdin.write(message)
            self._stdin.flush()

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
        with contextlib.suppress(OSError):  # Popen.kill() does nothing in a forked process
            os.kill(self._process.pid, getattr(signal, "SIGKILL", signal.SIGTERM))

    def close(self) -> None:
        if os.getpid() != self._owner_pid:
            return
        atexit.unregister(self.close)
        _open_bridges.discard(self)
        # Closing stdin is not enough, because a process that a test has forked may hold a copy of the pipe.
        self._process.kill()
        with self._process, contextlib.suppress(OSError):  # the first closes the pipes, and waits for the exit
            self._stdin.close()
        self._stderr.close()


_open_bridges: weakref.WeakSet[Bridge] = weakref.WeakSet()


def _after_fork() -> None:
    for bridge in _open_bridges:
        bridge._attach()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_after_fork)
