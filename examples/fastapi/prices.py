"""Prices in Postgres, cached in Redis."""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import asyncpg
from fastapi import FastAPI, HTTPException
from redis.asyncio import Redis


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    pool = asyncpg.create_pool(os.environ["DATABASE_URL"], min_size=2)
    async with pool as app.state.db, Redis.from_url(os.environ["REDIS_URL"]) as app.state.redis:
        await pool.execute("CREATE TABLE IF NOT EXISTS prices (item text PRIMARY KEY, cents int NOT NULL)")
        yield


app = FastAPI(lifespan=lifespan)


@app.get("/prices/{item}")
async def get_price(item: str) -> int:
    # A reader that an update has overtaken stores its old price under a version that nobody reads any more.
    key = f"price:{item}:{int(await app.state.redis.get(f'version:{item}') or 0)}"
    if (cached := await app.state.redis.get(key)) is not None:
        return int(cached)
    cents = await app.state.db.fetchval("SELECT cents FROM prices WHERE item = $1", item)
    if cents is None:
        raise HTTPException(404)
    await app.state.redis.set(key, cents, ex=3600)
    return cents


@app.put("/prices/{item}")
async def set_price(item: str, cents: int) -> None:
    upsert = "INSERT INTO prices VALUES ($1, $2) ON CONFLICT (item) DO UPDATE SET cents = $2"
    await app.state.db.execute(upsert, item, cents)
    await app.state.redis.incr(f"version:{item}")
