"""The programs for redis-py, whose constructor resends commands by default. programs.mjs describes them.

With the arguments NAME and PORT, this file runs one program once and prints the type of its exception, if any.
"""

import sys

from redis import Redis, RedisError

VISITS, ANN, BOB, JOBS, ACTIVE = (f"{{app}}:{name}" for name in ["visits", "ann", "bob", "jobs", "active"])


def counter_incr(client: Redis) -> None:
    client.incr(VISITS)
    assert client.get(VISITS) == "1"


def counter_sadd(client: Redis) -> None:
    client.sadd(VISITS, "id")
    assert client.scard(VISITS) == 1


def transfer_pipeline(client: Redis) -> None:
    client.pipeline(transaction=False).decrby(ANN, 10).incrby(BOB, 10).execute()
    assert client.mget(ANN, BOB) == ["90", "10"]


def transfer_multi(client: Redis) -> None:
    client.pipeline().decrby(ANN, 10).incrby(BOB, 10).execute()
    assert client.mget(ANN, BOB) == ["90", "10"]


def queue_blpop(client: Redis) -> None:
    _, job = client.blpop(JOBS)
    assert {job, *client.lrange(JOBS, 0, -1)} == {"a", "b"}


def queue_blmove(client: Redis) -> None:
    job = client.blmove(JOBS, ACTIVE, 0)
    client.lrem(ACTIVE, 1, job)
    assert {job, *client.lrange(JOBS, 0, -1), *client.lrange(ACTIVE, 0, -1)} == {"a", "b"}


def run(name: str, port: int) -> None:
    with Redis("127.0.0.1", port, decode_responses=True) as client:
        globals()[name](client)


if __name__ == "__main__":
    try:
        run(sys.argv[1], int(sys.argv[2]))
    except (AssertionError, RedisError) as error:
        print(type(error).__name__)
