"""Searches for leaks in RQ jobs that keep no result, and prints the report."""

import time

from redis import Redis
from rq import Queue, Worker

import sextet


class LingeringWorker(Worker):
    """Its child outlives the job until the next heartbeat, like one that flushes a log before it exits."""

    def perform_job(self, job, queue):
        result = super().perform_job(job, queue)
        time.sleep(1.5)
        return result


with sextet.start_server() as server:
    queue = Queue(connection=Redis(port=server.port))

    def work():
        queue.enqueue("os.getpid", result_ttl=0)
        worker = LingeringWorker([queue], connection=queue.connection, job_monitoring_interval=1)
        worker.work(burst=True, logging_level="ERROR")

    try:
        print(sextet.explore(server, work, leaks=5, timeout=60).text)
    except sextet.SextetError as error:
        print(error)
