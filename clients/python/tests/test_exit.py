"""Calls while the interpreter exits, when other threads no longer run."""

import subprocess
import sys
import tempfile
import textwrap
import unittest

import holdfast

PRELUDE = """
import atexit, os, sys, threading
import holdfast

locks = holdfast.connect(sys.argv[1])

class AtTheEnd:
    def __init__(self, work):
        self.work = work

    def __del__(self):
        self.work()
        os.write(1, b"done")

def postpone_all_batches():
    reply = holdfast._agent.Reply(202, {})
    holdfast._agent.Agent.batch = eval("lambda *_: [reply]", {"reply": reply})
"""


class Exits(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.url = f"sqlite:{folder.name}/locks"

    def run_program(self, program):
        command = [sys.executable, "-c", PRELUDE + textwrap.dedent(program), self.url]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual((result.returncode, result.stdout), (0, "done"), result.stderr)
        self.assertNotIn("Traceback", result.stderr)

    def test_slow_release_in_a_finalizer_ends(self):
        self.run_program("""
            last = AtTheEnd(locks.lock("k").acquire().release)
            postpone_all_batches()
        """)

    def test_finalizer_needs_no_mutex_of_a_stopped_thread(self):
        self.run_program("""
            lease = locks.lock("k").acquire()
            last = AtTheEnd(lease.release)
            for owner in (lease._store, lease._holds[0], lease._sessions[0].renewer):
                (thread := threading.Thread(target=owner._mutex.acquire)).start()
                thread.join()
        """)

    def test_wait_in_a_finalizer_ends(self):
        self.run_program("""
            def wait():
                try:
                    locks.lock("k", wait=0.2).acquire()
                except holdfast.HeldError:
                    lease.release()
                    locks.close()

            lease, last = locks.lock("k").acquire(), AtTheEnd(wait)
        """)

    def test_first_lock_works_in_a_finalizer_and_in_atexit(self):
        for when in ("last = AtTheEnd(run)", "atexit.register(lambda: AtTheEnd(run) and None)"):
            with self.subTest(when):
                self.run_program(f"""
                    def run():
                        with locks.tick({when!r}, "@yearly"):
                            pass

                    {when}
                """)
                with holdfast.connect(self.url) as locks:
                    self.assertRaises(holdfast.NotDueError, locks.tick(when, "@yearly").__enter__)
