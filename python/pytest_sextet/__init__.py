"""pytest fixtures for a Redis server and cluster. The fixtures are in plugin.py."""

from .bridge import FailedCase, SextetError
from .exploration import ExploreSummary, explore
from .handles import Cluster, Server

__all__ = ["Cluster", "ExploreSummary", "FailedCase", "Server", "SextetError", "explore"]
