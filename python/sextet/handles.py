"""Servers and clusters. Each method calls the method of the same name in the JavaScript API."""

from __future__ import annotations

import contextlib
import math
import os
from collections.abc import Iterable, Iterator, Mapping
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Literal, overload

from .bridge import MAX_SAFE_INTEGER, Bridge, Ref
from .errors import SextetError

if TYPE_CHECKING:
    import redis
    import redis.asyncio
    from typing_extensions import Self

_ADDRESS = ("url", "host", "port")


def _milliseconds(duration: float | timedelta) -> int:
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if not isinstance(seconds, (int, float)) or not 0 <= seconds * 1000 <= MAX_SAFE_INTEGER:
        problem = f"A duration must be a non-negative number of seconds or a timedelta, not {duration!r}"
        raise SextetError(problem, "INVALID_ARGUMENT")
    return round(seconds * 1000)


def _latency(delay: float | timedelta, jitter: float | timedelta) -> dict[str, int]:
    return {"delayMs": _milliseconds(delay), "jitterMs": _milliseconds(jitter)}


class Handle:
    """What a server and a cluster have in common."""

    url: str

    def __init__(self, bridge: Bridge, ref: Ref) -> None:
        self._bridge = bridge
        self._ref = ref
        self._owner_pid = os.getpid()
        self._cleanup = contextlib.ExitStack()
        self._cleanup.callback(bridge.call, None, "close", ref)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _call(self, name: str, *args: Any) -> Any:
        __tracebackhide__ = True
        return self._bridge.call(self._ref, name, *args)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Handle) and self._ref == other._ref

    def __hash__(self) -> int:
        return hash(self._ref["$ref"])

    @property
    def environment(self) -> dict[str, str]:
        """REDIS_URL and the other variables that say where it listens."""
        return self._bridge.call(None, "environmentOf", self._ref)

    @property
    def ssl_options(self) -> dict[str, Any]:
        """With the `tls` option, the arguments that make redis-py trust the certificate."""
        tls = self._call("tls")
        return {"ssl_ca_data": tls["ca"]} if tls else {}

    def _ssl(self) -> dict[str, Any]:
        """`ssl_options` for a client that gets no URL."""
        return {"ssl": True, **self.ssl_options} if self.ssl_options else {}

    def command(self, *args: str | bytes | float) -> Any:
        """Runs a command without a client. Strings in the reply are decoded, and an error reply raises SextetError."""
        __tracebackhide__ = True
        return self._call("command", *args)

    def advance(self, seconds: float | timedelta) -> None:
        """Advances the clock. Keys expire, blocked commands time out and elections run."""
        self._call("advance", _milliseconds(seconds))

    def disturb(
        self,
        command: str,
        *,
        error: str | None = None,
        delay: float | timedelta = 0,
        times: float = 1,
        key: str | None = None,
        skip: int = 0,
        drop: Literal["request", "reply", "mid-reply"] | None = None,
        reset: bool = False,
        silence: bool = False,
    ) -> None:
        """Makes the next calls of a command fail, or reply `delay` seconds late. `key` is a glob-style pattern.

        `drop` closes the connection before the command runs, instead of its reply, or in the middle of that. With
        `reset`, the client gets ECONNRESET. With `silence`, the connection stays open and never answers again.
        The first `skip` calls are not affected.
        """
        times = MAX_SAFE_INTEGER if times == math.inf else times
        fault = {
            "error": error,
            "delayMs": _milliseconds(delay),
            "times": times,
            "key": key,
            "skip": skip,
            "drop": drop,
            "reset": reset,
            "silence": silence,
        }
        self._call("disturb", command, {name: value for name, value in fault.items() if value is not None})

    def slow_clients(self, delay: float | timedelta, *, jitter: float | timedelta = 0) -> None:
        """Delays requests and replies by `delay` seconds each, plus or minus up to `jitter`."""
        self._call("slowClients", _latency(delay, jitter))

    def heal(self, scope: Literal["all"] | None = None) -> None:
        """Ends the faults of the network. With "all", also disturbances, outages and pauses."""
        self._call("heal", *([] if scope is None else [scope]))

    @overload
    def relay(self, target: str) -> str: ...
    @overload
    def relay(self, target: Mapping[str, Any]) -> dict[str, Any]: ...
    def relay(self, target: str | Mapping[str, Any]) -> str | dict[str, Any]:
        """Takes the URL of another service, or a mapping with "host" and "port", and returns it with a local address.

        Inside together(), explore() orders the requests and replies on that address along with the Redis commands.
        """
        __tracebackhide__ = True
        if not isinstance(target, Mapping):
            return self._call("relay", target)
        tls = target.get("ssl") or target.get("sslmode")
        address = {"host": target.get("host"), "port": target.get("port")}
        if isinstance(target.get("password"), str):  # for the first login to MySQL
            address["password"] = target["password"]
        relayed = self._call("relay", {**address, "ssl": tls if isinstance(tls, str) else bool(tls)})
        return {**target, "host": relayed["host"], "port": relayed["port"]}

    def drop_connections(self) -> int:
        """Closes the connections of all clients, and returns their number."""
        return self._call("dropConnections")

    @contextlib.contextmanager
    def isolated(self) -> Iterator[None]:
        """Undoes the block's writes, configuration changes, clock changes and faults at its end."""
        snapshot, pid = self._call("snapshot"), os.getpid()
        try:
            yield
        finally:
            if os.getpid() == pid:  # a process that was forked inside the block leaves it too
                self._call("restore", snapshot)
                self._bridge.call(None, "release", snapshot)

    def close(self) -> None:
        """Stops the servers. A second call does nothing, and neither does a call in a forked process."""
        if os.getpid() == self._owner_pid:
            self._cleanup.close()


