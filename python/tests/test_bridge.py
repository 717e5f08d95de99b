"""The pipe to Node.js: forked processes, and values that JSON lacks."""

import math
import multiprocessing
import subprocess
import sys

import pytest

import sextet
from sextet.testcontainers import RedisContainer


def test_forked_workers_get_their_own_replies():
    def work(name):
        for i in range(30):
            assert container.server.command("ECHO", f"{name}:{i}") == f"{name}:{i}"
            container.get_client().incr("calls")

    with RedisContainer("redis:7.0") as container:
        workers = [multiprocessing.get_context("fork").Process(target=work, args=[i], daemon=True) for i in range(4)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join(60)
            assert worker.exitcode == 0
        assert container.server.command("GET", "calls") == "120"


def test_a_forked_process_neither_closes_nor_resets_the_server():
    program = """
import os, sys, sextet
with sextet.start_server() as server, server.isolated():
    server.command("SET", "k", "v")
    if os.fork() == 0:
        server._bridge._send(b'{"id": 1, "tar')
        sys.exit()
    os.wait()
    assert server.command("GET", "k") == "v"
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=100)


def test_data_arrives_as_redis_py_would_send_it():
    hashes = {tag: {tag: "abc"} for tag in ["$set", "$bytes", "$ref", "$dict", "__proto__"]}
    hashes.update({b"text": {b"f": math.inf, 1: -math.inf}, b"\xff": {b"\xfe": bytearray(b"\xfd"), "n": math.nan}})
    with sextet.start_server(data=hashes) as server:
        client = server.client()
        for key, fields in hashes.items():
            client.delete("expected")
            client.hset("expected", mapping=fields)
            assert client.hgetall(key) == client.hgetall("expected")
        assert server.command("ZINCRBY", "z", math.inf, "m") == "inf"
        server.disturb("GET", error="ERR always", times=math.inf)
    with pytest.raises(sextet.SextetError, match="A key must be"):
        sextet.start_server(data={(1, 2): "v"})


def test_a_command_that_the_image_lacks_is_a_warning():
    with pytest.warns(sextet.SextetWarning) as caught, sextet.start_server(like="redis:7-alpine") as server:
        server.client().execute_command("HGETEX", "h", "FIELDS", 1, "f")
    assert str(caught[-1].message).startswith("HGETEX needs Redis 8.0")
