"""The same tests pass on fakeredis and on its replacements."""

import fakeredis
import pytest
import redis


@pytest.fixture
def cache(sextet_server):
    with sextet_server.client(decode_responses=True) as client:  # was fakeredis.FakeRedis(decode_responses=True)
        yield client


def test_replies_and_outages_match(cache, sextet_server):
    fake_server = fakeredis.FakeServer()
    clients = [fakeredis.FakeRedis(server=fake_server, decode_responses=True), cache]
    assert [client.hset("user", "name", "Émile") for client in clients] == [1, 1]
    fake_server.connected = False
    sextet_server.start_outage()
    for client in clients:
        with pytest.raises(redis.ConnectionError):
            client.ping()
    fake_server.connected = True
    sextet_server.end_outage()
    assert [client.hgetall("user") for client in clients] == [{"name": "Émile"}] * 2