class Server(Handle):
    """A standalone server, or a node of a cluster."""

    _checks_cluster = False

    def __init__(self, bridge: Bridge, ref: Ref) -> None:
        super().__init__(bridge, ref)
        self.url = self._call("url")
        self.host: str = self._call("host")
        self.port: int = self._call("port")

    if not TYPE_CHECKING:  # a type checker would accept every misspelled attribute

        def __getattr__(self, name: str) -> Any:
            # A restart at another address has deleted these, because the end of the test moves the server back.
            if name in _ADDRESS:
                return self._call(name)
            raise AttributeError(f"'Server' object has no attribute {name!r}")

    def __repr__(self) -> str:
        return f"<Server {self.host}:{self.port}>"

    def __setattr__(self, name: str, value: Any) -> None:
        # A test that comes from fakeredis would otherwise run without its outage.
        if name == "connected":
            raise AttributeError("Use outage(), or start_outage() and end_outage(), instead of 'connected'")
        super().__setattr__(name, value)

    def client(self, **options: Any) -> redis.Redis:
        """Returns a new client. `options` go to `Redis.from_url`."""
        import redis  # pytest loads the plugin in every run, also in those that need no Redis

        return redis.Redis.from_url(self.url, **{**self.ssl_options, **options})

    def async_client(self, **options: Any) -> redis.asyncio.Redis:
        """Like client(), for asyncio."""
        import redis.asyncio

        return redis.asyncio.Redis.from_url(self.url, **{**self.ssl_options, **options})

    def start_outage(self) -> None:
        """Makes the commands of all clients fail with a ConnectionError. The server keeps its data."""
        self._call("startOutage")

    def end_outage(self) -> None:
        self._call("endOutage")

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        """An outage that lasts for the block."""
        self.start_outage()
        try:
            yield
        finally:
            self.end_outage()

    def pause(self) -> None:
        """Freezes the server. Connections stay open, but get no replies."""
        self._call("pause")

    def resume(self) -> None:
        self._call("resume")

    def kill(self) -> None:
        """Simulates a crash. Writes that were not saved are lost."""
        self._call("kill")

    def make_unreachable(self) -> None:
        """Open connections go silent and connection attempts hang, until heal() or a restart."""
        self._call("makeUnreachable")

    def restart(self, *, port: int | None = None, host: str | None = None, like: str | None = None) -> None:
        """Starts the server again, optionally at another address or as another image. A running one keeps its data."""
        options = {"port": port, "host": host, "like": like}
        self._call("restart", {name: value for name, value in options.items() if value is not None})
        if port is not None or host is not None:
            for name in _ADDRESS:
                self.__dict__.pop(name, None)


