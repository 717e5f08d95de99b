"""test_races.py runs these tests with Django's settings."""

import pytest
from django.contrib.contenttypes.models import ContentType
from django.db import connections

from sextet import SextetError, explore


def search(server, client):
    ContentType.objects.create(model="order")
    used = []

    def actor():
        used.append(connections["default"])
        client.set("order", ContentType.objects.get(model="order").pk)

    explore(server, lambda run: run.together(actor))
    return used


def test_the_db_fixture_gets_advice(db, sextet_server, sextet_client):
    with pytest.raises(SextetError, match=r"(?s)DoesNotExist.*transactional_db"):
        search(sextet_server, sextet_client)


def test_only_actors_with_a_query_cause_a_warning(db, sextet_server, sextet_client):
    explore(sextet_server, lambda run: run.together(lambda: sextet_client.get("k")))
    with pytest.warns(UserWarning, match="transactional_db"):
        explore(sextet_server, lambda run: run.together(lambda: sextet_client.set("k", ContentType.objects.count())))


def test_the_connections_of_actors_are_closed(transactional_db, sextet_server, sextet_client):
    assert {each.connection for each in search(sextet_server, sextet_client)} == {None}
