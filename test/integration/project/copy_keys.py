"""Copies two keys between the starter's two sides of replication, and prints `has_synced` at each."""

import asyncio

from packet import Member
from replicas import Replicas
from replication import Replication
from runtime import spawn


def serve(reader, writer):
    writer.write(b"+OK\r\n")
    spawn(Replicas().accept({"a": "1", "b": "2"})(reader, writer))


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    primary = Member("", *server.sockets[0].getsockname(), 0, set())
    replication = Replication(primary, 0, lambda args: print(args[1], replication.has_synced))
    while not replication.has_synced:
        await asyncio.sleep(0.01)
    print("synchronized")


asyncio.run(main())
