"""pytest fixtures for a Redis server and cluster (plugin.py). This package also exports the API of `sextet`."""

from sextet import *  # noqa: F403
from sextet import __all__ as __all__
