"""explore(), and the `drop` and `skip` of disturb(). test/explore/explore.test.ts covers the search itself."""

import itertools
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis
import redis.asyncio
from redis.backoff import NoBackoff
from redis.retry import Retry

from pytest_sextet import SextetError, explore


@pytest.fixture
def client(sextet_server):
    with sextet_server.client(retry=Retry(NoBackoff(), 1), retry_on_error=[redis.ConnectionError]) as resending:
        yield resending


def error_of(*args, **options):
    with pytest.raises(SextetError) as raised:
        explore(*args, **options)
    return raised.value


def test_disturb_drops_the_second_reply(sextet_server, client):
    sextet_server.disturb("INCRBY", drop="reply", skip=1)
    assert [client.incr("n") for _ in range(3)] == [1, 3, 4]
    assert sextet_server.command("INCRBY", "n", 2**60 + 1) == 2**60 + 5


def test_a_failure_has_the_case_and_the_exception(sextet_server, client):
    def count():
        client.pipeline().incr("n").execute()
        assert sextet_server.command("GET", "n") == "1"

    error = error_of(sextet_server, count)
    assert error.failures == [("lost-reply@3", error.__cause__)]
    assert isinstance(error.__cause__, AssertionError)
    assert 'pass only="lost-reply@3"' in str(error)
    assert explore(sextet_server, count, only="lost-reply@2").cases == 1
    assert explore(sextet_server, count, faults={"lost-request"}).cases == 3
    assert error_of(sextet_server, count, faults="lost-request").code == "INVALID_OPTION"
    assert error_of(sextet_server, count, timeout=0).code == "INVALID_OPTION"
    assert error_of(client, count).code == "INVALID_ARGUMENT"


def test_a_hang_fails_its_case_in_any_thread(sextet_server, client):
    def search():
        return error_of(sextet_server, lambda: client.blpop("jobs"), only="lost-reply@1", timeout=0.5)

    client.rpush("jobs", "a")
    handler = signal.getsignal(signal.SIGALRM)
    with ThreadPoolExecutor() as pool:
        for error in [search(), pool.submit(search).result()]:
            assert [(case, cause.code) for case, cause in error.failures] == [("lost-reply@1", "TIMEOUT")]
    assert signal.getsignal(signal.SIGALRM) == handler


def test_an_interrupted_search_leaves_no_fault_and_no_data(sextet_server, client):
    runs = itertools.count()

    def interrupted():
        client.incr("n")
        if next(runs) == 2:
            raise KeyboardInterrupt
        client.incr("n")

    with pytest.raises(KeyboardInterrupt):
        explore(sextet_server, interrupted, only="lost-reply@2")
    assert client.incr("n") == 1


def test_different_commands_cause_a_warning(sextet_server, client):
    calls = itertools.chain([client.get], itertools.repeat(client.strlen))
    with pytest.warns(UserWarning, match="The commands differ between runs"):
        explore(sextet_server, lambda: next(calls)("k"))


def test_an_async_function_is_awaited(sextet_server):
    async def read():
        async with redis.asyncio.Redis.from_url(sextet_server.url) as client:
            await client.get("k")

    assert [case for case, _ in error_of(sextet_server, read).failures] == ["lost-request@1", "lost-reply@1"]


def test_a_cluster_loses_a_write(sextet_cluster, sextet_cluster_client):
    def write():
        sextet_cluster_client.set("k", "v")
        assert sextet_cluster.command("GET", "k") == "v"

    error = error_of(sextet_cluster, write, faults=["migration", "lost-write"])
    assert [case for case, _ in error.failures] == ["lost-write@1"]
