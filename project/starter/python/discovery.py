"""The replies from which redis-cli and client libraries learn about a cluster (stage 10)."""

from __future__ import annotations

from collections.abc import Collection

from nodes_conf import slot_ranges
from packet import Member
from resp import Reply

# The reply to COMMAND: name, number of words, flags, first key, last key, step between keys, and ACL categories.
COMMAND_TABLE: Reply = [
    ["get", 2, ["readonly"], 1, 1, 1, []],
    ["set", 3, ["write"], 1, 1, 1, []],
]


def format_info(key_count: int) -> str:
    """Returns the reply to INFO. redis-cli takes any `db0` line to mean that the node has keys."""
    return "# Cluster\r\ncluster_enabled:1\r\n# Keyspace\r\n" + (f"db0:keys={key_count}\r\n" if key_count else "")


def format_cluster_info(members: Collection[Member], is_up: bool) -> str:
    """Returns the reply to CLUSTER INFO."""
    return f"cluster_state:{'ok' if is_up else 'fail'}\r\ncluster_known_nodes:{len(members)}\r\n"


def format_slots(members: Collection[Member]) -> Reply:
    """Returns the reply to CLUSTER SLOTS."""
    return [[*ends, [owner.ip, owner.port, owner.id]] for owner in members for ends in slot_ranges(owner.slots)]
