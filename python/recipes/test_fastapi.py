import os
from contextlib import asynccontextmanager

from fastapi import FastAPI
from fastapi.testclient import TestClient
from redis.asyncio import Redis


@asynccontextmanager
async def lifespan(app):
    async with Redis.from_url(os.environ["REDIS_URL"]) as app.state.redis:
        yield


app = FastAPI(lifespan=lifespan)


@app.post("/codes/{user}")
async def send_code(user: str):
    return {"sent": bool(await app.state.redis.set(f"code:{user}", 1, nx=True, ex=60))}


def test_one_code_per_minute(sextet_server):
    with TestClient(app) as http:
        assert http.post("/codes/alice").json() == {"sent": True}
        assert http.post("/codes/alice").json() == {"sent": False}
        sextet_server.advance(61)
        assert http.post("/codes/alice").json() == {"sent": True}
