"""Writes through redis-py's Sentinel client once per line on stdin, and prints the port of the server that took it."""

import sys
import time

from redis.exceptions import RedisError
from redis.sentinel import Sentinel

primary = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[2:]], socket_timeout=5).master_for(sys.argv[1])
for _ in sys.stdin:
    while True:
        try:
            primary.incr("redis-py")
            print(primary.info("server")["tcp_port"], flush=True)
            break
        except RedisError:
            time.sleep(0.05)
