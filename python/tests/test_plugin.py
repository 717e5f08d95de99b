"""Tests of the installed plugin. test/integration/pytest/run.mjs runs them."""

import os
import socket
import sys
import time
from datetime import timedelta

import pytest
import redis

from pytest_sextet import SextetError
from sextet import bridge

pytest_plugins = ["pytester"]


@pytest.mark.sextet(clock="manual", password="a@b", tls=True, data={"n": 2**60 + 1, "b": b"\xff", "s": {"é"}})
def test_options_reach_the_server_and_the_cluster(sextet_server, sextet_client, sextet_cluster_client):
    for client in [sextet_client, sextet_cluster_client]:
        assert [int(client.get("n")), client.get("b"), client.smembers("s")] == [2**60 + 1, b"\xff", {"é".encode()}]
    sextet_client.expire("n", 100)
    sextet_server.advance(timedelta(minutes=1))
    sextet_server.advance(0.5)
    assert sextet_client.pttl("n") == 39_500


@pytest.mark.parametrize(
    "command", ["CONFIG SET requirepass x", "ACL SETUSER default off", "CLIENT PAUSE 99999", "PING"]
)
def test_reset_repairs_a_server_that_locks_clients_out(sextet_client, command):
    assert sextet_client.incr("n") == 1
    sextet_client.execute_command(*command.split())


@pytest.mark.sextet(durability="quorum", primaries=2)
def test_durability_applies_only_to_the_cluster(sextet_server, sextet_cluster):
    assert "in_sync_replicas:1" in str(sextet_cluster.primaries[0].command("INFO", "replication"))
    assert "durability" not in str(sextet_server.command("INFO", "replication"))


@pytest.mark.sextet(rest=True, replicas=0)
def test_a_cluster_sets_the_rest_variables(sextet_cluster):
    for name in ["UPSTASH_REDIS_REST_URL", "UPSTASH_REDIS_REST_TOKEN", "KV_REST_API_URL"]:
        assert os.environ.get(name) == sextet_cluster.environment[name]


@pytest.mark.sextet(rest=True, replicas=0)
def test_the_rest_variables_of_a_server_take_precedence(sextet_server, sextet_cluster):
    assert os.environ.get("KV_REST_API_URL") == sextet_server.environment["KV_REST_API_URL"]


def test_server_faults(sextet_server, sextet_client):
    sextet_client.ping()
    assert sextet_server.drop_connections() == 1
    for inject in [lambda: sextet_server.disturb("PING", delay=3600), sextet_server.pause]:
        inject()
        with sextet_server.client(socket_timeout=0.2) as client, pytest.raises(redis.TimeoutError):
            client.ping()
    sextet_server.resume()
    assert sextet_client.dbsize() == 0


def test_mistakes_are_errors(sextet_server):
    with pytest.raises(SextetError, match="unknown command 'GTE'") as raised:
        sextet_server.disturb("GTE")
    assert raised.value.code == "INVALID_ARGUMENT"
    with pytest.raises(AttributeError, match="start_outage"):
        sextet_server.connected = False


def test_topology_changes_are_undone(sextet_cluster):
    cluster = sextet_cluster
    primaries, primary = cluster.primaries, cluster.primary_of("k")
    [replica] = cluster.replicas_of(primary)
    with cluster.isolated():
        cluster.partition([primary])
        cluster.advance(30)
        cluster.heal()
        cluster.settle()
        assert cluster.primary_of("k") == replica
        cluster.failover(primary)
        added = cluster.add_node()
        cluster.half_move_slot("k", added)
        with primary.client() as client, pytest.raises(redis.ResponseError, match=f":{added.port}$"):
            client.get("k")
        cluster.move_slot(b"k", added)
        assert cluster.primary_of("k") == added
        cluster.remove_node(replica)
        second = cluster.add_node(replica_of=primary)
        assert cluster.replicas_of(primary) == [second]
        cluster.cut(second, primary)
        with pytest.raises(SextetError, match="did not settle"):
            cluster.settle()
    assert (cluster.primaries, len(cluster.nodes)) == (primaries, 6)


