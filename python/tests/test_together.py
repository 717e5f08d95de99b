"""together() in threads and under asyncio. test/explore/schedule covers the scheduler itself."""

import itertools
from functools import partial
from unittest import mock

import pytest
import redis.asyncio

from pytest_sextet import SextetError, explore


@pytest.fixture
def client(sextet_server):
    with sextet_server.client() as pooled:
        yield pooled


def failures_of(*args, **options):
    with pytest.raises(SextetError) as raised:
        explore(*args, **options)
    assert raised.value.failures, raised.value
    return [each.case for each in raised.value.failures]


def counts_twice(target, increment):
    def function(run):
        run.together(increment, increment)
        assert target.command("GET", "n") == "2"

    return function


def read_and_write(client):
    client.set("n", int(client.get("n") or 0) + 1)


@pytest.mark.parametrize("fixture", ["sextet_server", "sextet_cluster"])
def test_a_lost_update_is_found_and_replays(request, fixture):
    target = request.getfixturevalue(fixture)
    with target.client() as client:
        function = counts_twice(target, partial(read_and_write, client))
        assert failures_of(target, function) == ["race@3B", "late-reply@2B"]
        assert failures_of(target, function, only="race@3B") == ["race@3B"]


def test_threads_that_share_one_connection(sextet_server):
    with sextet_server.client(single_connection_client=True) as client:
        assert explore(sextet_server, counts_twice(sextet_server, lambda: client.incr("n")), depth=1).cases > 2


def test_the_server_sees_every_order_of_two_pipelines(sextet_server, client):
    orders = set()

    def write(letter):
        client.pipeline(transaction=False).append("order", letter).append("order", letter).execute()

    def function(run):
        run.together(partial(write, "a"), partial(write, "b"))
        orders.add(tuple(sextet_server.command("GET", "order")))

    explore(sextet_server, function, faults=["race"])
    assert orders == set(itertools.permutations("aabb"))


def with_polling_lock(client):
    with client.lock("lock", timeout=60, sleep=0.001):
        read_and_write(client)


def with_blocking_lock(client):
    client.blpop("token")
    read_and_write(client)
    client.rpush("token", "x")


def with_watch(client):
    def attempt(pipeline):
        n = int(pipeline.get("n") or 0)
        pipeline.multi()
        pipeline.set("n", n + 1)

    client.transaction(attempt, "n")


@pytest.mark.parametrize("increment", [with_polling_lock, with_blocking_lock, with_watch])
def test_correct_programs_pass(sextet_server, client, increment):
    client.rpush("token", "x")
    summary = explore(sextet_server, counts_twice(sextet_server, partial(increment, client)), depth=1)
    assert "complete at depth 1" in summary.text
    assert summary.notes == []


def test_a_subscriber_waits_for_its_message(sextet_server, client):
    def wait():
        with client.pubsub() as pubsub:
            pubsub.subscribe("done")
            messages = pubsub.listen()
            next(messages)
            return client.get("done") or next(messages)["data"]

    def function(run):
        assert int(run.together(wait, client.pipeline().set("done", 1).publish("done", 1).execute)[0]) == 1

    explore(sextet_server, function, faults=["race"], depth=1)


def test_others_lets_a_thread_enter_a_critical_section(sextet_server, client):
    def function(run):
        owners = []

        def enter():
            if not client.exists("lock") and client.set("lock", 1):
                owners.append(1)
                run.others()
                assert owners.pop() and not owners

        run.together(enter, enter)

    assert failures_of(sextet_server, function)[0] == "race@3B"


@pytest.mark.parametrize("is_locked", [False, True])
def test_tasks(sextet_server, is_locked):
    async def function(run):
        async def increment():
            await client.set("n", int(await client.get("n") or 0) + 1)

        async def locked():
            async with client.lock("lock", timeout=60, sleep=0.001):
                await run.others()
                await increment()

        async with redis.asyncio.from_url(sextet_server.url) as client:
            await run.together(*[locked if is_locked else increment] * 2)
        assert sextet_server.command("GET", "n") == "2"

    if is_locked:
        assert explore(sextet_server, function, depth=1).notes == []
    else:
        assert failures_of(sextet_server, function) == ["race@3B", "late-reply@2B"]


def test_finally_does_not_help_a_crashed_actor(sextet_server, client):
    def work():
        try:
            return client.set("lock", 1) and client.incr("n")
        finally:
            client.delete("lock")

    def in_thread(run):
        assert (run.together(work), run.crashed) in [([1], []), ([None], [0])]

    async def in_task(run):
        async def task():
            async with redis.asyncio.from_url(sextet_server.url) as own:
                try:
                    await own.set("lock", 1)
                    await own.incr("n")
                finally:
                    await own.delete("lock")

        await run.together(task)

    def check():
        assert not client.exists("lock")

    assert failures_of(sextet_server, in_thread, faults=["crash"], check=check) == ["crash@3", "crash@4"]
    assert failures_of(sextet_server, in_task, faults=["crash"], check=check) == ["crash@3", "crash@4"]
    assert failures_of(sextet_server, work, faults=["crash"], check=check) == ["crash@2", "crash@3"]


def test_a_function_that_needs_no_argument_gets_none(sextet_server, client):
    @mock.patch("os.getlogin")
    def patched(_):
        client.get("k")

    for function in (patched, lambda key="k": client.get(key)):
        assert explore(sextet_server, function, faults=["lost-request"], may_fail=True).cases == 1


def test_a_hang_names_its_order(sextet_server, client):
    def function(run):
        run.together(lambda: client.set("ready", 1), lambda: client.get("ready") or client.blpop("never"))

    assert failures_of(sextet_server, function, timeout=2) == ["race@1B"]
