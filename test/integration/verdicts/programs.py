"""The Python programs of test/explore/explore-oracle.mjs."""

import json
import subprocess
import sys
import time
import warnings

import redis

import sextet


def limiter(server, variant):
    client = redis.Redis.from_url(server.url)
    client.set("hits", 5, ex=600)
    if variant == "bypassed relay":
        server.relay({"host": "127.0.0.1", "port": server.port})

    def hit():
        if variant != "broken":
            client.pipeline().incr("hits").expire("hits", 600, nx=True).execute()
        elif client.exists("hits"):
            client.incr("hits")
        else:
            client.set("hits", 1, ex=600)

    def test(run):
        run.together(hit)
        assert server.command("GET", "hits") == "6"
        assert server.command("TTL", "hits") > 0

    return sextet.explore(server, test, timeout=30)


def mail_task(url):
    from celery import Celery

    client = redis.Redis.from_url(url)

    @Celery(broker=url).task(name="mail")
    def mail():
        order = client.get("order")
        time.sleep(0.04)
        client.set("mail", order or "no order")

    return mail


def celery_job(server, variant):
    client, mail = redis.Redis.from_url(server.url), mail_task(server.url)
    steps = [lambda: client.set("order", 1), mail.delay]

    def order():
        for step in steps if variant == "fixed" else reversed(steps):
            step()

    def test(run):
        run.together(order)
        sent = server.command("GET", "mail")
        assert sent == "1", sent

    with subprocess.Popen([sys.executable, __file__, "worker", server.url], stdout=subprocess.DEVNULL) as worker:
        try:
            mail.delay()
            while not client.delete("mail"):
                assert worker.poll() is None, "The worker has ended"
                time.sleep(0.05)
            return sextet.explore(server, test, timeout=30, depth=1)
        finally:
            worker.terminate()


def search(program, variant):
    with sextet.start_server() as server, warnings.catch_warnings(record=True) as caught:
        try:
            summary = program(server, variant)
        except sextet.SextetError as error:
            return {"message": str(error), "failures": [each.case for each in error.failures]}
        return {**vars(summary), "hasWarned": any(str(each.message) == summary.text for each in caught)}


if __name__ == "__main__":
    name, argument = sys.argv[1:]
    if name == "worker":
        mail_task(argument).app.worker_main(["worker", "--pool=prefork", "--concurrency=2"])
    else:
        print("result:", json.dumps(search(globals()[name], argument)))
