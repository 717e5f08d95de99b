"""Encodes and decodes the packets of the cluster bus. PROJECT-FORMATS.md has the offsets."""

from __future__ import annotations

import asyncio
import struct
from dataclasses import dataclass, field

from resp import ProtocolError

SLOT_COUNT = 16384
TYPES = ["PING", "PONG", "MEET", "FAIL", "PUBLISH", "FAILOVER_AUTH_REQUEST", "FAILOVER_AUTH_ACK", "UPDATE"]
HEARTBEATS = TYPES[:3]
FLAGS = ["primary", "replica", "pfail", "fail", "myself", "handshake", "noaddr"]  # in the order of their bits

_PREFIX = struct.Struct(">4sIHHHH")
_SENDER = struct.Struct(">QQQ40s2048s40s46s34xHH4x")
_ENTRY = struct.Struct(">40s8x46sHHH4x")
_UPDATE = struct.Struct(">Q40s2048s")
_HEADER_SIZE = _PREFIX.size + _SENDER.size


@dataclass
class Member:
    """A node of the cluster. A gossip entry carries only the first five fields."""

    id: str
    ip: str
    port: int
    bus_port: int
    flags: set[str]
    primary_id: str | None = None
    config_epoch: int = 0
    slots: set[int] = field(default_factory=set, repr=False)


@dataclass
class Claim:
    id: str
    config_epoch: int
    slots: set[int] = field(repr=False)


@dataclass
class Packet:
    type: str  # one of TYPES, or "OTHER"
    sender: Member  # Its `ip` is usually "" in a received packet. Use the link's `remote_ip` then.
    current_epoch: int
    repl_offset: int = 0
    gossip: list[Member] = field(default_factory=list)  # in PING, PONG and MEET
    failed_id: str = ""  # in FAIL
    update: Claim | None = None  # in UPDATE


def encode_packet(packet: Packet) -> bytes:
    sender, update = packet.sender, packet.update
    entries = packet.gossip if packet.type in HEARTBEATS else []
    body = b"".join(_ENTRY.pack(e.id.encode(), e.ip.encode(), e.port, e.bus_port, _bits(e.flags)) for e in entries)
    if packet.type == "FAIL":
        body = packet.failed_id.encode()
    if packet.type == "UPDATE" and update is not None:
        body = _UPDATE.pack(update.config_epoch, update.id.encode(), _bitmap(update.slots))
    prefix = _PREFIX.pack(b"RCmb", _HEADER_SIZE + len(body), 1, sender.port, TYPES.index(packet.type), len(entries))
    header = _SENDER.pack(
        packet.current_epoch,
        sender.config_epoch,
        packet.repl_offset,
        sender.id.encode(),
        _bitmap(sender.slots),
        (sender.primary_id or "").encode(),
        b"",
        sender.bus_port,
        _bits(sender.flags),
    )
    return prefix + header + body


async def read_packet(reader: asyncio.StreamReader) -> Packet:
    signature, size, _, port, number, count = _PREFIX.unpack(await reader.readexactly(_PREFIX.size))
    kind = TYPES[number] if number < len(TYPES) else "OTHER"
    gossip_size = count * _ENTRY.size if kind in HEARTBEATS else 0
    if signature != b"RCmb" or size < _HEADER_SIZE + {"FAIL": 40, "UPDATE": _UPDATE.size}.get(kind, gossip_size):
        raise ProtocolError("not a cluster bus packet")
    header = await reader.readexactly(_SENDER.size)
    body = await reader.readexactly(size - _HEADER_SIZE)

    current_epoch, epoch, offset, node_id, bitmap, primary_id, ip, bus_port, bits = _SENDER.unpack(header)
    flags = _flags(bits) - {"myself"}  # Every sender sets it, but it is not true for the receiver.
    sender = Member(_text(node_id), _text(ip), port, bus_port, flags, _text(primary_id) or None, epoch, _slots(bitmap))
    packet = Packet(kind, sender, current_epoch, offset)
    for node_id, ip, port, bus_port, bits in _ENTRY.iter_unpack(body[:gossip_size]):
        packet.gossip.append(Member(_text(node_id), _text(ip), port, bus_port, _flags(bits)))
    if kind == "FAIL":
        packet.failed_id = _text(body[:40])
    if kind == "UPDATE":
        epoch, node_id, bitmap = _UPDATE.unpack_from(body)
        packet.update = Claim(_text(node_id), epoch, _slots(bitmap))
    return packet


def _text(padded: bytes) -> str:
    return padded.partition(b"\0")[0].decode("latin1")


def _flags(bits: int) -> set[str]:
    return {flag for bit, flag in enumerate(FLAGS) if bits >> bit & 1}


def _bits(flags: set[str]) -> int:
    return sum(1 << FLAGS.index(flag) for flag in flags)


def _slots(bitmap: bytes) -> set[int]:
    return {at * 8 + bit for at, byte in enumerate(bitmap) if byte for bit in range(8) if byte >> bit & 1}


def _bitmap(slots: set[int]) -> bytes:
    bitmap = bytearray(SLOT_COUNT // 8)
    for slot in slots:
        bitmap[slot >> 3] |= 1 << (slot & 7)
    return bytes(bitmap)
