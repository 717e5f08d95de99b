"""The redis.asyncio clients. A client must be closed in its test's event loop, which another plugin owns."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import AsyncIterator, Callable
from typing import TYPE_CHECKING, Any

import pytest

from sextet import Cluster, Server

if TYPE_CHECKING:
    import redis.asyncio

LOOP_SCOPES = ["function", "class", "module", "package", "session"]


def _exit_stack_fixture(decorator: Callable[..., Any], **options: str) -> Any:
    async def exit_stack() -> AsyncIterator[contextlib.AsyncExitStack]:
        async with contextlib.AsyncExitStack() as stack:
            yield stack

    return decorator(**options)(exit_stack)


_sextet_anyio_stack = _exit_stack_fixture(pytest.fixture)

with contextlib.suppress(ImportError):
    import pytest_asyncio

    # pytest-asyncio binds a fixture to a loop when it is defined, so each loop needs one. `loop_scope` is from 0.24.
    for _scope in LOOP_SCOPES:
        _loop = {"loop_scope": _scope} if "loop_scope" in inspect.signature(pytest_asyncio.fixture).parameters else {}
        globals()[f"_sextet_{_scope}_stack"] = _exit_stack_fixture(pytest_asyncio.fixture, **_loop)


def _loop_of(request: pytest.FixtureRequest) -> str:
    marker = request.node.get_closest_marker("asyncio")
    if marker is not None and "pytest_asyncio" in globals():
        try:
            return marker.kwargs.get("loop_scope") or request.config.getini("asyncio_default_test_loop_scope")
        except ValueError:  # the setting is from 0.26
            return "function"
    if "anyio_backend" in request.fixturenames:
        return "anyio"
    advice = "Install pytest-asyncio or anyio, and mark the test with pytest.mark.asyncio or pytest.mark.anyio."
    pytest.fail(f"{request.fixturename} needs an async test. {advice}", pytrace=False)


def _client_of(target: Server | Cluster, request: pytest.FixtureRequest) -> Any:
    stack = request.getfixturevalue(f"_sextet_{_loop_of(request)}_stack")
    client = target.async_client()
    stack.push_async_callback(getattr(client, "aclose", None) or client.close)  # aclose() is from redis-py 5.0.1
    return client


@pytest.fixture
def sextet_async_client(sextet_server: Server, request: pytest.FixtureRequest) -> redis.asyncio.Redis:
    """A redis.asyncio.Redis client of sextet_server."""
    return _client_of(sextet_server, request)


@pytest.fixture
def sextet_async_cluster_client(sextet_cluster: Cluster, request: pytest.FixtureRequest) -> redis.asyncio.RedisCluster:
    """A redis.asyncio.RedisCluster client of sextet_cluster."""
    return _client_of(sextet_cluster, request)
