"""The script "holdfast" of a wheel, which runs the command in this package."""

import os
import signal
import subprocess
import sys


def main() -> int:
    command = os.path.join(os.path.dirname(__file__), "bin", "holdfast")
    if sys.platform == "win32":
        signal.signal(signal.SIGINT, lambda *_: None)  # The command gets Ctrl-C too, and decides.
        return subprocess.call([command + ".exe", *sys.argv[1:]])
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, which a program would inherit.
        signal.signal(number, signal.SIG_DFL)
    os.execv(command, ["holdfast", *sys.argv[1:]])
