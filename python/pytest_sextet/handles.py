"""Keeps `from pytest_sextet.handles import Server` working."""

from sextet.handles import Cluster, Handle, Server

__all__ = ["Cluster", "Handle", "Server"]
