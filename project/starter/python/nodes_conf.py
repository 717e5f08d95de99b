"""Reads and writes nodes.conf. CLUSTER NODES has the same lines."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from packet import Member

_WORDS = {"myself": "myself", "primary": "master", "replica": "slave", "pfail": "fail?", "fail": "fail"}


@dataclass
class Config:
    members: list[Member]  # The member with the flag "myself" is this node.
    current_epoch: int
    last_vote_epoch: int


def load_config(directory: str) -> Config | None:
    """Returns None if the directory has no nodes.conf."""
    path = Path(directory, "nodes.conf")
    if not path.exists():
        return None
    *lines, variables = path.read_text("utf-8-sig").strip().splitlines()
    _, _, current_epoch, _, last_vote_epoch = variables.split()
    return Config([_parse_member(line) for line in lines], int(current_epoch), int(last_vote_epoch))


def save_config(directory: str, config: Config) -> None:
    """Replaces the file in one step, so a crash leaves either the old or the new one."""
    os.makedirs(directory, exist_ok=True)
    temporary = Path(directory, "nodes.conf.new")
    with temporary.open("w", encoding="utf-8") as file:
        file.write(format_nodes(config.members))
        file.write(f"vars currentEpoch {config.current_epoch} lastVoteEpoch {config.last_vote_epoch}\n")
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(Path(directory, "nodes.conf"))


def format_nodes(members: Iterable[Member]) -> str:
    """Returns the reply to CLUSTER NODES."""
    return "".join(map(_format_member, members))


def slot_ranges(slots: set[int]) -> list[tuple[int, int]]:
    """Returns the first and the last slot of each range, in ascending order."""
    firsts = sorted(slot for slot in slots if slot - 1 not in slots)
    lasts = sorted(slot for slot in slots if slot + 1 not in slots)
    return list(zip(firsts, lasts))


def _format_member(member: Member) -> str:
    address = f"{member.ip}:{member.port}@{member.bus_port}"
    words = ",".join(word for flag, word in _WORDS.items() if flag in member.flags) or "noflags"
    link = "disconnected" if member.flags & {"pfail", "fail"} else "connected"
    ranges = "".join(f" {first}" if first == last else f" {first}-{last}" for first, last in slot_ranges(member.slots))
    return f"{member.id} {address} {words} {member.primary_id or '-'} 0 0 {member.config_epoch} {link}{ranges}\n"


def _parse_member(line: str) -> Member:
    node_id, address, words, primary_id, _, _, epoch, _, *ranges = line.split()
    ip, _, ports = address.rpartition(":")
    port, bus_port = map(int, ports.split("@"))
    flags = {flag for flag, word in _WORDS.items() if word in words.split(",")}
    member = Member(node_id, ip, port, bus_port, flags, None if primary_id == "-" else primary_id, int(epoch))
    for text in ranges:
        first, _, last = text.partition("-")
        member.slots.update(range(int(first), int(last or first) + 1))
    return member
