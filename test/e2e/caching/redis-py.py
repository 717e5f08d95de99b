"""Prints what redis-py hears of a key that was read and then changed, and of a FLUSHALL: PORT KEY."""

import sys

import redis

port, key = int(sys.argv[1]), sys.argv[2]
reader = redis.Redis(port=port, single_connection_client=True)
writer = redis.Redis(port=port)
listener = redis.Redis(port=port).pubsub()
listener.execute_command("CLIENT", "ID")
listener_id = listener.parse_response()
listener.subscribe("__redis__:invalidate")


def hear():
    while True:
        message = listener.get_message(timeout=20)
        if message is None or message["type"] == "message":
            return message and message["data"]


reader.client_tracking_on(clientid=listener_id)
reader.get(key)
writer.set(key, "changed")
keys = hear()
writer.flushall()
print(keys, hear())
