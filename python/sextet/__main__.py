"""The `sextet` command, also available as `python -m sextet`. It runs the command of the npm package."""

from __future__ import annotations

import os
import shlex
import shutil
import signal
import subprocess
import sys
from typing import NoReturn

from .errors import SextetError
from .nodejs import SERVER_DIR, find_node


def _invocation() -> list[str]:
    """Returns the words that run this command in the user's shell."""
    if __name__ == "__main__":
        return [sys.executable, "-m", "sextet"]
    script, on_path = sys.argv[0], shutil.which("sextet")
    is_on_path = on_path is not None and os.path.dirname(on_path) == os.path.dirname(os.path.abspath(script))
    # `uv run` extends PATH only for its child.
    return ["sextet" if is_on_path and "UV_RUN_RECURSION_DEPTH" not in os.environ else script]


def main() -> NoReturn:
    try:
        command = [find_node(), str(SERVER_DIR / "bin/sextet.js"), *sys.argv[1:]]
    except SextetError as error:
        sys.exit(str(error))
    join = subprocess.list2cmdline if sys.platform == "win32" else shlex.join
    environment = {**os.environ, "SEXTET_INVOCATION": join(_invocation())}  # see src/cli/up/shell-command.ts
    if sys.platform != "win32":
        os.execve(command[0], command, environment)  # Node.js keeps the pid, so signals need no forwarding
    # Windows cannot replace a process. Its console sends Ctrl-C to both, and Node.js decides when to exit.
    signal.signal(signal.SIGINT, lambda *_: None)
    sys.exit(subprocess.call(command, env=environment))


if __name__ == "__main__":
    main()
