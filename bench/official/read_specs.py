"""Prints the suite's YAML files as JSON. The suite's own runner is in Python, so `shlex` defines their quoting."""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path

import yaml


def as_list(value: str | list) -> list:
    return [value] if isinstance(value, str) else value


def words_of(command: str | list) -> list[str]:
    return shlex.split(command) if isinstance(command, str) else [str(word) for word in command]


def read(path: Path) -> dict:
    spec = yaml.load(path.read_text(encoding="utf-8"), yaml.CSafeLoader)
    database, client = spec["dbconfig"], spec.get("clientconfig", {})
    commands = [words_of(command) for command in as_list(database.get("init_commands", []))]
    scripts = [["EVAL", script, "0"] for script in as_list(database.get("init_lua", []))]
    return {
        "name": path.stem.removeprefix("memtier_benchmark-"),
        "topologies": spec["redis-topologies"],
        "config": database["configuration-parameters"],
        "hasDataset": "dataset" in database,
        "preload": shlex.split(database.get("preload_tool", {}).get("arguments", "")),
        "init": commands + scripts,
        "tool": client.get("tool"),
        "args": shlex.split(client.get("arguments", "")),
    }


json.dump([read(path) for path in sorted(Path(sys.argv[1]).glob("*.yml")) if path.stem != "defaults"], sys.stdout)
