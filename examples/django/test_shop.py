import pytest
from celery.contrib.testing.worker import start_worker
from django.test import Client


@pytest.fixture
def celery(sextet_server):
    import shop  # reads REDIS_URL, which sextet_server has set

    with start_worker(shop.celery, perform_ping_check=False, shutdown_timeout=60):
        yield shop.celery


def test_report_is_cached_for_an_hour(sextet_server, celery):
    browser = Client()
    response = browser.post("/reports", {"amount": [3, 4]})
    celery.AsyncResult(response.json()["task"]).get(timeout=60)
    assert browser.get("/reports/latest").json() == {"total": 7}

    sextet_server.advance(3601)
    assert browser.get("/reports/latest").status_code == 404
