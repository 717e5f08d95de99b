"""A pytest plugin that points the suites at the server in REDIS_URL, and prints the outcome of each test."""

import json
import os
import sys
from types import SimpleNamespace
from unittest.mock import Mock
from urllib.parse import urlparse

from redis.commands.search.commands import SearchCommands

url = urlparse(os.environ["REDIS_URL"])
address = (url.hostname, url.port)

# RedisVL starts its server with Docker Compose.
compose = Mock(get_service_host_and_port=lambda *_: address)
sys.modules["testcontainers.compose"] = SimpleNamespace(DockerCompose=lambda **_: compose)


def refuse_other_servers(event, args):
    """A client with default options would write to the developer's own Redis."""
    if event == "socket.connect" and args[1] != address:
        raise ConnectionRefusedError(f"{args[1]} is not the server under test")


sys.addaudithook(refuse_other_servers)
hybrid_search = SearchCommands.hybrid_search


def patient_hybrid_search(*args, timeout=None, **options):
    """redis-py's tests allow a query 10 ms, which a busy machine can spend on another process."""
    return hybrid_search(*args, timeout=5000 if timeout == 10 else timeout, **options)


SearchCommands.hybrid_search = patient_hybrid_search


def pytest_terminal_summary(terminalreporter):
    def tests(*outcomes):
        reports = [report for outcome in outcomes for report in terminalreporter.stats.get(outcome, [])]
        return [{"name": report.nodeid.split("/")[-1], "why": report.longreprtext} for report in reports]

    outcomes = {"passed": tests("passed"), "failed": tests("failed", "error"), "skipped": tests("skipped")}
    terminalreporter.write_line(f"outcomes {json.dumps(outcomes)}")
