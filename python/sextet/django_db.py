"""Django gives each thread its own database connections, so each actor of together() opens new ones."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from typing import Any

NEEDS_TRANSACTIONAL_TEST = (
    "The test runs inside a Django transaction. Actors have their own connections, so they cannot see its rows, and "
    "their writes are not rolled back. Use the fixture transactional_db, django_db(transaction=True) or "
    "TransactionTestCase, and reset the rows at the start of the function."
)


def aliases_in_transaction() -> set[str]:
    return {each.alias for each in _open_connections() if each.in_atomic_block}


@contextlib.contextmanager
def closing_connections(in_transaction: set[str], warn: Callable[[str], None]) -> Iterator[None]:
    """Surrounds an actor. Open connections would fill the database server, and keep the test database in use."""
    try:
        yield
    finally:
        for each in _open_connections():
            if each.alias in in_transaction:
                warn(NEEDS_TRANSACTIONAL_TEST)
            each.close()


def _open_connections() -> list[Any]:
    """Leaves out a connection that the test shares between threads on purpose."""
    if "django.db" not in sys.modules or not sys.modules["django.conf"].settings.configured:
        return []
    connections = sys.modules["django.db"].connections.all()
    return [each for each in connections if each.connection is not None and not each.allow_thread_sharing]
