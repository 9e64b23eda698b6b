"""One machine's script for a tick or a period. job.cjs does the same."""

import os
import pathlib
import sys
import time

import holdfast

kind, machine, outage = sys.argv[1:]
if kind == "tick":
    job = holdfast.tick("job", "@yearly", attempts=2, wait=90)
else:
    job = holdfast.once("job", every=3600, attempts=2, wait=90)

pathlib.Path(machine + ".started").touch()
try:
    with job as lease:
        with open("runs", "a") as runs:
            print("attempt", lease.attempt, file=runs)
        while not os.path.exists(outage):
            time.sleep(0.1)
    print("result: done")
except holdfast.NotDueError:
    print("result: skipped")
