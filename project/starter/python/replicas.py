"""The primary's side of replication (stage 10): the reply to PSYNC, the stream of writes, and WAIT."""

from __future__ import annotations

import asyncio
import math
import secrets
import time
from collections.abc import Mapping

from resp import encode_reply, read_command
from runtime import Takeover, spawn

_EMPTY_SNAPSHOT = b"REDIS0009\xff" + bytes(8)  # an RDB file: the version, the end mark, and zeros for "no checksum"
_PING_SECONDS = 10  # A real replica disconnects from a primary that is silent for a minute.
_POLL_SECONDS = 0.002


class Replicas:
    def __init__(self) -> None:
        self._id = secrets.token_hex(20)
        self._offset = 0
        self._last_write_offset = 0
        self._acknowledged: dict[asyncio.StreamWriter, int] = {}  # the offset that each replica has acknowledged
        spawn(self._ping())

    def accept(self, data: Mapping[str, str]) -> Takeover:
        """Returns the reply to PSYNC.

        The keys follow an empty snapshot as SETs. All replicas get those, so that an offset means the same on each.
        """

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(f"+FULLRESYNC {self._id} {self._offset}\r\n${len(_EMPTY_SNAPSHOT)}\r\n".encode())
            writer.write(_EMPTY_SNAPSHOT)
            self._acknowledged[writer] = -1
            try:
                for key, value in data.items():
                    self.send(["SET", key, value])
                self.send(["PING"])  # marks the end of the copy
                while True:
                    args = await read_command(reader)
                    if len(args) > 2 and args[1].upper() == "ACK" and args[2].isdecimal():
                        self._acknowledged[writer] = int(args[2])
            finally:
                del self._acknowledged[writer]

        return serve

    def send(self, args: list[str]) -> None:
        """Sends every replica a write, such as `["SET", "key", "value"]`."""
        self._append(args)
        self._last_write_offset = self._offset

    async def wait(self, count: int, timeout_ms: int) -> int:
        """The reply to WAIT: the number of replicas that have all writes so far. A timeout of 0 means no limit.

        Return the call from `on_command` without `await`.
        """
        target = self._last_write_offset
        ends_at = time.monotonic() + (timeout_ms / 1000 or math.inf)
        self._append(["REPLCONF", "GETACK", "*"])
        while True:
            confirmed = sum(offset >= target for offset in self._acknowledged.values())
            if confirmed >= count or time.monotonic() >= ends_at:
                return confirmed
            await asyncio.sleep(_POLL_SECONDS)

    async def _ping(self) -> None:
        while True:
            await asyncio.sleep(_PING_SECONDS)
            self._append(["PING"])

    def _append(self, args: list[str]) -> None:
        command = encode_reply(args)
        self._offset += len(command)
        for writer in self._acknowledged:
            if not writer.is_closing():
                writer.write(command)
