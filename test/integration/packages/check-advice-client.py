"""redis-py for check-advice-clients.mjs: reads one JSON request per line, and prints its result or error."""

import json
import sys
from typing import Any

import redis


class Driver:
    client: Any

    def connect(self, port: int, is_cluster: bool, database: int) -> None:
        kind = redis.RedisCluster if is_cluster else redis.Redis
        self.client = kind(host="127.0.0.1", port=port, decode_responses=True, **({"db": database} if database else {}))

    def call(self, args: list[str]) -> Any:
        return self.client.execute_command(*args)

    def batch(self, commands: list[list[str]], is_atomic: bool, watched: str = "") -> Any:
        with self.client.pipeline(transaction=is_atomic) as pipeline:
            if watched:
                pipeline.watch(watched)
                pipeline.multi()
            for args in commands:
                pipeline.execute_command(*args)
            return pipeline.execute()

    def primaries(self, args: list[str]) -> Any:
        return [self.client.execute_command(*args, target_nodes=node) for node in self.client.get_primaries()]

    def close(self) -> None:
        self.client.close()


driver = Driver()
for line in sys.stdin:
    method, *arguments = json.loads(line)
    try:
        answer = {"result": getattr(driver, method)(*arguments)}
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        answer = {"error": f"{type(error).__name__}: {error}"}
    print(json.dumps(answer), flush=True)
