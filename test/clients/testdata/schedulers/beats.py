"""The manual's app, with a clock and a fate that the test controls. Each message names its tick."""

import os
import signal
from datetime import datetime, timedelta
from typing import Any

from celery.signals import before_task_publish
from shop import app

import holdfast

app.conf.broker_url = os.environ["BROKER"]
skew = timedelta(seconds=float(os.environ["SKEW"]))
app.now = lambda: datetime.now(app.timezone) + skew + timedelta(minutes=os.path.exists("a minute later"))


@before_task_publish.connect
def name_the_tick(sender: str, headers: dict[str, Any], **_: object) -> None:
    tick = holdfast.current_lease().tick
    headers.update(tick=int(tick.timestamp()), pid=os.getpid())
    for fate in ("SIGKILL", "SIGTERM"):
        if sender == "shop.poll" and os.path.exists(fate):
            os.remove(fate)
            with open(f"{fate}.victim", "w") as file:
                print(headers["tick"], os.getpid(), file=file)
            signal.raise_signal(getattr(signal, fate))
