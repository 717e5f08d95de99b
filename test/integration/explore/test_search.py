"""Explores the program that PROGRAM names, from the state in SEED, and writes result.json for run.mjs to judge."""

import json
import os
from pathlib import Path

import programs
from redis import Redis

from pytest_sextet import Server, SextetError, explore


def test_search(sextet_server: Server, sextet_client: Redis) -> None:
    for command in json.loads(os.environ["SEED"]):
        sextet_client.execute_command(*command)
    try:
        summary = explore(sextet_server, lambda: programs.run(os.environ["PROGRAM"], sextet_server.port), timeout=60)
        result = {"commands": summary.commands}
    except SextetError as error:
        assert error.failures
        result = {"failures": [{"case": f.case, "error": {"name": type(f.error).__name__}} for f in error.failures]}
    Path("result.json").write_text(json.dumps(result))
