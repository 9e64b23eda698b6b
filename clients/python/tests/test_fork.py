"""Children that are forked in C, without Python's hooks, as by uWSGI."""

import subprocess
import sys
import textwrap
import unittest

PRELUDE = """
import ctypes, json, os, queue, signal, sys, threading, time, traceback
import holdfast

# Such a fork fails while another thread asks for the interpreter's lock, so keep them from asking.
sys.setswitchinterval(60)
holdfast._renewer.PERIOD = holdfast._hold.PERIOD = 60

def in_child(work):
    time.sleep(0.1)  # The parent's threads come to rest.
    if (child := ctypes.PyDLL(None).fork()) == 0:
        signal.alarm(30)
        try:
            work()
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0

def lock_for_good(*mutexes):
    def keep():
        for mutex in mutexes:
            mutex.acquire()
        taken.set()
        time.sleep(600)

    taken = threading.Event()
    threading.Thread(target=keep, daemon=True).start()
    taken.wait()
"""


class UnannouncedForks(unittest.TestCase):
    def run_with_each_agent(self, program):
        for locks in ("holdfast", "holdfast.connect('memory:')"):
            with self.subTest(locks):
                text = f"{PRELUDE}\nlocks = {locks}\n{textwrap.dedent(program)}"
                subprocess.run([sys.executable, "-c", text], check=True, timeout=120)

    def test_threads_of_a_child_lock_and_renew_without_the_parents_connections(self):
        self.run_with_each_agent("""
            with locks.lock("fork:start") as first:
                pass
            sessions, barrier = [], threading.Barrier(8)

            def one():
                barrier.wait()
                with locks.lock("fork:job") as lease:
                    sessions.append(lease._sessions[0])

            def work():
                holdfast._fork.at_fork(lambda: time.sleep(0.05))  # All threads arrive during the reset.
                threads = [threading.Thread(target=one) for _ in range(8)]
                [thread.start() for thread in threads]
                [thread.join() for thread in threads]
                assert len(sessions) == 8 and len(set(sessions)) == 1 and first._sessions[0] not in sessions
                with locks.lock("fork:job") as lease:
                    hold = lease._holds[0]
                    hold.deadline -= 10
                    deadline, hold.renew_at = hold.deadline, 0
                    sessions[0].renewer._alarm.ring()
                    while hold.deadline == deadline:
                        time.sleep(0.01)

            in_child(work)
        """)

    def test_no_first_call_of_a_child_needs_an_inherited_mutex(self):
        self.run_with_each_agent("""
            lock = locks.lock(f"fork:{os.getpid()}", ttl=600)
            lease = lock.__enter__()
            store, renewer = lease._store, lease._sessions[0].renewer
            lock_for_good(store._mutex, renewer._mutex, lease._holds[0]._mutex, holdfast._block._mutex)
            in_child(lambda: locks.lock("fork:other").acquire().release())
            in_child(lambda: locks.holders("fork:other"))
            in_child(lambda: holdfast.connect("memory:").close())
            in_child(getattr(locks, "close", int))
            in_child(lambda: lock.__exit__(None, SystemExit(), None))
            os._exit(0)
        """)

    def test_threads_of_a_child_can_wait_on_the_stacks_of_the_parents_idle_threads(self):
        self.run_with_each_agent("""
            with locks.lock("fork:start"):
                pass

            def fill_stack():
                json.loads("[" * 500 + "]" * 500)
                barrier.wait()

            def work():
                threads = [threading.Thread(target=fill_stack) for _ in range(barrier.parties)]
                [thread.start() for thread in threads]
                [thread.join() for thread in threads]
                for inbox in [queue.SimpleQueue() for _ in range(1000)]:  # They cover the table of waiters.
                    (thread := threading.Thread(target=inbox.get)).start()
                    inbox.put(None)
                    thread.join()

            barrier = threading.Barrier(4)
            in_child(work)
        """)

    def test_python_and_the_c_library_have_the_functions_for_the_reset_of_waiters(self):
        program = """if True:
            import contextlib, holdfast
            contextlib.suppress = lambda *_: contextlib.nullcontext()  # A missing one is silent otherwise.
            holdfast._fork._forget_waiters_at_each_fork()
        """
        subprocess.run([sys.executable, "-c", program], check=True, timeout=120)
