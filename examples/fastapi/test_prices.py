import os

import pytest
from httpx2 import ASGITransport, AsyncClient
from prices import app, lifespan

from sextet import explore_async


@pytest.fixture
async def http(sextet_server, monkeypatch):
    monkeypatch.setenv("DATABASE_URL", sextet_server.relay(os.environ["DATABASE_URL"]))
    async with lifespan(app), AsyncClient(transport=ASGITransport(app), base_url="http://test") as client:
        yield client


@pytest.mark.anyio
async def test_the_cache_follows_an_update(sextet_server, http):
    async def read_during_update(run):
        await http.put("/prices/tea?cents=300")  # explore resets only Redis
        await run.together(lambda: http.get("/prices/tea"), lambda: http.put("/prices/tea?cents=400"))
        assert (await http.get("/prices/tea")).json() == 400, "the cache is stale"

    print((await explore_async(sextet_server, read_during_update)).text)