class Cluster(Handle):
    """A Redis Cluster. `url` is that of its first node."""

    def __init__(self, bridge: Bridge, ref: Ref) -> None:
        super().__init__(bridge, ref)
        self.url = self.environment["REDIS_CLUSTER_URL"]
        self.proxy_url: str | None = self.environment.get("REDIS_PROXY_URL")

    def _servers(self, name: str, *args: Any) -> list[Server]:
        return [Server(self._bridge, ref) for ref in self._call(name, *args)]

    @property
    def nodes(self) -> list[Server]:
        return self._servers("nodes")

    @property
    def primaries(self) -> list[Server]:
        """The running nodes that are primaries now."""
        return self._servers("primaries")

    def client(self, **options: Any) -> redis.RedisCluster:
        """Returns a new client. `options` go to `RedisCluster`."""
        from redis.cluster import ClusterNode, RedisCluster

        return RedisCluster(**{**self._client_options(ClusterNode), **options})

    def async_client(self, **options: Any) -> redis.asyncio.RedisCluster:
        """Like client(), for asyncio."""
        from redis.asyncio.cluster import ClusterNode, RedisCluster

        return RedisCluster(**{**self._client_options(ClusterNode), **options})

    def _client_options(self, node_class: type) -> dict[str, Any]:
        nodes = [node_class(**address) for address in self._call("addresses")]
        return {"startup_nodes": nodes, "password": self._call("password"), **self._ssl()}

    @property
    def ssl_options(self) -> dict[str, Any]:
        """RedisCluster turns localhost into an IP address, which the certificate of a managed service lacks."""
        is_named = self._call("addresses")[0]["host"] == "localhost"
        return {**super().ssl_options, **({"ssl_check_hostname": False} if is_named else {})}

    def primary_of(self, key: str | bytes) -> Server:
        return Server(self._bridge, self._call("primaryOf", key))

    def replicas_of(self, primary: Server) -> list[Server]:
        return self._servers("replicasOf", primary._ref)

    def settle(self) -> None:
        """Advances the clock until the running nodes agree and serve all slots, which includes any failover."""
        self._call("settle")

    def failover(self, replica: Server) -> None:
        """Promotes a replica, and waits for the cluster to settle."""
        self._call("failover", replica._ref)

    def partition(self, *groups: Iterable[Server]) -> None:
        """Lets a node reach only its own group. The nodes that are not listed form one more group."""
        self._call("partition", *([node._ref for node in group] for group in groups))

    def cut(self, source: Server, target: Server) -> None:
        """Blocks the connections that `source` opens to `target`."""
        self._call("cut", source._ref, target._ref)

    def slow_link(
        self, first: Server, second: Server, delay: float | timedelta, *, jitter: float | timedelta = 0
    ) -> None:
        """Delays everything between two nodes by `delay` seconds in each direction."""
        self._call("slowLink", first._ref, second._ref, _latency(delay, jitter))

    def move_slot(self, key: str | bytes, target: Server) -> None:
        """Migrates the key's slot, which causes MOVED redirections."""
        self._call("moveSlot", key, target._ref)

    def half_move_slot(self, key: str | bytes, target: Server) -> None:
        """Starts migrating the key's slot, which causes ASK redirections."""
        self._call("halfMoveSlot", key, target._ref)

    def add_node(self, replica_of: Server | None = None) -> Server:
        return Server(self._bridge, self._call("addNode", {"replicaOf": replica_of._ref} if replica_of else {}))

    def remove_node(self, node: Server) -> None:
        """Moves the node's slots to the other primaries, and stops it."""
        self._call("removeNode", node._ref)
