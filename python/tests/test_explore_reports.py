"""may_fail, check, accept and budget of explore(). test/explore/explore-reports.test.ts covers the report itself."""

import re
import time

import pytest
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from sextet import SextetError, explore


def error_of(*args, **options):
    with pytest.raises(SextetError) as raised:
        explore(*args, **options)
    return raised.value


@pytest.fixture
def client(sextet_server):
    with sextet_server.client(retry=Retry(NoBackoff(), 0)) as without_retries:
        yield without_retries


def test_may_fail_takes_true_classes_or_a_predicate(sextet_server, client):
    def get():
        client.get("k")

    for may_fail in [True, redis.RedisError, (KeyError, redis.ConnectionError), lambda error: error.args]:
        assert "ended with an allowed error" in explore(sextet_server, get, may_fail=may_fail).text
    for may_fail in [KeyError, lambda _: False]:
        assert len(error_of(sextet_server, get, may_fail=may_fail).failures) == 2
    assert "pass may_fail=True" in str(error_of(sextet_server, get))


def test_may_fail_does_not_cover_a_failed_test(sextet_server, client):
    def get():
        try:
            client.get("k")
        except redis.ConnectionError:
            pytest.fail("no value")

    assert len(error_of(sextet_server, get, may_fail=BaseException).failures) == 2


def test_a_failed_check_comes_first_and_can_be_accepted(sextet_server, client):
    def transfer():
        client.decr("a")
        client.incr("b")

    def check():
        assert sum(int(each or 0) for each in client.mget("a", "b")) == 0

    assert isinstance(error_of(sextet_server, transfer, check=check).__cause__, AssertionError)
    error = error_of(sextet_server, transfer, check=check, may_fail=True)
    assert [case for case, _ in error.failures] == ["lost-request@2", "lost-reply@1"]
    accept = re.findall(r'"(lost-\w+ [^"]+)"', str(error))
    assert "Accepted 2 cases" in explore(sextet_server, transfer, check=check, may_fail=True, accept=accept).text


def test_a_budget_ends_the_search_with_a_warning(sextet_server, client):
    with pytest.warns(UserWarning, match="1 case did not run, because the time budget ended"):
        explore(sextet_server, lambda: (time.sleep(0.01), client.get("k")), may_fail=True, budget=0.001)


def test_invalid_options_are_named(sextet_server, client):
    for name, value in {"may_fail": "yes", "check": 1, "accept": "lost-reply", "budget": 0}.items():
        assert f"'{name}'" in str(error_of(sextet_server, client.dbsize, **{name: value}))
