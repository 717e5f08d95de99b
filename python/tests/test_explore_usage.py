"""The time limit of explore(), and common mistakes with asyncio."""

import asyncio

import pytest
import redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry

from sextet import SextetError, explore, start_cluster


def test_the_duration_of_a_fault_does_not_count_toward_the_timeout():
    retry = Retry(ConstantBackoff(0.05), 1000, (redis.RedisError, SextetError))
    with start_cluster(replicas=1, config={"cluster-node-timeout": 4000}) as cluster:

        def read():
            with redis.from_url(cluster.primary_of("k").url) as client:
                client.get("k")

        summary = explore(
            cluster, lambda: retry.call_with_retry(read, lambda _: None), only="dead-primary@1", timeout=4
        )
    assert summary.cases == 1


@pytest.mark.filterwarnings("error")
def test_together_without_await_is_an_error(sextet_server, sextet_client):
    async def function(run):
        sextet_client.get("k")
        run.together(lambda: None)

    with pytest.raises(SextetError, match="Await together"):
        explore(sextet_server, function, may_fail=True)


def test_an_async_function_in_an_async_test_gets_advice(sextet_server):
    async def function(run):
        await run.together(lambda: None)

    async def test():
        explore(sextet_server, function)

    with pytest.raises(SextetError, match="explore_async"):
        asyncio.run(test())
