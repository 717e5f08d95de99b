"""The command line, the two listening ports, the bus links and the timer. An exception in the node ends the process."""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import os
import sys
import traceback
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from typing import Protocol

from packet import Packet, encode_packet, read_packet
from resp import OK, ProtocolError, Reply, encode_reply, read_command

BUS_OFFSET = 10_000
TICK_SECONDS = 0.1


@dataclass
class Options:
    ip: str
    port: int
    bus_port: int
    dir: str
    node_timeout_ms: int


# A reply that gets the connection and handles its later commands.
Takeover = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class Handlers(Protocol):
    def on_command(self, args: list[str], client: dict[str, object]) -> Reply | Awaitable[Reply] | Takeover: ...
    def on_packet(self, packet: Packet, link: Link) -> None: ...
    def on_tick(self) -> None: ...


Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]

_node: Handlers
_tasks: set[asyncio.Task[None]] = set()  # asyncio keeps only weak references to tasks


class Link:
    """A connection of the cluster bus. It does not reconnect."""

    def __init__(self, remote_ip: str) -> None:
        self.remote_ip = remote_ip
        self.is_closed = False  # True once the connection has failed or either side has closed it
        self._writer: asyncio.StreamWriter | None = None
        self._queued = b""

    def send(self, packet: Packet) -> None:
        """Queues the packet while the link connects, and drops it if the link is closed."""
        if self.is_closed:
            return
        if self._writer is None:
            self._queued += encode_packet(packet)
        else:
            self._writer.write(encode_packet(packet))

    def close(self) -> None:
        self.is_closed = True
        if self._writer is not None:
            self._writer.close()

    async def _connect(self, port: int) -> None:
        try:
            await self._serve(*await open_connection(self.remote_ip, port))
        finally:
            self.close()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._writer = writer
        with contextlib.closing(self):
            writer.write(self._queued)
            while not self.is_closed:
                _node.on_packet(await read_packet(reader), self)


def connect(ip: str, bus_port: int) -> Link:
    link = Link(ip)
    spawn(link._connect(bus_port))
    return link


def run(create_node: Callable[[Options], Handlers]) -> None:
    with contextlib.suppress(KeyboardInterrupt):
        asyncio.run(_main(create_node, _parse_options()))


async def open_connection(ip: str, port: int) -> Streams:
    try:
        return await asyncio.open_connection(ip, port)
    except OSError as error:
        raise ConnectionError(error) from error


def spawn(work: Coroutine[None, None, None]) -> asyncio.Task[None]:
    """Runs a task that ends quietly when its connection is lost."""
    task = asyncio.create_task(work)
    _tasks.add(task)
    task.add_done_callback(_on_done)
    return task


def _on_done(task: asyncio.Task[None]) -> None:
    _tasks.remove(task)
    try:
        task.result()
    except (ConnectionError, TimeoutError, EOFError, asyncio.CancelledError):
        pass
    except (ProtocolError, asyncio.LimitOverrunError) as error:
        print(f"Closing a connection: {error}", file=sys.stderr)
    except Exception:  # noqa: BLE001 - asyncio would only log it, and the node would run on without this task
        sys.stdout.flush()
        traceback.print_exc()
        os._exit(1)


async def _main(create_node: Callable[[Options], Handlers], options: Options) -> None:
    global _node
    _node = create_node(options)
    bus = await asyncio.start_server(lambda *streams: spawn(_serve_link(*streams)), options.ip, options.bus_port)
    clients = await asyncio.start_server(lambda *streams: spawn(_serve_client(*streams)), options.ip, options.port)
    with contextlib.closing(bus), contextlib.closing(clients):
        while True:
            await asyncio.sleep(TICK_SECONDS)
            _node.on_tick()


async def _serve_link(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    await Link(writer.get_extra_info("peername")[0])._serve(reader, writer)


async def _serve_client(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    client: dict[str, object] = {}
    with contextlib.closing(writer):
        while True:
            args = await read_command(reader)
            if args[0].upper() == "QUIT":
                writer.write(encode_reply(OK))
                return
            reply = _node.on_command(args, client)
            if callable(reply):
                await reply(reader, writer)
                return
            writer.write(encode_reply(await reply if isinstance(reply, Awaitable) else reply))
            await writer.drain()


def _parse_options() -> Options:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--bind", default="127.0.0.1")
    parser.add_argument("--port", type=int, default=6379)
    parser.add_argument("--dir", default=".")
    parser.add_argument("--cluster-node-timeout", type=int, default=15000)
    args, _ = parser.parse_known_args()
    return Options(args.bind, args.port, args.port + BUS_OFFSET, args.dir, args.cluster_node_timeout)
