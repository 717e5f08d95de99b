"""The reported calls of Python libraries, and the control: `python3 calls.py NAME`, with REDIS_URL set."""

import asyncio
import os
import sys

from channels_redis.core import RedisChannelLayer
from channels_redis.pubsub import RedisPubSubChannelLayer
from redis.cluster import RedisCluster

URL = os.environ["REDIS_URL"]


async def send_to_group(layer):
    channel = await layer.new_channel()
    await layer.group_add("chat", channel)
    received = asyncio.ensure_future(layer.receive(channel))
    while not received.done():  # the pub/sub layer does not wait for its subscription
        await layer.group_send("chat", {"type": "hello"})
        await asyncio.wait([received], timeout=0.1)
    assert received.result() == {"type": "hello"}


def use_cluster():
    # RedisCluster turns localhost into an IP address, which it does with no name of the real service.
    tls = {"ssl_ca_certs": os.environ["REDIS_CA_FILE"], "ssl_check_hostname": False} if "rediss:" in URL else {}
    client = RedisCluster.from_url(URL, **tls)
    for i in range(30):
        client.set(f"key:{i}", i)
    assert client.mget_nonatomic("key:1", "key:2") == [b"1", b"2"]
    assert len(set(client.scan_iter())) == 30


CALLS = {
    "channels": lambda: asyncio.run(send_to_group(RedisChannelLayer(hosts=[URL]))),
    "channels-pubsub": lambda: asyncio.run(send_to_group(RedisPubSubChannelLayer(hosts=[URL]))),
    "cluster": use_cluster,
}
CALLS[sys.argv[1]]()
