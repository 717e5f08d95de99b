"""A Redis server and cluster for tests and development. The pytest fixtures are in pytest_sextet."""

from .errors import FailedCase, SextetError, SextetWarning
from .exploration import ExploreSummary, explore, explore_async
from .handles import Cluster, Server
from .start import start_cluster, start_server
from .together import ExploreContext

__all__ = [
    "Cluster",
    "ExploreContext",
    "ExploreSummary",
    "FailedCase",
    "Server",
    "SextetError",
    "SextetWarning",
    "explore",
    "explore_async",
    "start_cluster",
    "start_server",
]
