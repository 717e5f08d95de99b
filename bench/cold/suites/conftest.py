"""Gives each test an empty server of the kind that PROVIDER names."""

import os
import subprocess

import pytest
import redis


@pytest.fixture(scope="session")
def redis_port():
    port = os.environ["FREE_PORT"]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", ""]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert any("Ready to accept" in line for line in server.stdout)
        yield int(port)
        server.terminate()


@pytest.fixture
def client(request):
    provider = os.environ["PROVIDER"]
    if provider == "sextet":
        yield request.getfixturevalue("sextet_client")
    elif provider == "mock":
        import fakeredis

        yield fakeredis.FakeRedis(server=fakeredis.FakeServer())
    else:
        with redis.Redis("127.0.0.1", request.getfixturevalue("redis_port")) as real:
            real.flushall()
            yield real
