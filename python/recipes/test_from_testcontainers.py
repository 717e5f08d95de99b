"""Compares the interface with that of the package `testcontainers`, which is only inspected."""

import inspect
import socket

import pytest
import redis
from testcontainers.community import redis as original

from sextet import SextetError
from sextet.testcontainers import AsyncRedisContainer

# isort: split
from sextet.testcontainers import RedisContainer  # was testcontainers.redis or testcontainers.community.redis


def test_container():
    with RedisContainer("redis:8") as container, container.get_client() as client:
        assert client.json().set("user", "$", {"name": "alice"})


def interface_of(method):
    parameters = inspect.signature(method).parameters.values()
    return inspect.iscoroutinefunction(method), [(each.name, each.kind, each.default) for each in parameters]


@pytest.mark.parametrize("ours", [RedisContainer, AsyncRedisContainer])
def test_each_method_has_the_original_signature_or_is_refused(ours):
    theirs = getattr(original, ours.__name__)
    for name in ["__init__", *(name for name in dir(theirs) if not name.startswith("_"))]:
        if name in vars(theirs) or hasattr(ours, name):
            assert interface_of(getattr(ours, name)) == interface_of(getattr(theirs, name)), name
        else:
            with pytest.raises(AttributeError, match="runs no Docker container"):
                getattr(ours(), name)


@pytest.mark.asyncio
async def test_settings_reach_the_server(unused_tcp_port):
    container = AsyncRedisContainer(password="a b", env={"REDIS_ARGS": "--databases 3"})
    container.with_command("""redis-server --port 6379 --bind 0.0.0.0 --save 60 1 --masteruser "o'x y" """)
    expected = {"databases": "3", "save": "60 1", "bind": "127.0.0.1", "masteruser": "o'x y"}
    with container.with_bind_ports("6379/tcp", unused_tcp_port):
        async with await container.get_async_client(decode_responses=True) as client:
            assert await client.config_get(*expected) == expected
        assert container.get_exposed_port(6379) == unused_tcp_port
        with pytest.raises(redis.AuthenticationError):
            redis.from_url(f"redis://{container.get_container_host_ip()}:{unused_tcp_port}").ping()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", unused_tcp_port)).close()


def test_mistakes_are_explained():
    for mistake, message in [
        (RedisContainer("postgres:16").start, "valkey.*postgres:16"),
        (RedisContainer().get_client, "not running"),
        (lambda: RedisContainer().get_exposed_port(8001), "Nothing listens"),
        (lambda: RedisContainer().with_env("REDIS_PASSWORD", "x"), "no effect"),
        (lambda: RedisContainer(command="redis-server /etc/redis.conf"), "must have the form"),
    ]:
        with pytest.raises(SextetError, match=message):
            mistake()
