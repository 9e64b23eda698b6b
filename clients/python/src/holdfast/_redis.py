"""Fencing one Redis command, with the keys and the script of Go's redisfence. It imports no library."""

import contextlib
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from ._block import cancellation_deferred
from ._errors import Error
from ._redis_script import CHECKED_SCRIPT, PLAIN_COMMANDS, PLAIN_SCRIPT
from ._stale import stale_error

if TYPE_CHECKING:
    from ._lease import Lease

Argument = str | bytes | bytearray | memoryview | int | float

_HASH_TAG = re.compile(rb"[^{]*\{[^}]+\}")
_STALE = re.compile(r"HFSTALE (\d+)")
_OTHER_KEYS = "HFKEYS "
_EXACT_LIMIT = 2**53  # Lua's numbers are floats.


class FencedCommand:
    """One command for one client. Each call sends the whole script, which is never unknown to a server."""

    def __init__(self, lease: Lease, client: Any, command: str, key: str | bytes, *args: Argument) -> None:
        if lease._kind == "permit":
            raise Error("a fence would reject valid holders of a semaphore; use a lock", "invalid")
        if len(lease.tokens) > 1:
            remedy = "nest a lock for each name, and fence each key with the lease of its own lock"
            raise Error(f"a Redis command cannot be fenced with several names; {remedy}", "invalid")
        if hasattr(client, "execute") and hasattr(client, "execute_command"):
            raise TypeError("a pipeline would hide a stale token until it is executed; pass its client")
        if not (hasattr(client, "eval") and hasattr(client, "get_encoder")):
            raise TypeError(
                "the first argument must be a Redis or RedisCluster of redis-py, as from Sentinel.master_for"
            )
        self._lease, self._client, self._command, self._args = lease, client, command, args
        encode = client.get_encoder().encode
        self._key = bytes(encode(key))
        self._hash = token_key(self._key)
        self._script = PLAIN_SCRIPT if bytes(encode(command)).upper() in PLAIN_COMMANDS else CHECKED_SCRIPT

    def run(self) -> Any:
        if hasattr(self._client, "__aenter__"):
            raise TypeError("this Redis client is asynchronous; await lease.fence_redis_async")
        with self._refusals():
            return _exact(self._send())

    async def run_async(self) -> Any:
        if not hasattr(self._client, "__aenter__"):
            raise TypeError("this Redis client is synchronous; call lease.fence_redis")
        with self._refusals(), cancellation_deferred():  # Only the reply tells whether it has run.
            return _exact(await self._send())

    def _send(self) -> Any:
        lease = self._lease
        lease.check()  # There is no check afterwards, because the command has then run.
        name = lease.name.encode()  # The client may have another encoding than Go's UTF-8.
        fence = (name, lease.token, "r" if lease._kind == "read" else "w")
        return self._client.eval(self._script, 2, self._key, self._hash, self._command, *self._args, *fence)

    @contextlib.contextmanager
    def _refusals(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            if str(error).startswith(_OTHER_KEYS):
                raise Error(str(error).removeprefix(_OTHER_KEYS), "invalid") from None
            if not (stale := _STALE.match(str(error))):
                raise
            record = f"the hash {self._hash.decode(errors='backslashreplace')!r}"
            raise stale_error(self._lease.name, self._lease.token, int(stale[1]), record) from None


def token_key(key: bytes) -> bytes:
    """Return the name of the hash with the tokens for a key. It is a stored format."""
    return key + b":hf:fence" if _HASH_TAG.match(key) else b"{" + key + b"}:hf:fence"


def _exact(reply: Any) -> Any:
    values = reply if isinstance(reply, list) else [reply]
    if any(isinstance(value, int) and abs(value) >= _EXACT_LIMIT for value in values):
        raise Error(
            "the command has run, but Redis rounds a script's integers from 2^53 on; read the value as text",
            "inexact",
        )
    return reply
