"""The Node.js process that runs the servers. bridge.cjs describes the protocol."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any, NamedTuple

PACKAGE = Path(__file__).parent
#: Only ends a hang, such as a Lua script that never returns.
TIMEOUT_SECONDS = 120
MAX_SAFE_INTEGER = 2**53 - 1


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


def find_node() -> str:
    """Returns the path of a Node.js that is new enough."""
    manifest = json.loads((PACKAGE / "server/package.json").read_text(encoding="utf-8"))
    minimum = manifest["engines"]["node"].removeprefix(">=")
    name = os.environ.get("SEXTET_NODE") or "node"
    node = shutil.which(name)
    problem = f"'{name}' was not found"
    if node is not None:
        run = subprocess.run([node, "--version"], capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
        if run.stdout.startswith("v") and _numbers(run.stdout) >= _numbers(minimum):
            return node
        problem = f"'{node} --version' printed {(run.stdout + run.stderr).strip()!r}"
    raise SextetError(
        f"sextet needs Node.js {minimum} or later, but {problem}. "
        "Install it from https://nodejs.org and add it to PATH, or set SEXTET_NODE to its path."
    )


def _numbers(version: str) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", version)]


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

    def call(self, target: Any, name: str, *args: Any) -> Any:
        __tracebackhide__ = True
        with self._lock:
            self._last_id += 1
            watchdog = threading.Timer(TIMEOUT_SECONDS, self._end_hang, [name])
            watchdog.start()
            try:
                reply = self._exchange({"id": self._last_id, "target": target, "name": name, "args": _encode(args)})
            finally:
                watchdog.cancel()
        if "error" in reply:
            raise SextetError(reply["error"], reply["code"])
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
        self._hang = f"was killed, because {name}() did not return within {TIMEOUT_SECONDS} seconds"
        self._process.kill()

    def close(self) -> None:
        # Closing stdin is not enough, because a process that a test has forked may hold a copy of the pipe.
        self._process.kill()
        with contextlib.suppress(OSError):
            self._process.stdin.close()
        self._process.wait()
        self._process.stdout.close()
        self._stderr.close()
