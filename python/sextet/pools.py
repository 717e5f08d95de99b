"""Makes the actors of together() take turns at a BlockingConnectionPool that is too small for all of them.

Such a pool is not fair: an actor that returns a connection nearly always gets it back before a waiting one wakes up.
The other order happens in production, but no delay of a command or a reply can cause it.
"""

from __future__ import annotations

import contextlib
import functools
import sys
from collections.abc import Callable, Iterator
from typing import Any


@contextlib.contextmanager
def taking_turns(
    actor_count: int, current_actor: Callable[[], object], others: Callable[[], Any], *, is_async: bool
) -> Iterator[None]:
    """Calls `others` whenever an actor comes back for a connection. `current_actor` returns None for other callers."""
    pool_class = getattr(sys.modules.get("redis.asyncio" if is_async else "redis"), "BlockingConnectionPool", None)
    if pool_class is None:
        yield
        return
    original = pool_class.get_connection
    served: set[object] = set()

    def must_give_way(pool: Any) -> bool:
        actor = current_actor()
        if actor is None or pool.max_connections >= actor_count:
            return False
        is_back = actor in served
        served.add(actor)
        return is_back

    def in_thread(pool: Any, *args: object, **options: object) -> Any:
        if must_give_way(pool):
            others()
        return original(pool, *args, **options)

    async def in_task(pool: Any, *args: object, **options: object) -> Any:
        if must_give_way(pool):
            await others()
        return await original(pool, *args, **options)

    pool_class.get_connection = functools.wraps(original)(in_task if is_async else in_thread)
    try:
        yield
    finally:
        pool_class.get_connection = original
