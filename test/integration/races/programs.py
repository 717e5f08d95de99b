"""The Python programs of pairs.mjs and correct.mjs. Each imports its own package, as no other is installed."""

import contextlib
import json
import sys
import time
from functools import partial

import redis

import sextet


def connect(target):
    if isinstance(target, sextet.Cluster):
        return redis.RedisCluster.from_url(target.nodes[0].url)
    return redis.Redis.from_url(target.url)


def thread_worker(connection):
    """RQ's time limits use signals, which only the main thread may handle."""
    from rq import SimpleWorker

    class ThreadWorker(SimpleWorker):
        def death_penalty_class(self, *_args, **_options):
            return contextlib.nullcontext()

    return ThreadWorker(["default"], connection=connection)


def queues_child(target):
    from rq import Queue

    producer, consumer = Queue(connection=connect(target)), Queue(connection=connect(target))

    def test(run):
        parent = producer.enqueue("os.getpid")
        worker = thread_worker(consumer.connection)
        job, queue = worker.dequeue_job_and_maintain_ttl(None)
        child, _ = run.together(
            lambda: producer.enqueue("os.getpid", depends_on=parent), lambda: worker.perform_job(job, queue)
        )
        assert child.id in producer.job_ids, "the child is not queued"

    return test


def keeps_message(target):
    from kombu import Connection

    def test(run):
        with Connection(target.url) as first, Connection(target.url) as second:
            mine, other = first.SimpleQueue("mail"), second.SimpleQueue("mail")
            mine.put("hello")
            run.together(mine.get_nowait().requeue, other.queue.get)
            assert target.command("LLEN", "mail") + target.command("HLEN", "unacked") == 1, "the message is lost"

    return test


def counter_expires(target):
    from django.conf import settings

    if not settings.configured:
        settings.configure()
    from django_redis.cache import RedisCache

    cache = RedisCache(target.url, {})

    def visit():
        with contextlib.suppress(ValueError):
            cache.incr("visits")

    def test(run):
        cache.set("visits", 1, 60)
        run.together(visit)
        assert target.command("TTL", ":1:visits") != -1, "no TTL"

    return test


def window_expires(target):
    from limits.storage import RedisStorage

    storage = RedisStorage(target.url)

    def test(run):
        run.together(lambda: storage.incr("user", 60))
        assert target.command("TTL", "user") != -1, "no TTL"

    return test


def counts_under_lock(target):
    client = connect(target)

    def increment():
        with client.lock("lock", timeout=30, sleep=0.005):
            client.set("count", int(client.get("count") or 0) + 1)

    def test(run):
        run.together(increment, increment)
        assert target.command("GET", "count") == "2"

    return test


def stream_workers(target):
    client = connect(target)

    def work(name):
        [(_, [(entry, fields)])] = client.xreadgroup("senders", name, {"mail": ">"}, count=1, block=30_000)
        client.xack("mail", "senders", entry)
        return fields[b"to"]

    def produce():
        for name in "ab":
            client.xadd("mail", {"to": name})

    def test(run):
        client.xgroup_create("mail", "senders", mkstream=True)
        *sent, _ = run.together(partial(work, "first"), partial(work, "second"), produce)
        assert sorted(sent) == [b"a", b"b"]
        assert client.xpending("mail", "senders")["pending"] == 0

    return test


def rq_workers(target):
    from rq import Queue

    queue = Queue(connection=connect(target))

    def work(worker):
        job, source = worker.dequeue_job_and_maintain_ttl(30)
        worker.perform_job(job, source)
        return job.id

    def test(run):
        jobs = [queue.enqueue("os.getpid") for _ in range(2)]
        done = run.together(*(partial(work, thread_worker(queue.connection)) for _ in jobs))
        assert sorted(done) == sorted(job.id for job in jobs)
        assert all(job.is_finished for job in jobs)

    return test


def search(start, is_cluster, options):
    """Returns the same fields as `search` of run.mjs."""
    with sextet.start_cluster() if is_cluster else sextet.start_server() as target:
        test = start(target)
        runs = []

        def counted(run):
            runs.append(False)
            test(run)
            runs[-1] = True

        began_at = time.monotonic()
        try:
            result = {"text": sextet.explore(target, counted, timeout=30, **options).text, "hasPassed": True}
        except sextet.SextetError as error:
            result = {"text": str(error), "failed": error.failures[0].case if error.failures else None}
        return {**result, "runs": runs, "ms": (time.monotonic() - began_at) * 1000}


if __name__ == "__main__":
    name, is_cluster, options, count = json.loads(sys.argv[1])
    print("results:", json.dumps([search(globals()[name], is_cluster, options) for _ in range(count)]))
