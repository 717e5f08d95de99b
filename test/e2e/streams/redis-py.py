"""A stream and its group through Debian's redis-py: PORT KEY. Ends with code 0 only if each reply was right.

In the end it waits for two entries that somebody else must add: 2-1, and another one, which it prints.
"""

import sys

from redis.cluster import RedisCluster
from redis.exceptions import ResponseError

port, key = int(sys.argv[1]), sys.argv[2]
client = RedisCluster(host="127.0.0.1", port=port)


def same(found, expected):
    assert found == expected, f"{found}\nexpected: {expected}"


def entry(entry_id):
    return entry_id, {b"n": entry_id}


def taken(*ids):
    return [[key.encode(), [entry(each) for each in ids]]]


def take(consumer, **how):
    return client.xreadgroup("shop", consumer, {key: ">"}, **how)


same(client.xgroup_create(key, "shop", "$", mkstream=True), True)
try:
    client.xgroup_create(key, "shop", "$")
    raise AssertionError("a second group of that name")
except ResponseError as error:
    same(str(error), "BUSYGROUP Consumer Group name already exists")
for each in (b"1-1", b"1-2", b"1-3"):
    same(client.xadd(key, {"n": each}, id=each), each)
same(take("ann", count=2), taken(b"1-1", b"1-2"))
same(take("bob", count=2), taken(b"1-3"))
same(take("bob", count=2), [])
same(client.xack(key, "shop", "1-1", "1-9"), 1)
shares = [{"name": name, "pending": 1} for name in (b"ann", b"bob")]
same(client.xpending(key, "shop"), {"pending": 2, "min": b"1-2", "max": b"1-3", "consumers": shares})
same(client.xautoclaim(key, "shop", "bob", 0, count=1), [b"1-3", [entry(b"1-2")], []])
first = client.xpending_range(key, "shop", "-", "+", 1)[0]
same((first["message_id"], first["consumer"], first["times_delivered"]), (b"1-2", b"bob", 2))
group = {"name": b"shop", "consumers": 2, "pending": 2, "last-delivered-id": b"1-3", "entries-read": 3, "lag": 0}
same(client.xinfo_groups(key), [group])
same(client.xinfo_stream(key)["last-entry"], entry(b"1-3"))
same(client.xread({key: "$"}, block=0), taken(b"2-1"))
same(client.xgroup_setid(key, "shop", "$"), True)
print(take("ann", block=0))
