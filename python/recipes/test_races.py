"""explore() with async fixtures, decorators and pytest-django."""

import os
import subprocess
import sys
import time
from pathlib import Path
from unittest import mock

import pytest
from freezegun import freeze_time

from sextet import SextetError, explore, explore_async


@pytest.mark.asyncio
async def test_counts_each_visit(sextet_server, sextet_async_client):
    async def visit():
        await sextet_async_client.incr("visits")

    async def two_visits(run):
        await run.together(visit, visit)
        assert await sextet_async_client.get("visits") == b"2"

    await explore_async(sextet_server, two_visits)


@pytest.mark.anyio
async def test_a_decorated_async_function_finds_a_race(sextet_server, sextet_async_client):
    async def visit():
        await sextet_async_client.set("n", int(await sextet_async_client.get("n") or 0) + 1)

    @freeze_time("2030-01-01")
    @mock.patch("os.getlogin")
    async def two_visits(run, getlogin):
        assert os.getlogin is getlogin
        await run.together(visit, visit)
        assert await sextet_async_client.get("n") == b"2"

    with pytest.raises(SextetError, match="assert b'1' == b'2'"):
        await explore_async(sextet_server, two_visits, only="race@3B")


def test_a_decorated_function_gets_its_context(sextet_server, sextet_client):
    @mock.patch("os.getlogin", lambda: "alice")
    @freeze_time("1970-01-02")
    def function(run):
        now = time.time()
        run.together(lambda: sextet_client.set(os.getlogin(), now))
        assert sextet_client.get("alice") == b"86400.0"

    assert explore(sextet_server, function).cases == 1


def test_django(tmp_path):
    """Django's settings are global, so its tests get their own process."""
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "db", "TEST": {"NAME": "test-db"}}
    settings = f"DATABASES = {{'default': {database}}}\nINSTALLED_APPS = ['django.contrib.contenttypes']"
    (tmp_path / "settings.py").write_text(settings)
    command = [sys.executable, "-m", "pytest", "--ds=settings", Path(__file__).with_name("django_actors.py")]
    subprocess.run(command, cwd=tmp_path, check=True, timeout=300)
