"""start_server() and start_cluster(), and the names in their messages."""

import re
import socket
import subprocess
import sys

import pytest
import redis

import pytest_sextet
import sextet
from sextet import SextetError
from sextet.start import start_in


def test_a_block_owns_its_servers():
    with sextet.start_cluster(primaries=1) as cluster, sextet.start_server(modules="json,search") as server:
        assert server.command("FT._LIST") == []
        assert len({server, cluster, *cluster.nodes}) == 4
        with pytest.raises(SextetError, match="The server does not belong"):
            cluster.add_node(replica_of=server)
        nodes = [server, *cluster.nodes]
    server.close()
    for node in nodes:
        with pytest.raises(ConnectionError):
            socket.create_connection((node.host, node.port))
        with pytest.raises(SextetError, match="closed"):
            node.advance(1)


def test_a_script_needs_no_pytest_and_sees_each_warning_once():
    script = """if True:
        import contextlib, sys, sextet
        sextet.start_server(like="redis:6")
        with sextet.start_server(like="redis:6") as server, contextlib.suppress(sextet.SextetError):
            server.command("HEXPIRE")
        assert "pytest" not in sys.modules
    """
    run = subprocess.run([sys.executable, "-Walways", "-c", script], capture_output=True, text=True, check=True)
    assert re.findall(r"\S+ \w+Warning", run.stderr) == ["<string>:3: SextetWarning"]
    assert re.search(r'(?i)HEXPIRE.*like="redis:8"', run.stderr)


def test_check_cluster_fails_the_block():
    with (
        pytest.raises(AssertionError, match='(?s)cross-slot MGET.*check_cluster={"accept"'),
        sextet.start_server(check_cluster=True) as server,
        server.client() as client,
    ):
        client.mget("a", "b")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"modules": "jsno"}, "'modules' of start_server() must be"),
        ({"check_cluster": 1}, "'check_cluster' of start_server()"),
        ({"unheard_of": 1}, "Use one of: config, data"),
        ({"rest": {"read_only_token": True}}, "'read_only_token' of start_server()"),
        ({"tls": 1}, "True or False, or a dict"),
        ({"clock": True}, "'real' or 'manual', not True"),
        ({"clock": print}, "cannot be sent"),
        ({"data": {"k": None}}, "list, set or dict, not None"),
    ],
)
def test_messages_use_python_names(_sextet_bridge, options, message):
    with pytest.raises(SextetError, match=re.escape(message)) as raised:
        start_in(_sextet_bridge, sextet.Server, options)
    assert not re.search("[a-z][A-Z]|array|object", str(raised.value))


def test_replies_are_not_translated_and_durations_are_seconds(sextet_server):
    with pytest.raises(SextetError, match=r"getUser\(\) needs an array"):
        sextet_server.command("EVAL", "return redis.error_reply('getUser() needs an array')", 0)
    with pytest.raises(SextetError, match="seconds or a timedelta, not -1$"):
        sextet_server.disturb("GET", delay=-1)


def test_the_plugin_exports_the_api():
    assert all(getattr(pytest_sextet, name) is getattr(sextet, name) for name in sextet.__all__)


def test_a_managed_service_refuses_and_warns_and_its_cluster_client_trusts_the_certificate():
    warns = pytest.warns(sextet.SextetWarning, match="refuses KEYS")
    with warns, sextet.start_cluster(like="elasticache-serverless", tls=True) as cluster, cluster.client() as client:
        assert client.set("a", 1)
        with pytest.raises(redis.ResponseError, match="unknown command 'keys'"):
            client.keys()


def test_the_faults_of_the_network_and_a_restart_elsewhere():
    with sextet.start_cluster(primaries=1, clock="manual") as cluster:
        primary, replica = cluster.nodes
        cluster.slow_link(primary, replica, 2, jitter=0.5)
        primary.command("SET", "key", "value")
        cluster.advance(1)
        assert replica.command("DBSIZE") == 0
        cluster.advance(2)
        assert replica.command("DBSIZE") == 1
        cluster.heal()

        primary.disturb("GET", reset=True)
        with socket.create_connection((primary.host, primary.port)) as raw, pytest.raises(ConnectionResetError):
            raw.sendall(b"GET key\r\n")
            raw.recv(1)
        if sys.platform == "linux":
            replica.make_unreachable()
            with pytest.raises(socket.timeout):
                socket.create_connection((replica.host, replica.port), timeout=0.05)
            cluster.heal("all")

        home = replica.port
        with cluster.isolated():
            replica.restart(port=0, like="redis:8")
            assert replica.port != home
            assert replica.client().info("server")["redis_version"].startswith("8.")
        assert replica.port == home
