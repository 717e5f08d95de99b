"""Checks django-redis, a Django cache backend whose counters and locks are scripts."""

from concurrent.futures import ThreadPoolExecutor

import django
from django.conf import settings
from job import URL, prove

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})
django.setup()

from django.core.cache import cache  # noqa: E402  (needs the settings)

WRITERS = 8
ROUNDS = 50


def by_all(write):
    with ThreadPoolExecutor(WRITERS) as writers:
        for done in [writers.submit(lambda: [write() for _ in range(ROUNDS)]) for _ in range(WRITERS)]:
            done.result()


def exact_sum():
    """django-redis: eight writers count, and the sum is exact"""
    cache.set("visits", 0)
    by_all(lambda: cache.incr("visits"))
    assert cache.get("visits") == WRITERS * ROUNDS, cache.get("visits")


def one_at_a_time():
    """django-redis: only one client holds the lock at a time"""
    cache.set("sum", 0)

    def write():
        with cache.lock("lock", timeout=60, sleep=0.001):
            cache.set("sum", cache.get("sum") + 1)

    by_all(write)
    assert cache.get("sum") == WRITERS * ROUNDS, cache.get("sum")


def by_pattern():
    """django-redis: keys are found and deleted by a pattern, thousands of them"""
    cache.set_many({f"page:{n}": n for n in range(3000)})
    assert len(set(cache.iter_keys("page:*"))) == 3000
    assert cache.delete_pattern("page:1*") == 1111
    assert len(cache.keys("page:*")) == 1889


prove(exact_sum, one_at_a_time, by_pattern)
