"""Reads from every shard with a pipeline of redis-py. client.sh has the protocol."""

import math
import os
import sys
import time
from pathlib import Path

from redis.cluster import ClusterNode, RedisCluster


def connect():
    addresses = [address.split(":") for address in os.environ["REDIS_CLUSTER_NODES"].split(",")]
    nodes = [ClusterNode(host, int(port)) for host, port in addresses]
    # Without these limits, the same timeouts come from the kernel, after minutes.
    return RedisCluster(startup_nodes=nodes, socket_timeout=1, socket_connect_timeout=1)


def read(cluster):
    pipeline = cluster.pipeline()
    for key in "abc":
        pipeline.get(key)
    pipeline.execute()


cluster = connect()
read(cluster)
Path("ready").touch()
deadline = math.inf
while time.monotonic() < deadline:
    if deadline == math.inf and Path("faulted").exists():
        deadline = time.monotonic() + 30
    try:
        read(cluster)
        if deadline != math.inf:
            print("recovered")
            sys.exit(0)
    except Exception as error:  # noqa: BLE001 - affected versions raise errors of many kinds
        last_error = repr(error)
    time.sleep(0.1)
read(connect())
print(f"stuck: {last_error}")
sys.exit(1)
