"""The process of a private agent, which ends with this program."""

import contextlib
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import urllib.parse
from typing import Any

from ._agent import Agent, encode, program
from ._clock import now
from ._errors import Error, UnavailableError
from ._green import unpatched
from ._threads import Latch, in_background, sleep

_START_LIMIT = 60.0
_EXIT_LIMIT = 5.0
_MAX_OUTPUT = 1 << 20
_MAX_REASON = 200


def find_command() -> str:
    if command := os.getenv("HOLDFAST_COMMAND", "").strip():
        return os.path.abspath(command) if os.path.dirname(command) else command
    name = "holdfast.exe" if sys.platform == "win32" else "holdfast"
    packaged = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", name)
    if os.path.isfile(packaged) and not os.access(packaged, os.X_OK):
        with contextlib.suppress(OSError):  # Some installers and archives drop the permission.
            os.chmod(packaged, os.stat(packaged).st_mode | 0o111)
    if found := shutil.which(packaged) or shutil.which(name):
        return os.path.abspath(found)
    raise UnavailableError(
        f"the command holdfast was not found in HOLDFAST_COMMAND, at {packaged} or on the PATH; "
        "install the wheel of holdfast-locks for this system",
        "no_agent",
    )


def _reason(output: bytearray, url: str) -> str:
    """Return the first line of a crash, without any URL, or any password or parameter of the store's."""
    line = output.decode(errors="replace").strip().partition("\n")[0]
    line = re.sub(r"\S*(://|@)\S*", "...", line[: 10 * _MAX_REASON])
    user = url.partition("//")[2].rpartition("@")[0]
    secrets = {*user.split(":", 1), *re.findall(r"=([^&]+)", url)}
    secrets |= {urllib.parse.unquote(secret) for secret in secrets}
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        line = re.sub(rf"(?<![^\W_]){re.escape(secret)}(?![^\W_])", "...", line)
    line = "".join(filter(str.isprintable, line))[:_MAX_REASON]
    return line and f": {line}"


class PrivateAgent:
    """The agent exits at the end of its input, so only this process may keep that pipe open."""

    def __init__(self, url: str, label: str, folder: str | None) -> None:
        command = find_command()
        options: dict[str, Any] = {"start_new_session": True}  # Signals to the program's group must miss it.
        if sys.platform == "win32":
            options = {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW}
        try:
            reader, self._input = os.pipe()
            self._pipe: os.stat_result | None = os.fstat(self._input)
            try:
                self._process: subprocess.Popen[bytes] = unpatched(subprocess).Popen(
                    [command, "agent", "--private"],
                    stdin=reader,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    cwd=folder,
                    **options,
                )
            except BaseException:
                self._close_input()
                raise
            finally:
                os.close(reader)
        except OSError as error:
            source = " from HOLDFAST_COMMAND" if os.getenv("HOLDFAST_COMMAND", "").strip() else ""
            raise UnavailableError(f"cannot start {command}{source}: {error.strerror}", "no_agent") from None
        try:
            self.agent = self._greet(command, url, label)
        except BaseException:
            self.stop()
            raise

    def _greet(self, command: str, url: str, label: str) -> Agent:
        answered = Latch()
        with contextlib.suppress(RuntimeError):  # No thread is left.
            in_background(lambda: None if answered.wait(_START_LIMIT) else self._kill())
        try:
            with contextlib.suppress(OSError):  # If it has exited, its output or its code says why.
                os.write(self._input, encode({"store": url, "label": label, **program()}) + b"\n")
            answer, other = self._read_answer()
        finally:
            answered.open()
        if "url" in answer:
            return Agent(answer["url"], answer["token"], lambda: self._process.poll() is not None)
        if answer:
            raise (Error if answer["code"] == "invalid" else UnavailableError)(
                answer["error"], answer["code"]
            )
        code = self._wait(_EXIT_LIMIT)
        if not code:
            problem = "did not answer as an agent; set HOLDFAST_COMMAND to Holdfast's command"
        else:
            problem = f"has exited with code {code} before it was ready{_reason(other, url)}"
        raise UnavailableError(f"{command} {problem}", "no_agent")

    def _kill(self) -> None:
        """Kill the whole group. If the command is a script, its child would keep the output open."""
        if sys.platform != "win32":
            with contextlib.suppress(OSError):
                os.killpg(self._process.pid, signal.SIGKILL)
        self._process.kill()

    def _read_answer(self) -> tuple[dict[str, Any], bytearray]:
        """Return the agent's answer, which is empty if there is none, and what it has written before.

        Its standard error shares the pipe, so that it cannot fill up unread. Later writes just fail.
        """
        assert self._process.stdout
        other = bytearray()
        with self._process.stdout as output:
            while len(other) < _MAX_OUTPUT and (line := output.readline(_MAX_OUTPUT)):
                with contextlib.suppress(ValueError):
                    fields = json.loads(line[line.index(b"{") :])
                    if {"url", "token"} <= fields.keys() or {"code", "error"} <= fields.keys():
                        return fields, other
                other += line
        return {}, other

    def stop(self) -> None:
        """End the process, and wait for it."""
        self._close_input()
        if self._wait(_EXIT_LIMIT) is None:
            self._process.kill()
            self._wait()

    def dismiss(self) -> None:
        """Let the process end when it has finished its work."""
        self._close_input()
        with contextlib.suppress(RuntimeError):  # No thread is left to reap it.
            in_background(self._wait)

    def _wait(self, limit: float = math.inf) -> int | None:
        """Return the exit code, or None after some seconds. Popen.wait suits only some kinds of threads."""
        start = now()
        while (code := self._process.poll()) is None and now() < start + limit:
            sleep(min(0.001 + (now() - start) / 10, 0.1))
        return code

    def disown(self) -> None:
        """Leave the agent to the parent of this forked process."""
        self._close_input()
        self._process.returncode = 0

    def _close_input(self) -> None:
        pipe, self._pipe = self._pipe, None
        with contextlib.suppress(OSError):  # The program may have closed the descriptor, and reused it.
            if pipe and os.path.samestat(pipe, os.fstat(self._input)):
                os.close(self._input)
