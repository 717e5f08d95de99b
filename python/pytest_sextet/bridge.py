"""Keeps `from pytest_sextet.bridge import SextetError` working."""

from sextet.errors import SextetError

__all__ = ["SextetError"]
