"""Writes with redis-py's default options through the node on the given port, and reads the keys back."""

import sys

from redis.cluster import RedisCluster

with RedisCluster(host="127.0.0.1", port=int(sys.argv[1])) as client:
    for i in range(30):
        client.set(f"python-é{i}", bytes(range(256)))
        assert client.get(f"python-é{i}") == bytes(range(256))
    assert client.get("missing") is None
