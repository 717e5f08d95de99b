"""Needs the pytest plugin."""

import pytest
from redis import Redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from pytest_sextet import Server, SextetError, explore


@pytest.fixture
def client(sextet_server: Server):
    with Redis(sextet_server.host, sextet_server.port, retry=Retry(NoBackoff(), 1)) as client:
        yield client


def test_lost_reply_doubles_incr(sextet_server: Server, client: Redis) -> None:
    def visit() -> None:
        assert client.incr("visits") == 1

    with pytest.raises(SextetError) as raised:
        explore(sextet_server, visit)
    assert [failure.case for failure in raised.value.failures] == ["lost-reply@1"]


def test_sadd_survives(sextet_server: Server, client: Redis) -> None:
    def visit() -> None:
        client.sadd("visitors", "ann")
        assert client.scard("visitors") == 1

    assert explore(sextet_server, visit).cases == 4
