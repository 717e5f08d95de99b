"""Adds the built server and its licence files to the sdist and the wheel. An unpacked sdist already has them."""

from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

SERVER = "sextet/server"
CONTENTS = ["LICENSE", "package.json", "bin", "dist", "lib"]
NOTICES = {
    "notices/LICENSE": "LICENSE",
    "notices/LICENSES-server.txt": "dist/LICENSES.txt",
    "notices/LICENSES-lab.txt": "dist/lab/LICENSES.txt",
}


def built_checkout(root: str) -> Path:
    checkout = Path(root).parent
    for built in ["dist/cli.cjs", "dist/lab", "lib"]:
        if not (checkout / built).exists():
            raise FileNotFoundError(f'{built} has not been built. Run "npm ci" in {checkout} first.')
    return checkout


class IncludeNotices(MetadataHookInterface):
    """Copies the licence files, because `license-files` cannot name a file above pyproject.toml."""

    def update(self, metadata: dict[str, Any]) -> None:
        metadata["license-files"] = list(NOTICES)
        if Path(self.root, SERVER).exists():
            return
        for name, source in NOTICES.items():
            copy = Path(self.root, name)
            copy.parent.mkdir(exist_ok=True)
            copy.write_bytes((built_checkout(self.root) / source).read_bytes())


class IncludeServer(BuildHookInterface):  # type: ignore[type-arg]  # the parameters differ between versions
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if Path(self.root, SERVER).exists():
            return
        checkout = built_checkout(self.root)
        build_data["force_include"].update({str(checkout / name): f"{SERVER}/{name}" for name in CONTENTS})
