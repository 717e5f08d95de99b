"""The program of pay.cjs."""

import os

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

FIXED = "FIXED" in os.environ


def connect(retries):
    return redis.Redis.from_url(os.environ["REDIS_URL"], retry=Retry(NoBackoff(), retries))


def test_charges_once():
    prices, orders = connect(int(FIXED)), connect(1)
    prices.get("price")
    (orders.set if FIXED else orders.incrby)("charged", 30)
    charged = int(orders.get("charged"))
    assert charged == 30, f"charged {charged}"
