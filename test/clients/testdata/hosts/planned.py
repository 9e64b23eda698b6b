"""Work whose attempts end as a test has planned."""

import os
import pathlib
import signal

import holdfast


def attempt():
    """Add the lease's token to the file attempts, and do what the next word of the file plan says."""
    with open("attempts", "a") as file:
        print(holdfast.current_lease().token, file=file)
    made = len(pathlib.Path("attempts").read_text().split())
    action = pathlib.Path("plan").read_text().split()[made - 1]
    if action == "fail":
        raise ConnectionError("planned")
    if action == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
