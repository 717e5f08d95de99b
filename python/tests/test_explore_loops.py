"""The event loops of explore() and explore_async()."""

import asyncio
import time

import pytest

from sextet import SextetError, explore, explore_async


def test_a_synchronous_search_keeps_its_loop_but_not_its_tasks(sextet_server, sextet_client):
    loops, tasks = set(), []

    async def function():
        assert all(task.cancelled() for task in tasks)
        loops.add(asyncio.get_running_loop())
        tasks.append(asyncio.create_task(asyncio.Event().wait()))
        sextet_client.get("k")

    explore(sextet_server, function, may_fail=True)
    assert [loop.is_closed() for loop in loops] == [True]


def test_a_hang_ends_the_actors_and_spares_other_tasks(sextet_server):
    async def test():
        worker = asyncio.create_task(asyncio.Event().wait())
        async with sextet_server.async_client() as client:

            async def read():
                await client.get("ready") or await asyncio.Event().wait()

            with pytest.raises(SextetError, match=r"(?s)race@1B.*did not finish"):
                await explore_async(
                    sextet_server, lambda run: run.together(lambda: client.set("ready", 1), read), timeout=2
                )
        assert asyncio.all_tasks() == {worker, asyncio.current_task()}

    asyncio.run(test())


def test_an_actor_that_blocks_the_callers_loop_gets_advice(sextet_server):
    search = explore_async(sextet_server, lambda run: run.together(lambda: time.sleep(600)), timeout=2)
    with pytest.raises(SextetError, match="blocking the event loop"):
        asyncio.run(search)


def test_a_cancelled_search_resets_and_frees_the_server(sextet_server, sextet_client):
    async def test():
        async def function():
            sextet_client.set("k", 1)
            search.cancel()
            await asyncio.Event().wait()

        search = asyncio.create_task(explore_async(sextet_server, function))
        with pytest.raises(asyncio.CancelledError):
            await search
        assert sextet_client.get("k") is None
        assert (await explore_async(sextet_server, lambda: sextet_client.get("k"), may_fail=True)).cases == 2

    asyncio.run(test())
