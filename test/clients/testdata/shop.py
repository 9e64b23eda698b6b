"""A Django site and a Celery worker, whose work needs its locks until after a signal to stop."""

import os
import pathlib
import signal
import time

import celery.signals
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

import holdfast

locks = holdfast.connect(os.environ["HOLDFAST_STORE"])
worker = celery.Celery("shop", broker=os.getenv("BROKER"))


@celery.signals.worker_process_init.connect
def leave_sigterm_to_the_master(**_):
    """With or without locks, SIGTERM would raise SystemExit in the task of a forked worker."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)


@worker.task
def work():
    with locks.lock("k", ttl=600):
        pathlib.Path("started").touch()
        while not os.path.exists("signaled"):
            time.sleep(0.02)
        time.sleep(1)
        with locks.lock("other", ttl=600):
            pass
    pathlib.Path("finished").touch()


def view(request):
    work()
    return HttpResponse()


urlpatterns = [path("", view)]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"])
site = get_wsgi_application()
with locks.lock("start"):  # The forked workers inherit an agent that is not theirs.
    pass
