"""Checks Celery with Redis as broker and result backend. Unacknowledged tasks wait in a sorted set."""

from celery import Celery, chain, chord
from celery.contrib.testing.worker import start_worker
from job import IS_LOST, URL, WAIT_SECONDS, double, lose_worker, prove

app = Celery("jobs", broker=URL, backend=URL)
app.conf.update(task_acks_late=True, worker_hijack_root_logger=False, worker_redirect_stdouts=False)

# A task that is not acknowledged within two seconds is redelivered. Workers check for such tasks every second.
IMPATIENT = {"visibility_timeout": 2, "unacked_restore_interval": 1, "unacked_restore_throttle": 1}

double = app.task(double)


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


def worker():
    return start_worker(app, pool="threads", concurrency=2, perform_ping_check=False, shutdown_timeout=WAIT_SECONDS)


def together():
    """Celery: a chain, a chord, and a delayed task"""
    with worker():
        results = [
            chain(add.s(1, 2), add.s(3), add.s(4)).apply_async(),
            chord([add.s(n, n) for n in range(20)])(total.s()),
            add.apply_async((2, 2), countdown=1),
        ]
        assert [result.get(timeout=WAIT_SECONDS) for result in results] == [10, 380, 4]


def another_worker():
    """Celery: another worker finishes a task whose worker was killed"""
    result = double.delay(21)
    lose_worker()
    app.conf.broker_transport_options = IMPATIENT
    with worker():
        assert result.get(timeout=WAIT_SECONDS) == 42


if __name__ == "__main__":
    if IS_LOST:
        app.worker_main(["worker", "--pool=solo", "--loglevel=ERROR"])
    prove(together, another_worker)
