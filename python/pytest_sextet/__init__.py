"""pytest fixtures for a Redis server and cluster. The fixtures are in plugin.py."""

from .bridge import SextetError
from .handles import Cluster, Server

__all__ = ["Cluster", "Server", "SextetError"]
