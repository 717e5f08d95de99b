"""Replacements for RedisContainer and AsyncRedisContainer of the package `testcontainers`. They need no Docker."""

from __future__ import annotations

import os
import shlex
from typing import TYPE_CHECKING, Any, NoReturn

import redis
import redis.asyncio

from .errors import SextetError
from .handles import Server
from .start import start_server

if TYPE_CHECKING:
    from typing_extensions import Self

__all__ = ["AsyncRedisContainer", "RedisContainer"]

PROGRAMS = {"redis-server", "redis-stack-server", "valkey-server"}
#: The variables from which the images of Redis Stack and Valkey take arguments.
ARGUMENT_VARIABLES = ["REDIS_ARGS", "VALKEY_EXTRA_FLAGS"]


class RedisContainer:
    """A server that behaves like `image`. Further keyword arguments are options of start_server()."""

    def __init__(
        self, image: str = "redis:latest", port: int = 6379, password: str | None = None, **kwargs: Any
    ) -> None:
        self._server: Server | None = None
        self.image = image
        self.port = port
        self.password = password
        self.ports: dict[int, int | None] = {}
        self.env: dict[str, str] = {}
        self.with_exposed_ports(port, *kwargs.pop("ports", None) or [])
        self.with_envs(**kwargs.pop("env", None) or {})
        self.with_command(kwargs.pop("command", None) or [])
        self._options = kwargs

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"sextet's {type(self).__name__} has no '{name}', because it runs no Docker container. "
            "Remove the call, or use get_client(), with_command() or the attribute 'server'."
        )

    def with_command(self, command: str | list[str]) -> Self:
        self._config = _directives(command)
        return self

    def with_env(self, key: str, value: str) -> Self:
        if key not in ARGUMENT_VARIABLES:
            advice = f"Use {', '.join(ARGUMENT_VARIABLES)}, with_command() or the argument 'password'."
            raise SextetError(f"The variable {key!r} would have no effect. {advice}", "UNSUPPORTED")
        self.env[key] = value
        return self

    def with_envs(self, **variables: str) -> Self:
        for key, value in variables.items():
            self.with_env(key, value)
        return self

    def with_bind_ports(self, container: str | int, host: str | int | None = None) -> Self:
        self.ports[_port_number(container)] = None if host is None else _port_number(host)
        return self

    def with_exposed_ports(self, *ports: str | int) -> Self:
        for port in ports:
            self.with_bind_ports(port)
        return self

    def start(self) -> Self:
        if self._server is not None:
            raise SextetError("The container is already running. Call stop() first.", "UNSUPPORTED")
        config = {**_directives(" ".join(self.env.values())), **self._config, **self._options.get("config", {})}
        # These describe the inside of a container. The server stays on its own port of the loopback interface.
        config = {name: value for name, value in config.items() if name not in ("bind", "port")}
        options = {"like": self.image, "port": self.ports[_port_number(self.port)], "password": self.password or None}
        self._server = start_server(**{**options, **self._options, "config": config})
        return self

    def stop(self, force: bool = True, delete_volume: bool = True) -> None:
        """Stops the server. Its data is in memory, so there is no volume to keep."""
        server, self._server = self._server, None
        if server is not None:
            server.close()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def server(self) -> Server:
        """The running server, with its clock and faults."""
        if self._server is None:
            raise SextetError("The container is not running. Call start() or use a with block.", "NOT_RUNNING")
        return self._server

    def get_container_host_ip(self) -> str:
        return self.server.host

    def get_exposed_port(self, port: str | int) -> int:
        if _port_number(port) != _port_number(self.port):
            raise SextetError(f"Nothing listens on the container's port {port}. Use {self.port}.", "INVALID_ARGUMENT")
        return self.server.port

    def get_client(self, **kwargs: Any) -> redis.Redis:
        return redis.Redis(**{**self._client_options(), **kwargs})

    def _client_options(self) -> dict[str, Any]:
        return {"host": self.server.host, "port": self.server.port, "password": self.password, **self.server._ssl()}


class AsyncRedisContainer(RedisContainer):
    def __init__(
        self, image: str = "redis:latest", port_to_expose: int = 6379, password: str | None = None, **kwargs: Any
    ) -> None:
        super().__init__(image, port_to_expose, password, **kwargs)

    async def get_async_client(self, **kwargs: Any) -> redis.asyncio.Redis:
        client = redis.asyncio.Redis(**{**self._client_options(), **kwargs})
        return await client.initialize()


def _port_number(port: str | int) -> int:
    return int(str(port).removesuffix("/tcp"))


def _directives(command: str | list[str]) -> dict[str, list[str]]:
    """Converts a command line of redis-server to the option `config`."""
    words = shlex.split(command) if isinstance(command, str) else list(command)
    if words and os.path.basename(words[0]) in PROGRAMS:
        del words[0]
    lines: list[list[str]] = []
    for word in words:
        if word.startswith("--") and word.strip("- "):
            lines.append(word[2:].split())
        elif lines:
            lines[-1].append("'" + word.replace("'", "\\'") + "'")
        else:
            problem = f"The command must have the form 'redis-server --name value ...', but it has {word!r}"
            raise SextetError(problem, "UNSUPPORTED")
    config: dict[str, list[str]] = {}
    for name, *values in lines:
        config.setdefault(name.lower(), []).append(" ".join(values))
    return config
