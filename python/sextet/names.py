"""Translates option names to the JavaScript API, and that API's messages to Python."""

from __future__ import annotations

import re
from typing import Any

from .errors import SextetError

OPTIONS = {
    "accept_file": "acceptFile",
    "check_cluster": "checkCluster",
    "read_only_token": "readOnlyToken",
    "warm_up": "warmUp",
}
NESTED = {"check_cluster", "checkCluster", "rest"}
UNAVAILABLE_OPTIONS = {
    "isolation": "the servers run in a child process",
    "onLog": "the servers' warnings go to the logger 'sextet', or to pytest's report",
    "seed": "use 'data' or 'rdb'",
}
TERMS = {
    **{javascript: python for python, javascript in OPTIONS.items()},
    **{f", {name},": "," for name in UNAVAILABLE_OPTIONS},
    **{f" Did you mean '{name}'?": "" for name in UNAVAILABLE_OPTIONS},
    ", or a function that returns the Unix time in milliseconds": "",
    ", or Infinity": "",
    "Buffer, array, Set, Map or plain object": "bytes, list, set or dict",
    "a Buffer": "bytes",
    "a plain object": "a dict",
    "an object": "a dict",
    "an array": "a list",
    "true or false": "True or False",
    "durability: 'quorum'": 'durability="quorum"',
    "replicaOf": "replica_of",
    "The value [object Object]": "The server",
}
CONSTANTS = {"null": "None", "true": "True", "false": "False"}


def javascript_options(options: dict[str, Any]) -> dict[str, Any]:
    """An option that is None counts as absent."""
    for name, reason in UNAVAILABLE_OPTIONS.items():
        if name in options:
            raise SextetError(f"There is no option '{name}': {reason}", "INVALID_OPTION")
    return {
        OPTIONS.get(name, name): javascript_options(value) if name in NESTED and isinstance(value, dict) else value
        for name, value in options.items()
        if value is not None
    }


def python_message(message: str) -> str:
    """Leaves the refused value, which follows ", not", as the user wrote it."""
    text, separator, value = message.partition(", not ")
    for javascript, python in TERMS.items():
        text = text.replace(javascript, python)
    text = re.sub(r"\b[a-z]\w+\(\)", lambda call: re.sub("([A-Z])", r"_\1", call[0]).lower(), text)
    return python_hints(text) + separator + CONSTANTS.get(value, value)


def python_hints(text: str) -> str:
    """The server's hints name flags and redis.conf directives, but Python has keyword arguments."""
    text = re.sub(r"--like ([\w./:-]*\w)", r'like="\1"', text)
    text = re.sub(r"checkCluster: { accept: (.*) }$", r'check_cluster={"accept": \1}', text)
    text = re.sub(r"'compat ([\w.-]+)'", r'the option compat="\1"', text)
    return re.sub(r"'loadmodule \S+'(; no such file is needed)?", 'the option modules="all"', text)
