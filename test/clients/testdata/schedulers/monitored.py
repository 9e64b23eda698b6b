"""The app of beats.py under Sentry, whose check-ins go to a file."""

import sentry_sdk
from beats import app
from sentry_sdk.envelope import Envelope
from sentry_sdk.integrations.celery import CeleryIntegration


class FileTransport(sentry_sdk.Transport):
    def capture_envelope(self, envelope: Envelope) -> None:
        for check_in in (item.payload.json for item in envelope.items if item.type == "check_in"):
            with open("check-ins", "a") as file:
                print(check_in["monitor_slug"], check_in["check_in_id"], check_in["status"], file=file)


sentry_sdk.init(
    dsn="http://key@127.0.0.1/1",
    transport=FileTransport,
    integrations=[CeleryIntegration(monitor_beat_tasks=True)],
)


@app.task(name="shop.report")
def report() -> None:
    pass


@app.task(name="shop.poll")
def poll() -> None:
    pass
