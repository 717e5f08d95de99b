"""Shared code of the Python package checks: the server address, named checks, and a worker to kill.

   python3 rq_jobs.py alone 12000           one server
   python3 rq_jobs.py alone 12000 --lost    the worker that is to be killed

The lines are those of test/support/checks.mjs. What is left open is ended with the process group, by the runner.
"""

import os
import subprocess
import sys
import time
import traceback

PORT = int(sys.argv[2])
URL = f"redis://127.0.0.1:{PORT}/0"
IS_LOST = sys.argv[-1] == "--lost"
WAIT_SECONDS = 30
BEGUN = "begun"


def prove(*checks):
    """Runs each check, named by its docstring, then exits."""
    failed = 0
    for check in checks:
        begun_at = time.monotonic()
        try:
            check()
            print(f"  ok      {check.__doc__} ({time.monotonic() - begun_at:.1f} s)", flush=True)
        except Exception:  # noqa: BLE001 (any error fails the check)
            failed += 1
            print(f"  failed  {check.__doc__}\n{traceback.format_exc()}", flush=True)
    print(f"{len(checks) - failed} passed, {failed} failed", flush=True)
    os._exit(1 if failed else 0)


def lose_worker():
    """Starts a worker process, and kills it while it processes a job."""
    command = [sys.executable, "-W", "ignore", *sys.argv, "--lost"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as worker:
        has_begun = any(line.strip() == BEGUN for line in worker.stdout)
        worker.kill()
    assert has_begun, "the worker took no job"


def double(n):
    """A job. It never finishes in the worker that will be killed."""
    while IS_LOST:
        print(BEGUN, flush=True)
        time.sleep(60)
    return n * 2
