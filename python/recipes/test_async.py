"""The async fixtures under both plugins. Warnings are errors, so a connection that stays open fails the run."""

import pytest


@pytest.mark.asyncio  # or pytest.mark.anyio
async def test_counter(sextet_async_client):
    assert await sextet_async_client.incr("visits") == 1


@pytest.mark.asyncio(loop_scope="session")
async def test_a_wider_loop(sextet_async_client):
    assert await sextet_async_client.incr("visits") == 1


@pytest.mark.anyio
@pytest.mark.sextet(tls=True, password="a@b", primaries=2, replicas=0)
async def test_anyio_with_tls(sextet_async_client, sextet_async_cluster_client):
    for client in [sextet_async_client, sextet_async_cluster_client]:
        assert [await client.incr(key) for key in "ab"] == [1, 1]


def test_a_synchronous_test_is_refused(request):
    with pytest.raises(pytest.fail.Exception, match="sextet_async_client needs an async test"):
        request.getfixturevalue("sextet_async_client")
