"""RESP, the protocol of the client port.

Keys and values are bytes, held in latin1 strings: each character stands for one byte. `key.encode("latin1")` returns
the bytes. Without "latin1", a key such as "é" gets the wrong slot.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Union


@dataclass
class Status:
    text: str


class ReplyError(Status):
    """An error reply, such as `ReplyError("MOVED 12182 127.0.0.1:7002")`. Return it; do not raise it."""


class ProtocolError(Exception):
    """The other side has sent invalid bytes."""


Reply = Union[Status, ReplyError, str, int, None, Sequence["Reply"]]

OK = Status("OK")


def encode_reply(reply: Reply) -> bytes:
    if reply is None:
        return b"$-1\r\n"
    if isinstance(reply, int):
        return b":%d\r\n" % reply
    if isinstance(reply, str):
        return b"$%d\r\n%b\r\n" % (len(reply), reply.encode("latin1"))
    if isinstance(reply, Status):
        prefix = b"-" if isinstance(reply, ReplyError) else b"+"
        return prefix + re.sub(r"[\r\n]", " ", reply.text).encode("latin1", "replace") + b"\r\n"
    return b"*%d\r\n" % len(reply) + b"".join(map(encode_reply, reply))


async def read_command(reader: asyncio.StreamReader) -> list[str]:
    args = []
    for _ in range(await _read_length(reader, rb"\*[1-9]\d{0,9}\r\n")):
        length = await _read_length(reader, rb"\$\d{1,10}\r\n")
        args.append((await reader.readexactly(length + 2))[:-2].decode("latin1"))
    return args


async def _read_length(reader: asyncio.StreamReader, pattern: bytes) -> int:
    line = await reader.readuntil(b"\r\n")
    if not re.fullmatch(pattern, line):
        raise ProtocolError("a command must be an array of bulk strings")
    return int(line[1:])
