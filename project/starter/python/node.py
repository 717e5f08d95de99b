"""Your cluster node. PROJECT.md describes the stages. The other files are complete, and you need not change them.

runtime.py       `run` calls the methods below, one at a time; `connect` opens a bus link
packet.py        `Packet`, `Member` and `Claim`
nodes_conf.py    `load_config`, `save_config` and `format_nodes`
replication.py   `Replication` receives the writes of a primary
resp.py          the types of replies

Only stage 10 needs these:

discovery.py     the replies to INFO, COMMAND, CLUSTER INFO and CLUSTER SLOTS
replicas.py      `Replicas` sends your writes to your replicas
store.py         `Store` keeps your keys in a file
"""

from __future__ import annotations

from collections.abc import Awaitable

from packet import Packet
from resp import Reply, ReplyError, Status
from runtime import Link, Options, Takeover, run


class ClusterNode:
    def __init__(self, options: Options) -> None:
        self.options = options

    def on_command(self, args: list[str], client: dict[str, object]) -> Reply | Awaitable[Reply] | Takeover:
        """Returns the reply to a command. `client` is an empty dict for each connection, for your own use."""
        if args[0].upper() == "PING":
            return Status("PONG")
        return ReplyError(f"ERR unknown command '{args[0]}'")

    def on_packet(self, packet: Packet, link: Link) -> None:
        """Receives the packets of all links, whichever side opened them."""

    def on_tick(self) -> None:
        """Runs every 100 ms."""


if __name__ == "__main__":
    run(ClusterNode)
