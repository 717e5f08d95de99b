"""A dict of keys that survives a kill (stage 10). It appends each change to a file, and replays it at the start."""

from __future__ import annotations

import json
import os
from collections import UserDict
from pathlib import Path


class Store(UserDict[str, str]):
    def __init__(self, directory: str) -> None:
        super().__init__()
        os.makedirs(directory, exist_ok=True)
        self._path = Path(directory, "keys.jsonl")
        self._path.touch()
        content = self._path.read_bytes()
        # A kill can cut the last line short. That write was never acknowledged.
        os.truncate(self._path, content.rfind(b"\n") + 1)
        latest = dict(map(json.loads, content.split(b"\n")[:-1]))
        self.data = {key: value for key, value in latest.items() if value is not None}

    def __setitem__(self, key: str, value: str) -> None:
        self._append(key, value)
        self.data[key] = value

    def __delitem__(self, key: str) -> None:
        self._append(key, None)
        del self.data[key]

    def clear(self) -> None:
        os.truncate(self._path, 0)
        self.data.clear()

    def _append(self, key: str, value: str | None) -> None:
        with self._path.open("ab") as file:
            file.write(json.dumps([key, value]).encode() + b"\n")
