"""Run with: sextet exec -- python3 -m pytest test_server.py"""

import os

import pytest
import redis


@pytest.fixture
def client():
    with redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True) as client:
        client.execute_command("SEXTET", "RESTORE")
        yield client


def test_session_expires(client):
    client.set("session", "alice", ex=3600)
    client.execute_command("SEXTET", "ADVANCE", 3_600_000)
    assert client.get("session") is None


def test_error_reaches_the_caller(client):
    client.execute_command("SEXTET", "DISTURB", "GET", "KEY", "cart:*", "ERROR", "ERR unavailable")
    assert client.get("user:1") is None
    with pytest.raises(redis.ResponseError, match="unavailable"):
        client.get("cart:1")


def test_outage_keeps_the_data(client):
    client.set("stock", 9)
    client.execute_command("SEXTET", "STARTOUTAGE")
    with pytest.raises(redis.ConnectionError):
        client.get("stock")
    client.execute_command("SEXTET", "ENDOUTAGE")
    assert client.get("stock") == "9"


@pytest.mark.parametrize("round", [1, 2])
def test_each_test_starts_empty(client, round):
    assert client.incr("visits") == 1
