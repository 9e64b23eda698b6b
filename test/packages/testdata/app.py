"""Find the lock "busy" held in the given store, and print a token for another one."""

import sys

import holdfast

locks = holdfast.connect(sys.argv[1])
try:
    with locks.lock("busy", wait=0):
        sys.exit("a second holder")
except holdfast.HeldError:
    with locks.lock("free") as lease:
        print(lease.token)