def test_wider_fixtures_keep_their_data_and_failures_show_hints(pytester):
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="session")
        def sextet_options():
            return {"data": {"n": 5}, "replicas": 0}

        @pytest.fixture(scope="module")
        def app(sextet_session_server):
            with sextet_session_server.client() as client:
                client.incr("n")
                yield client

        @pytest.mark.parametrize("command", ["HEXPIRE", "JSON.SET", "PING"])
        def test_app(app, command):
            assert app.incr("n") == 7
            app.execute_command(command)

        @pytest.mark.sextet(clock="manual")
        def test_marker_on_shared_server(app): ...

        @pytest.mark.sextet(colck="manual")
        def test_typo(sextet_server): ...
    """)
    result = pytester.runpytest_subprocess("--tb=short")
    result.assert_outcomes(passed=1, failed=2, errors=2)
    result.stdout.fnmatch_lines(
        ["*marker cannot change*", "*SextetError*colck*", '*like="redis:8"*', '*modules="all"*']
    )


def test_session_fixtures_are_configured_reset_and_checked(pytester):
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="session")
        def sextet_options():
            return {"data": {"n": 5}, "primaries": 1, "replicas": 0, "check_cluster": True}

        @pytest.mark.parametrize("repeat", [1, 2])
        def test_cluster(sextet_session_cluster, repeat):
            with sextet_session_cluster.client() as client:
                assert client.incr("n") == 6

        @pytest.fixture(scope="module")
        def app(sextet_session_server):
            yield
            with sextet_session_server.client() as client:
                client.mget("a", "b")

        def test_teardown_crosses_slots(app): ...
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(passed=3, errors=1)
    result.stdout.fnmatch_lines(["*cross-slot MGET a b*"])


@pytest.mark.sextet(data={"from": "class"}, config={"maxclients": 77})
class TestNestedMarkers:
    @pytest.mark.sextet(data={"from": "method"})
    def test_the_closest_marker_wins_for_each_option(self, sextet_client):
        assert sextet_client.get("from") == b"method"
        assert sextet_client.config_get("maxclients") == {"maxclients": "77"}


def test_check_cluster_fails_only_the_test_that_crosses_slots_under_xdist(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="session")
        def sextet_options():
            return {"check_cluster": True}

        def test_unsafe(sextet_client):
            sextet_client.mget("user:1", "user:2")

        def test_note(sextet_client):
            sextet_client.keys()

        @pytest.mark.sextet(check_cluster={"accept": ["cross-slot MGET"]}, primaries=1, replicas=0)
        def test_accepted(sextet_client, sextet_cluster):
            sextet_client.mget("user:1", "user:2")
    """)
    result = pytester.runpytest_subprocess("-n", "1")
    result.assert_outcomes(passed=2, failed=1)
    result.stdout.fnmatch_lines(
        ["*_ test_unsafe _*", "error: cross-slot MGET user:*", '*check_cluster={"accept":*', "*note: one-node KEYS*"]
    )


def test_undo_does_not_restore_an_inherited_url(pytester, monkeypatch):
    monkeypatch.setenv("REDIS_URL", "inherited")
    monkeypatch.setenv("REDIS_PASSWORD", "inherited")
    pytester.makepyfile("""
        import os, pytest

        @pytest.fixture
        def earlier(monkeypatch):
            monkeypatch.setenv("REDIS_URL", "earlier")

        @pytest.mark.sextet(primaries=1, replicas=0)
        def test_undo(earlier, sextet_server, sextet_cluster, monkeypatch):
            monkeypatch.undo()
            assert os.environ["REDIS_URL"] == sextet_server.url
            assert os.environ["REDIS_CLUSTER_URL"] == sextet_cluster.url
            assert "REDIS_PASSWORD" not in os.environ
            monkeypatch.setenv("REDIS_URL", "later")

        def test_afterwards():
            assert os.environ["REDIS_URL"] == os.environ["REDIS_PASSWORD"] == "inherited"
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=2)


def test_servers_end_when_pytest_is_killed(pytester):
    pytester.makepyfile("""
        import os, pathlib

        def test_crash(sextet_server):
            pathlib.Path("port").write_text(str(sextet_server.port))
            os._exit(1)
    """)
    pytester.runpytest_subprocess()
    port = int((pytester.path / "port").read_text())
    with pytest.raises(ConnectionError):
        for _ in range(600):
            socket.create_connection(("127.0.0.1", port)).close()
            time.sleep(0.05)


@pytest.mark.skipif(sys.platform == "win32", reason="uses a shell script")
@pytest.mark.parametrize(
    ("version", "script", "message"),
    [
        ("v20.9.0", "", "needs Node.js 20.19 or later, but .* printed 'v20.9.0'"),
        ("v22.0.0", "echo broken >&2; exit 3", "exited with code 3\nbroken"),
        ("v22.0.0", "exec sleep 600", r"take_log\(\) did not return"),
    ],
)
def test_an_unusable_node_is_explained(tmp_path, monkeypatch, request, version, script, message):
    node = tmp_path / "node"
    node.write_text(f'#!/bin/sh\n[ "$1" = --version ] && exec echo {version}\n{script}\n')
    node.chmod(0o755)
    monkeypatch.setenv("SEXTET_NODE", str(node))
    with pytest.raises(SextetError, match=message):
        process = bridge.Bridge()
        request.addfinalizer(process.close)
        if "sleep" in script:
            monkeypatch.setattr(bridge, "TIMEOUT_SECONDS", 0.1)
        process.call(None, "takeLog")


@pytest.mark.skipif(sys.platform == "win32", reason="uses a shell script")
@pytest.mark.parametrize(("output", "size"), [("", 2**20), ('{"id":1,', 0), ('{"id":0,\n', 0)])
def test_a_hang_in_the_middle_of_a_message_is_ended(tmp_path, monkeypatch, request, output, size):
    node = tmp_path / "node"
    node.write_text(f"#!/bin/sh\nprintf '{output}'\nexec sleep 600\n")
    node.chmod(0o755)
    monkeypatch.setattr(bridge, "find_node", lambda: str(node))
    monkeypatch.setattr(bridge, "TIMEOUT_SECONDS", 0.1)
    process = bridge.Bridge()
    request.addfinalizer(process.close)
    with pytest.raises(SextetError, match="did not return"):
        process.call(None, "command", "x" * size)


@pytest.mark.skipif(sys.platform == "win32", reason="cannot poll a pipe")
def test_a_quick_call_starts_no_thread(sextet_server, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(bridge, "WATCHDOG_DELAY_MS", 60_000)
        patch.setattr(bridge, "threading", None)
        assert sextet_server.command("PING") == "PONG"
