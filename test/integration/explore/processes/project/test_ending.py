"""A search that pytest-timeout ends in lost-reply@1, and a test after it."""

import time

from redis.backoff import NoBackoff
from redis.retry import Retry

from sextet import explore


def test_ends(sextet_server):
    client = sextet_server.client(retry=Retry(NoBackoff(), 1))
    explore(sextet_server, lambda: client.incr("n") == 2 and time.sleep(600), timeout=600, may_fail=True)


def test_the_server_is_usable(sextet_server, sextet_client):
    assert sextet_client.incr("n") == 1
    assert explore(sextet_server, lambda: sextet_client.get("n"), may_fail=True).cases == 2
