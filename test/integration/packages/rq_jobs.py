"""Checks RQ: jobs are hashes, queues are lists, results are streams, and running jobs are in a sorted set."""

import time
from operator import truediv

from job import IS_LOST, PORT, double, lose_worker, prove
from redis import Redis
from rq import Queue, Retry, SimpleWorker
from rq.registry import StartedJobRegistry

connection = Redis(port=PORT)


def work(queue):
    """Processes jobs until the queue is empty."""
    SimpleWorker([queue], connection=connection).work(burst=True, logging_level="CRITICAL")


def another_worker():
    """RQ: another worker finishes a job whose worker was killed"""
    queue = Queue("doubles", connection=connection)
    job = queue.enqueue(double, 21, retry=Retry(max=1))
    lose_worker()
    assert job.get_status() == "started", job.get_status()
    # A worker counts as lost after a minute and a half, so the cleanup is run with a later timestamp.
    StartedJobRegistry(queue=queue).cleanup(time.time() + 600)
    work(queue)
    assert job.return_value(refresh=True) == 42, job.get_status()


def one_after_another():
    """RQ: a job waits for its dependency, and does not run if that fails"""
    queue = Queue("sums", connection=connection)
    good, bad = queue.enqueue(truediv, 6, 3), queue.enqueue(truediv, 1, 0)
    after_good, after_bad = (queue.enqueue(truediv, 8, 2, depends_on=job) for job in (good, bad))
    work(queue)
    assert [job.return_value(refresh=True) for job in (good, after_good)] == [2, 4]
    assert [job.get_status() for job in (bad, after_bad)] == ["failed", "deferred"]
    assert "ZeroDivisionError" in bad.latest_result().exc_string


if __name__ == "__main__":
    if IS_LOST:
        work(Queue("doubles", connection=connection))
    prove(another_worker, one_after_another)
