"""Actors that wait for each other inside the process."""

import pytest
import redis.asyncio

from pytest_sextet import SextetError, explore


def test_threads_take_turns_at_a_pool_of_one(sextet_server):
    original = redis.BlockingConnectionPool.get_connection
    pool = redis.BlockingConnectionPool.from_url(sextet_server.url, max_connections=1)
    client = redis.Redis(connection_pool=pool)

    def search(increment):
        def function(run):
            run.together(increment, increment)
            assert client.get("n") == b"2", "lost update"

        return explore(sextet_server, function, depth=1, faults=["race"], timeout=20)

    with pytest.raises(SextetError, match="lost update"):
        search(lambda: client.set("n", int(client.get("n") or 0) + 1))
    assert search(lambda: (client.get("n"), client.incr("n"))).cases > 2
    assert redis.BlockingConnectionPool.get_connection is original
    pool.disconnect()


def test_tasks_take_turns_at_a_pool_of_one(sextet_server):
    async def function(run):
        pool = redis.asyncio.BlockingConnectionPool.from_url(sextet_server.url, max_connections=1)
        client = redis.asyncio.Redis(connection_pool=pool)

        async def increment():
            await client.set("n", int(await client.get("n") or 0) + 1)

        await run.together(increment, increment)
        await pool.disconnect()
        assert sextet_server.command("GET", "n") == "2", "lost update"

    with pytest.raises(SextetError, match="lost update"):
        explore(sextet_server, function, depth=1)


def test_a_timeout_names_a_synchronous_client_in_a_task(sextet_server, sextet_client):
    async def function(run):
        await run.together(*[lambda: sextet_client.incr("n")] * 4)

    with pytest.raises(SextetError, match="blocking the event loop"):
        explore(sextet_server, function, timeout=1.7)
