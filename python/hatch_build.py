"""Adds the built server of the checkout to the sdist and the wheel. An unpacked sdist already has it."""

from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

SERVER = "sextet/server"
CONTENTS = ["LICENSE", "package.json", "bin", "dist", "lib"]


class IncludeServer(BuildHookInterface):  # type: ignore[type-arg]  # the parameters differ between versions
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if Path(self.root, SERVER).exists():
            return
        checkout = Path(self.root).parent
        for built in ["dist/cli.cjs", "dist/lab", "lib"]:
            if not (checkout / built).exists():
                raise FileNotFoundError(f'{built} has not been built. Run "npm ci" in {checkout} first.')
        build_data["force_include"].update({str(checkout / name): f"{SERVER}/{name}" for name in CONTENTS})
