"""The wheel's `sextet` command, with the Node.js of the extra and none on PATH."""

import contextlib
import re
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest

SCRIPTS = Path(sys.executable).parent


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(SCRIPTS))
    monkeypatch.delenv("REDIS_URL", raising=False)


def shell(command: str, exit_code: int = 0) -> str:
    run = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=120, check=False)
    assert run.returncode == exit_code, run.stdout + run.stderr
    return run.stdout + run.stderr


@contextlib.contextmanager
def running(*args: str):
    with subprocess.Popen(["sextet", *args], stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def test_the_fixtures_use_the_extra(sextet_client):
    shell("node --version", 127)
    assert sextet_client.ping()


def test_exec_with_sentinel_returns_the_exit_code():
    Path("app.py").write_text("""if True:
        import os, sys, redis
        nodes = [node.split(":") for node in os.environ["REDIS_SENTINEL_NODES"].split(",")]
        sys.exit(redis.Sentinel(nodes).master_for(os.environ["REDIS_SENTINEL_NAME"]).incrby("n", 42))
    """)
    shell("sextet exec --sentinel -- python app.py", 42)


def test_exec_with_dir_keeps_the_data():
    increment = """sextet exec --dir data -- /bin/sh -c 'sextet cli -u "$REDIS_URL" INCR n'"""
    assert [shell(increment), shell(increment)] == ["1\n", "2\n"]


def test_exec_passes_on_a_signal():
    with running("exec", "--", "/bin/sh", "-c", "echo ready; exec /bin/sleep 120") as process:
        assert process.stdout.readline() == "ready\n"
    assert process.returncode in (-signal.SIGTERM, 128 + signal.SIGTERM)


def test_up_status_and_down():
    try:
        text = shell("sextet up --standalone --detach --port 0")
        assert "Use sextet status" in text
        assert "ok" in shell("sextet status")
    finally:
        assert "Stopped" in shell("sextet down")


@pytest.mark.parametrize("command", [f"{SCRIPTS}/sextet", f"{sys.executable} -m sextet"], ids=["script", "module"])
def test_advice_works_outside_an_activated_environment(monkeypatch, tmp_path, command):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert f'Run "{command} --help"' in shell(f"{command} unknown", 2)


def test_lab_serves_its_page_until_ctrl_c():
    with running("lab", "--no-open", "--page-port", "0") as process:
        url = next(match[0] for line in process.stdout if (match := re.search(r"http://\S+", line)))
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
            assert b"<script" in page.read()
        process.send_signal(signal.SIGINT)
        assert process.wait(120) == 0
