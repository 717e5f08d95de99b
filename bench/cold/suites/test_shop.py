"""A test suite for the carts, sessions, stock, rankings and orders of a shop."""

import pytest

pytestmark = pytest.mark.parametrize("size", [1, 2, 3, 5, 10, 20, 50, 100])


def test_cart_counts_items(client, size):
    for item in range(size):
        client.hincrby("cart", f"item:{item % 7}", 2)
    assert sum(map(int, client.hvals("cart"))) == 2 * size


def test_sessions_have_a_ttl(client, size):
    for user in range(size):
        client.set(f"session:{user}", "token", ex=3600)
    assert [client.ttl(key) > 0 for key in set(client.scan_iter("session:*"))] == [True] * size


def test_purchase_takes_stock(client, size):
    def buy(pipe):
        left = int(pipe.get("stock"))
        pipe.multi()
        pipe.set("stock", left - 1).rpush("sold", left)

    client.set("stock", size)
    for _ in range(size):
        client.transaction(buy, "stock")
    assert (client.get("stock"), client.llen("sold")) == (b"0", size)


def test_ranking_has_the_best_seller_first(client, size):
    for item in range(size):
        client.zincrby("ranking", item, f"item:{item}")
    assert client.zrange("ranking", 0, 0, desc=True) == [b"item:%d" % (size - 1)]


def test_orders_are_delivered_once(client, size):
    client.xgroup_create("orders", "packers", mkstream=True)
    added = [client.xadd("orders", {"order": order}) for order in range(size)]
    [[_, entries]] = client.xreadgroup("packers", "first", {"orders": ">"})
    assert [entry_id for entry_id, _ in entries] == added
    assert client.xack("orders", "packers", *added) == size
