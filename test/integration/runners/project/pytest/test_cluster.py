"""Run with: sextet exec --cluster --replicas 1 -- python3 -m pytest test_cluster.py"""

import os

import pytest
import redis

URL = os.environ["REDIS_URL"]


@pytest.fixture
def sextet():
    """Sends SEXTET commands over a plain connection to one node, because a cluster client routes by key."""
    with redis.Redis.from_url(URL, decode_responses=True) as node:
        yield lambda *args: node.execute_command("SEXTET", *args)
        node.execute_command("SEXTET", "RESTORE")


@pytest.fixture
def cluster(sextet):
    with redis.RedisCluster.from_url(URL, decode_responses=True) as cluster:
        yield cluster


def test_client_follows_a_failover(sextet, cluster):
    cluster.set("user:1", "alice")
    [replica] = sextet("REPLICAS", sextet("PRIMARY", "user:1"))
    sextet("FAILOVER", replica)
    assert sextet("PRIMARY", "user:1") == replica
    assert cluster.get("user:1") == "alice"


def test_client_survives_a_crash(sextet, cluster):
    primary = sextet("PRIMARY", "user:1")
    sextet("KILL", primary)
    sextet("SETTLE")
    assert sextet("PRIMARY", "user:1") != primary
    assert cluster.incr("user:1") == 1
