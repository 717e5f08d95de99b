"""A Django project in one file. One view queues a Celery task, and another serves its cached result."""

import os

import django
from celery import Celery
from django.conf import settings
from django.core.cache import cache
from django.http import JsonResponse
from django.urls import path

REDIS_URL = os.environ["REDIS_URL"]

settings.configure(
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=["testserver"],
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": REDIS_URL}},
)
django.setup()
celery = Celery("shop", broker=REDIS_URL, backend=REDIS_URL)


@celery.task
def build_report(amounts):
    cache.set("report", {"total": sum(amounts)}, timeout=3600)


def request_report(request):
    task = build_report.delay([int(amount) for amount in request.POST.getlist("amount")])
    return JsonResponse({"task": task.id}, status=202)


def latest_report(request):
    report = cache.get("report")
    return JsonResponse(report) if report else JsonResponse({}, status=404)


urlpatterns = [path("reports", request_report), path("reports/latest", latest_report)]
