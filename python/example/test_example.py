"""Install the plugin's wheel, then run `pytest` or `pytest -n 2`."""

import os

import pytest
import redis

import sextet


def test_session_expires(sextet_server, sextet_client):
    sextet_client.set("session", "alice", ex=3600)
    sextet_server.advance(3600)
    assert sextet_client.get("session") is None


def test_outage_keeps_the_data(sextet_server, sextet_client):
    sextet_client.set("stock", 9)
    with sextet_server.outage(), pytest.raises(redis.ConnectionError):
        sextet_client.get("stock")
    assert sextet_client.get("stock") == b"9"


def test_client_follows_a_failover(sextet_cluster, sextet_cluster_client):
    primary = sextet_cluster.primary_of("visits")
    primary.kill()
    sextet_cluster.settle()
    assert sextet_cluster.primary_of("visits") != primary
    assert sextet_cluster_client.incr("visits") == 1


@pytest.mark.sextet(like="redis:8")
def test_json(sextet_client):
    sextet_client.json().set("users", "$", ["alice", "bob"])
    assert sextet_client.json().get("users", '$[?(@ =~ "^a")]') == ["alice"]


def test_without_fixtures():
    with sextet.start_server(like="redis:8") as server, server.client() as client:
        assert client.ping()


def test_error_reaches_the_caller(sextet_server, sextet_client):
    sextet_server.disturb("GET", key="cart:*", error="ERR unavailable")
    assert sextet_client.get("user:1") is None
    with pytest.raises(redis.ResponseError, match="unavailable"):
        sextet_client.get("cart:1")


@pytest.mark.parametrize("fault", ["kill", "pause", "start_outage", "restart"])
def test_each_test_gets_an_empty_working_server(sextet_server, fault, record_property):
    record_property("port", sextet_server.port)
    with redis.Redis.from_url(os.environ["REDIS_URL"]) as client:
        assert client.eval("return redis.call('INCR', KEYS[1])", 1, "visits") == 1
    getattr(sextet_server, fault)()
