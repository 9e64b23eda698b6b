"""A Django project around exports.py, which the test copies from the Python recipes."""

import logging
import os

import celery
import exports
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.urls import path

logging.basicConfig(level=logging.INFO)
app = celery.Celery(broker=os.environ["BROKER"])
app.conf.task_annotations = {"*": {"default_retry_delay": 0.1}}
urlpatterns = [path("", exports.start_export)]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"])
site = get_wsgi_application()
