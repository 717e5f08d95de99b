"""A pytest plugin for redis-py.mjs. It skips tests that connect to anything but the proxy, and records all outcomes."""

import json
import os
import socket

import pytest

PORT = int(os.environ["PROXY_PORT"])
# The message of each failed test, and None for each passed one.
outcomes = {}
passed = set()


def check(host, port):
    if (host, port) != ("127.0.0.1", PORT):
        pytest.skip("needs another server")


def guard(owner, name, address_of):
    original = getattr(owner, name)

    def guarded(*args, **kwargs):
        check(*address_of(args))
        return original(*args, **kwargs)

    setattr(owner, name, guarded)


guard(socket, "getaddrinfo", lambda args: args[:2])
guard(socket.socket, "connect", lambda args: args[1][:2])


def pytest_runtest_logreport(report):
    if report.failed:
        crash = getattr(report.longrepr, "reprcrash", None)
        outcomes.setdefault(report.nodeid, crash.message if crash else str(report.longrepr))
    elif report.when == "teardown" and report.nodeid in passed:
        outcomes.setdefault(report.nodeid, None)
    elif report.when == "call" and report.passed:
        passed.add(report.nodeid)


def pytest_sessionfinish():
    with open(os.environ["PROXY_OUTCOMES"], "w") as file:
        json.dump(outcomes, file)
