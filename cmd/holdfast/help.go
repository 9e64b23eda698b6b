package main

const runHelp = `Run takes the lock NAME, runs COMMAND while it holds it, and releases it when
COMMAND ends. Whoever runs something under the same NAME in the same store waits
until then. COMMAND gets the standard streams, the terminal and all signals; it
is started directly, not by a shell. A second Ctrl-C kills it, unless it reads
key by key, as an editor, a shell or psql does: then the key is its own.

If the lock is lost, COMMAND and everything it started get TERM and then KILL.
When renewals fail, that happens before the lock expires. When the store itself
loses the lock, as in a failover, another holder may start first. What
COMMAND left running when it ended by itself goes on, without the lock.

COMMAND finds HOLDFAST_NAME and HOLDFAST_TOKEN in its environment: hand the token
to what the lock protects, and let that refuse smaller ones. HOLDFAST_HELD lists
all locks around it, so that a nested run of the same NAME just runs: without a
lock of its own, and so without --max-hold, --at-least and the like.

--wait is for the lock. A store that does not answer at the start is an error at
once (exit code 69), and COMMAND does not run.

One at a time is not once: a job that takes 10 ms and is started in three places
runs three times, one after the other. With --no-wait and --at-least it runs once.

Exit codes, unless COMMAND ends by itself, with a code of its own or 128+n for
signal n:
   64  a flag, a value or the name is wrong
   69  the store cannot be reached
   74  the lock is held, and --wait passed      (--held-exit replaces both;
   75  the lock is held, and --no-wait given     --held-exit 0 makes it a success)
   76  the lock was lost, or --max-hold passed: COMMAND may be half done
   77  the store refused
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n ended the wait; COMMAND never started

With --on-lost warn COMMAND goes on without the lock, and its own exit code
counts. --max-hold ends it in any case. While a run is stopped (Ctrl-Z) nothing
renews the lock: it is lost after the TTL.

With --json each line on standard error is an object with time, event and, where
they apply, name, token, holder {host, pid, program, label, owner, since,
resting}, pid, signal, code, waited and held in seconds, and message. The events
are waiting, acquire_failed, acquired, nested, started, signal, renewed_late,
renewal_failed, subscription_down, subscription_up, given_back, lost, exited,
released, held, warning and error.`

const runExamples = `  # only one backup at a time; the second waits for the first
  holdfast run backup -- ./backup.sh

  # from several crontabs at once: one of them runs it, the others do nothing
  holdfast run --no-wait --at-least 1m --held-exit 0 --quiet report -- ./report.sh

  # wait for at most ten minutes; end a hung migration after an hour
  holdfast run --wait 10m --max-hold 1h migrate -- ./migrate up

  # shell syntax needs a shell
  holdfast run nightly -- sh -c 'make clean && make all'

  # one at a time on all machines; HOLDFAST_STORE may hold the URL instead
  holdfast run --store redis://redis.example import -- ./import

  # one lock for all users of this machine, or in a folder of your own
  holdfast run --system disk -- fsck /dev/sdb1
  holdfast run --store sqlite:/srv/app/locks import -- ./import`

const lsHelp = `Ls lists who holds which lock in a store, ordered by name: where the holder runs,
its label or program, since when, how much of its TTL is left, how many clients
wait, and the fencing token. A narrow terminal cuts the end off; holdfast show
NAME has everything. In a PATTERN * stands for any text and ? for any character.

In Redis a lock is listed a second after it was taken, and only if its holder uses
Holdfast; of a client that holds more than 1,000 these are the oldest. holdfast show
NAME finds the others too.

A lock is held; or revoked: an operator took it away, and the holder has not let
go yet; or resting: nobody works, and --at-least has not passed.

With --json each hold is one line on standard output, an object with name, kind,
state, token, holder as in holdfast help run, fingerprint, until, left in seconds,
and waiters. What is absent is unknown, or without end.

Exit codes: 0, also if nothing is held; 64 a flag or value is wrong; 69 the store
cannot be reached; 77 the store refused.`

const lsExamples = `  holdfast ls
  holdfast ls 'invoice:*'
  holdfast ls --store redis://redis.example
  holdfast ls --json | jq -r 'select(.holder.host == "web-1").name'`

const showHelp = `Show tells everything about the lock NAME and who holds it. With --json it is one
line as of holdfast ls, with store and scope: who shares that store, or its URL.

Exit codes:
    0  somebody holds it
   64  a flag, a value or the name is wrong
   66  nobody holds it
   69  the store cannot be reached
   77  the store refused`

const showExamples = `  holdfast show backup
  holdfast show --system disk
  holdfast show --json backup
  holdfast show -- -name-with-a-hyphen`

const unlockHelp = `Unlock takes the lock NAME away from its holder: for a job that hangs, or for a
lock whose holder is gone while its TTL is long. It shows the holder and asks; then
it takes the lock from that holder and from nobody else, even if the lock changes
hands meanwhile. Without a terminal write --yes, or name the hold by --owner and
--token, which the refusal and holdfast show print.

The holder is told to stop: holdfast run ends its command, with exit code 76, and in
a program the lease's context ends. The lock stays taken until the holder has let it
go, and at the latest until its TTL, so that nobody enters while it still works. A
program that does not use Holdfast is not told, and goes on.

With --now the lock is free at once. Another may enter while the old holder still
works: write it only if you know that nobody does.

With --json standard output gets the hold that was taken, as from show. Its state is
revoked while the name is not free, and free from then on.

Exit codes:
    0  it was taken away
   64  a flag, a value or the name is wrong; or there is nobody to ask
   66  nobody holds it
   69  the store cannot be reached
   75  another holds it than was shown or named, or the answer was no: left alone
   77  the store refused`

const unlockExamples = `  holdfast unlock backup
  holdfast unlock --yes backup
  holdfast unlock --owner 9f86d081884c7d65 --token 1764543210 backup
  holdfast unlock --now backup      # its machine is gone for good, I looked`

const doctorHelp = `Doctor looks at a store for what will lose or refuse locks, before that happens:
settings, and the state that the store is in. It says what can happen, and the very
line to change. It changes nothing itself, but for a lock named holdfast:doctor,
which it takes, renews and releases.

A finding is CRITICAL if locks are lost or refused as things are; a WARNING if the
next fault does it, such as a restart; unchecked if this user may not look. With
--json each is one line, an object with check, severity, node, found, risk, remedy,
and settings, a list of {where, line}.

Exit codes, of which the first four are those of monitoring plugins:
    0  all is fine
    1  a warning
    2  something critical
    3  nothing worse than that something could not be checked
   64  a flag or value is wrong
   69  the store cannot be reached
   77  the store refused`

const doctorExamples = `  holdfast doctor --store redis://redis.example
  holdfast doctor --quiet                 # from cron: silent while all is fine
  holdfast doctor --json | jq -r 'select(.severity == "critical").found'`
