"""The replica's side of replication: the handshake, the stream of writes and the acknowledgements.

It reconnects until it is closed. It skips the primary's snapshot, so it delivers only the writes that follow the
handshake.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable

from packet import Member
from resp import ProtocolError, encode_reply, read_command
from runtime import open_connection, spawn

# After a snapshot of this size, which `Replicas` sends, the keys follow as SETs up to the first PING.
_EMPTY_SNAPSHOT_SIZE = 18


class Replication:
    def __init__(self, primary: Member, my_port: int, on_write: Callable[[list[str]], object]) -> None:
        """`on_write` receives commands such as `["SET", "key", "value"]`."""
        self.primary = primary
        self.offset = 0  # the position in the primary's stream, in bytes
        self.has_synced = False  # True once the primary's whole copy has arrived, even if the connection was lost later
        self._my_port = my_port
        self._on_write = on_write
        self._stream: asyncio.StreamWriter | None = None
        self._connection = spawn(self._replicate())
        self._timer = spawn(self._every_second())

    def close(self) -> None:
        self._timer.cancel()
        self._connection.cancel()

    async def _every_second(self) -> None:
        while True:
            await asyncio.sleep(1)
            if self._connection.done():
                self._connection = spawn(self._replicate())
            self._acknowledge()

    async def _replicate(self) -> None:
        reader, writer = await open_connection(self.primary.ip, self.primary.port)
        with contextlib.closing(writer):
            writer.write(encode_reply(["REPLCONF", "listening-port", str(self._my_port)]))
            await _read_line(reader)
            writer.write(encode_reply(["PSYNC", "?", "-1"]))
            self.offset = int((await _read_line(reader)).split()[2])
            snapshot = await reader.readexactly(int((await _read_line(reader))[1:]))
            print(f"Replicating port {self.primary.port}. Any keys in its snapshot are skipped.")
            if len(snapshot) != _EMPTY_SNAPSHOT_SIZE:
                self.has_synced = True
            self._stream = writer
            self._acknowledge()
            while True:
                args = await read_command(reader)
                if args[0].upper() == "REPLCONF":
                    self._acknowledge()
                elif args[0].upper() == "PING":
                    self.has_synced = True
                elif args[0].upper() != "SELECT":
                    self._on_write(list(args))
                self.offset += len(encode_reply(args))

    def _acknowledge(self) -> None:
        if self._stream is not None and not self._stream.is_closing():
            self._stream.write(encode_reply(["REPLCONF", "ACK", str(self.offset)]))


async def _read_line(reader: asyncio.StreamReader) -> str:
    """Skips the empty lines that a primary sends while it prepares the snapshot."""
    line = ""
    while not line:
        line = (await reader.readuntil(b"\n")).decode("latin1").strip()
    if line.startswith("-"):
        raise ProtocolError(f"the primary refuses to replicate: {line}")
    return line
