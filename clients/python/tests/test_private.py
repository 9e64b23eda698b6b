"""connect, and the private agent that it starts from the command on the PATH."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import holdfast


def process(client):
    return client._own._process._process


class PrivateAgents(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.url = f"sqlite:{self.folder}/locks"

    def test_clients_of_a_url_share_an_agent_until_the_last_use(self):
        with holdfast.connect(self.url) as first, holdfast.connect(self.url) as second:
            self.assertIsNone(first._own.session)
            lease = first.lock("k").acquire()
            agent = process(first)
            self.assertIs(process(second), agent)
        self.assertRaisesRegex(holdfast.Error, "closed", first.lock("k").acquire)
        self.assertIsNone(agent.poll())
        lease.release()
        agent.wait(60)

    def test_module_uses_the_store_of_the_environment_without_an_agent(self):
        with holdfast.connect(self.url) as locks, locks.lock("k"):
            self.addCleanup(locks._own.close)
            with mock.patch.dict(os.environ, HOLDFAST_AGENT="", HOLDFAST_STORE=self.url):
                self.assertIsNone(holdfast.lock("k").try_acquire())
            holdfast.lock("k", wait=15).acquire().release()  # The shared agent has another store.

    def test_killed_agent_is_replaced_and_its_lease_stays_exclusive(self):
        with holdfast.connect(self.url) as locks:
            lease = locks.lock("k", ttl=600).acquire()
            process(locks).kill()
            self.assertIsNone(locks.lock("k").try_acquire())
            with self.assertLogs("holdfast"):
                lease.release()

    def test_leases_end_with_a_store_in_memory(self):
        with holdfast.connect("memory:") as locks:
            lease = locks.lock("k").acquire()
            process(locks).kill()
            locks.lock("k").acquire().release()
            self.assertRaises(holdfast.LostError, lease.release)

    def test_forked_child_starts_its_own_agent(self):
        with holdfast.connect(self.url) as locks, locks.lock("k"):
            parents = process(locks).pid
            if (child := os.fork()) == 0:
                try:
                    os._exit(locks.lock("k").try_acquire() is not None or process(locks).pid == parents)
                finally:
                    os._exit(2)
            self.assertEqual(os.waitpid(child, 0)[1], 0)

    def test_forked_child_does_not_keep_its_parents_agent_alive(self):
        with holdfast.connect(self.url) as locks, locks.lock("k"):
            pipe = locks._own._process._input
            if (child := os.fork()) == 0:
                os._exit(os.path.exists(f"/dev/fd/{pipe}"))
            self.assertEqual(os.waitpid(child, 0)[1], 0)

    def test_descriptors_that_the_program_has_closed_and_reused_are_left_alone(self):
        program = """if True:
            import holdfast, os, socket, sys
            locks = holdfast.connect(sys.argv[1])
            locks.lock("k").acquire().release()
            os.closerange(3, 100)
            pairs = [socket.socketpair() for _ in range(8)]
            locks._own._process._process.wait(60)
            locks.lock("k").acquire().release()
            for one, other in pairs:
                one.send(b"x"), other.send(b"y")
                assert (one.recv(9), other.recv(9)) == (b"y", b"x")
        """
        subprocess.run([sys.executable, "-c", program, self.url], check=True, timeout=120)

    def command(self, script):
        path = self.folder / "command"
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o700)
        return mock.patch.dict(os.environ, HOLDFAST_COMMAND=str(path))

    def test_crash_at_the_start_gives_its_reason_but_no_secret(self):
        url = "redis://user:p%40ss@127.0.0.1:1?token=t0ken"
        crash = f"echo 'fatal error: out of memory {url} p@ss t0ken' >&2; seq 50000 >&2; exit 2"
        with self.command(crash), holdfast.connect(url) as locks:
            with self.assertRaises(holdfast.UnavailableError) as caught:
                locks.lock("k").acquire()
        self.assertRegex(
            str(caught.exception), r"code 2 before it was ready: fatal error: out of memory[ .]*$"
        )

    def test_start_ends_although_a_child_of_the_command_hangs(self):
        survived = self.folder / "survived"
        with self.command(f"(sleep 10; touch {survived}); true"), holdfast.connect(self.url) as locks:
            with mock.patch("holdfast._private._START_LIMIT", 0.2):
                self.assertRaises(holdfast.UnavailableError, locks.lock("k").acquire)
        self.assertFalse(survived.exists())

    def test_agent_that_writes_to_its_standard_error_starts(self):
        noise = "seq 50000 >&2; echo '{}' >&2; printf unfinished >&2"
        with self.command(f'{noise}; exec holdfast "$@"'), holdfast.connect(self.url) as locks:
            with locks.lock("k") as lease:
                self.assertGreater(lease.remaining(), 0)

    def test_failed_start_gives_its_cause_and_is_tried_again(self):
        with holdfast.connect("nosuch://user:secret@127.0.0.1:1") as locks:
            with self.assertRaises(holdfast.Error) as caught:
                locks.lock("k").acquire()
        self.assertEqual(caught.exception.code, "invalid")
        self.assertNotIn("secret", str(caught.exception))
        with holdfast.connect("memory:") as locks:
            for variables, message in [
                ({"HOLDFAST_COMMAND": str(self.folder / "none")}, "from HOLDFAST_COMMAND"),
                ({"HOLDFAST_COMMAND": "", "PATH": str(self.folder)}, "HOLDFAST_COMMAND.*bin/holdfast.*PATH"),
            ]:
                with mock.patch.dict(os.environ, variables):
                    self.assertRaisesRegex(holdfast.UnavailableError, message, locks.lock("k").acquire)
            locks.lock("k").acquire().release()
        self.assertRaises(TypeError, holdfast.connect, None)
        self.assertRaises(holdfast.Error, holdfast.connect, " ")
