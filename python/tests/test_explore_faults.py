"""The lasting faults of explore(), and how the client decides a verdict."""

import pytest
import redis

from pytest_sextet import SextetError, explore


def failed_cases(*args, **options):
    with pytest.raises(SextetError) as raised:
        explore(*args, **options)
    return sorted(failure.case for failure in raised.value.failures)


def test_a_silent_connection_times_out_and_the_next_one_works(sextet_server):
    with sextet_server.client(socket_timeout=1) as client:
        sextet_server.disturb("INCRBY", silence=True)
        with pytest.raises(redis.TimeoutError):
            client.incr("n")
        assert client.incr("n") == 1


def test_all_includes_restart_and_silence(sextet_server):
    with sextet_server.client(socket_timeout=1) as client:
        cases = failed_cases(sextet_server, lambda: client.get("k"), faults="all")
    assert {"restart@0", "restart@1", "silence@1"} <= set(cases)


def test_command_waits_for_a_restart(sextet_server, sextet_client):
    def read():
        try:
            sextet_client.get("k")
        except redis.ConnectionError:
            assert sextet_server.command("GET", "k") == "v"

    sextet_client.set("k", "v")
    assert explore(sextet_server, read, faults=["restart"]).cases == 2


def test_only_a_client_that_resends_doubles_a_write(sextet_server, sextet_client):
    def check():
        assert sextet_server.command("GET", "n") != "2"

    explore(sextet_server, lambda: sextet_client.incr("n"), may_fail=True, check=check)
    with redis.Redis(sextet_server.host, sextet_server.port) as own:
        assert failed_cases(sextet_server, lambda: own.incr("n"), may_fail=True, check=check) == ["lost-reply@1"]
