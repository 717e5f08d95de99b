"""The fixtures and hooks. An xdist worker is a session of its own, so it gets its own servers."""

from __future__ import annotations

import contextlib
import re
import warnings
from collections.abc import Iterator
from typing import Any

import pytest

from .bridge import Bridge, SextetError
from .handles import Cluster, Server

BRIDGE = pytest.StashKey[Bridge]()
SERVER = pytest.StashKey[Server]()
KINDS = {"server": (Server, "startServer"), "cluster": (Cluster, "startCluster")}
CLUSTER_DEFAULTS = {"primaries": 3, "replicas": 1, "proxy": False, "durability": "async"}


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "sextet(**options): give the test its own server or cluster with these options")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item):
    """Adds what the servers have logged during a test to the report of its failure."""
    report = (yield).get_result()
    bridge = item.config.stash.get(BRIDGE, None)
    if bridge is None or not (report.failed or report.when == "teardown"):
        return
    with contextlib.suppress(SextetError):  # if the process has exited, the fixtures report it
        lines = bridge.call(None, "takeLog")
        if lines and report.failed:
            report.sections.append(("Captured sextet log", _with_options("\n".join(lines))))


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs after a test has passed, so that a finding is a failure of the test and not an error of its teardown."""
    if SERVER in item.stash:
        _report_cluster_check(item.stash[SERVER])


def _report_cluster_check(server: Server) -> None:
    """Fails with the errors that check_cluster has found since the previous call. Notes alone are a warning."""
    try:
        verdict = server._call("takeClusterVerdict")
    except SextetError as error:
        if error.code == "NOT_RUNNING":  # the fixture's reset reports this
            return
        raise
    if verdict is None:
        return
    text = re.sub(r"checkCluster: { accept: (.*) }$", r'check_cluster={"accept": \1}', verdict["text"])
    if verdict["hasErrors"]:
        pytest.fail(text, pytrace=False)
    warnings.warn(text, pytest.PytestWarning, stacklevel=1)


def _with_options(log: str) -> str:
    """The server's hints name redis.conf directives, but a test has options."""
    log = re.sub(r"'compat ([\w.-]+)'", r'the option compat="\1"', log)
    return re.sub(r"Start the server with 'loadmodule .*", 'It is available with the option modules="all".', log)


@pytest.fixture(scope="session")
def sextet_options() -> dict[str, Any]:
    """The options of the server and the cluster. Override this fixture in the top conftest.py."""
    return {}


@pytest.fixture(scope="session")
def _sextet_bridge(pytestconfig: pytest.Config) -> Iterator[Bridge]:
    try:
        bridge = pytestconfig.stash[BRIDGE] = Bridge()
    except SextetError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    yield bridge
    del pytestconfig.stash[BRIDGE]
    bridge.close()


def _start(bridge: Bridge, kind: str, options: dict[str, Any]):
    __tracebackhide__ = True
    if "isolation" in options:
        raise SextetError("There is no option 'isolation': the servers run in a child process", "INVALID_OPTION")
    options = {"checkCluster" if name == "check_cluster" else name: value for name, value in options.items()}
    if kind == "cluster":
        options = {**CLUSTER_DEFAULTS, **options}
        options.pop("checkCluster", None)  # the options are also the server's, and a cluster refuses such commands
    else:
        options = {name: value for name, value in options.items() if name not in CLUSTER_DEFAULTS}
    handle, function = KINDS[kind]
    return contextlib.closing(handle(bridge, bridge.call(None, function, options)))


@pytest.fixture(scope="session")
def sextet_session_server(_sextet_bridge: Bridge, sextet_options: dict[str, Any]) -> Iterator[Server]:
    """The shared server, for fixtures with a wider scope than one test. What they write is not reset."""
    with _start(_sextet_bridge, "server", sextet_options) as server:
        yield server
        _report_cluster_check(server)


@pytest.fixture(scope="session")
def sextet_session_cluster(_sextet_bridge: Bridge, sextet_options: dict[str, Any]) -> Iterator[Cluster]:
    """The shared cluster, for fixtures with a wider scope than one test. What they write is not reset."""
    with _start(_sextet_bridge, "cluster", sextet_options) as cluster:
        yield cluster


@pytest.fixture(autouse=True)
def _sextet_reset(request: pytest.FixtureRequest) -> None:
    """Also resets the servers that a test reaches only through a fixture with a wider scope."""
    for kind in KINDS:
        if f"sextet_session_{kind}" not in request.fixturenames:
            continue
        if request.node.get_closest_marker("sextet") is not None:
            problem = f"The sextet marker cannot change sextet_session_{kind}. Override the fixture sextet_options."
            pytest.fail(problem, pytrace=False)
        request.getfixturevalue(f"sextet_{kind}")


@contextlib.contextmanager
def _for_test(request: pytest.FixtureRequest, bridge: Bridge, kind: str, options: dict[str, Any]):
    markers = list(request.node.iter_markers("sextet"))
    if any(marker.args for marker in markers):
        pytest.fail('The sextet marker takes only keyword arguments, such as compat="redis-8"', pytrace=False)
    if markers:
        for marker in reversed(markers):  # the closest marker comes first, and wins
            options = {**options, **marker.kwargs}
        with _start(bridge, kind, options) as own:
            yield own
    else:
        shared = request.getfixturevalue(f"sextet_session_{kind}")
        with shared.isolated():
            yield shared


@pytest.fixture
def sextet_server(request, _sextet_bridge, sextet_options, monkeypatch) -> Iterator[Server]:
    """A standalone server that is reset after the test. Sets REDIS_URL."""
    with _for_test(request, _sextet_bridge, "server", sextet_options) as server:
        monkeypatch.delenv("REDIS_PASSWORD", raising=False)  # an inherited one belongs to another server
        for name, value in server.environment.items():
            monkeypatch.setenv(name, value)
        request.node.stash[SERVER] = server
        yield server
        _report_cluster_check(server)


@pytest.fixture
def sextet_cluster(request, _sextet_bridge, sextet_options, monkeypatch) -> Iterator[Cluster]:
    """A cluster of three primaries and their replicas that is reset after the test. Sets REDIS_CLUSTER_URL."""
    with _for_test(request, _sextet_bridge, "cluster", sextet_options) as cluster:
        prefixes = ["REDIS_CLUSTER_", "REDIS_PROXY_"]  # the other names are the server's
        if {"sextet_server", "sextet_session_server"}.isdisjoint(request.fixturenames):
            prefixes += ["UPSTASH_", "KV_REST_"]
        for name, value in cluster.environment.items():
            if name.startswith(tuple(prefixes)):
                monkeypatch.setenv(name, value)
        yield cluster


@pytest.fixture
def sextet_client(sextet_server: Server):
    """A redis.Redis client of sextet_server."""
    with sextet_server.client() as client:
        yield client


@pytest.fixture
def sextet_cluster_client(sextet_cluster: Cluster):
    """A redis.RedisCluster client of sextet_cluster."""
    with sextet_cluster.client() as client:
        yield client
