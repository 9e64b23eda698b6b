package cli

// Help texts must fit 80 columns.

const runHelp = `Run acquires the lock NAME, runs COMMAND, and releases the lock when COMMAND
exits. Other runs with the same NAME and store wait until then.

Runs with --shared are readers: they hold the lock together, while any other run
holds it alone. A run that waits for readers holds back the readers that arrive
after it. --write is like a plain run, but also excludes the read-write locks of
Redisson and Curator. Both flags imply --fair, and neither works with
--at-least, on a redlock:// store or in Redis's string layout.

With --limit N, the lock is a semaphore: up to N runs hold it at once, and the
rest wait in order of arrival. A run with --permits K counts as K of them. All
runs of the NAME must give the same N. --limit does not work with --shared,
--write or --at-least, or on a redlock:// store.

With --also, run holds up to 100 locks together, and starts COMMAND only when it
has all. It acquires them in byte order, so such runs cannot deadlock each
other, and holds the earlier ones while it waits. The loss of any one counts as
a lost lock. --also does not work with --shared, --write, --limit or --at-least.

As in flock(1), the -- is optional if the line is unambiguous, and -n, -w, -E,
-c, -s and -x work. NAME is not a file, and does not exclude flock itself.
Durations look like 500ms, 30s, 5min, 1h30m or 1d.

COMMAND is started directly, without a shell. It gets the standard streams, the
terminal and all signals. A second Ctrl-C kills it, unless it is an interactive
program such as an editor, a shell or psql; these handle Ctrl-C themselves.
Processes that COMMAND leaves behind when it exits continue without the lock.

Signals go to the process group of COMMAND, or with --no-group-signals to
COMMAND alone. If COMMAND ends after a signal, its other processes get
--kill-grace to exit and are then killed, before the lock is released. If run
itself is killed, a watchdog process kills them at once. Daemons are spared.

If the lock is lost, COMMAND and its descendants get SIGTERM and then SIGKILL.
When renewals fail, that happens before the lock expires. When the store itself
loses the lock, as in a failover, another holder may start first. With
--on-lost warn, COMMAND keeps running and its exit code is used, but --max-hold
still applies. A suspended run loses its lock after the TTL.

A lock alone does not make a job run only once: a short job started on three
machines runs three times in turn. With --every, run skips COMMAND and exits
with 0 if a run of NAME started within that period, less a tenth (at most 1m).
It says so only on a terminal or with --json. A run counts even if it fails.
holdfast show NAME prints the last run. --every does not work with --shared,
--write, --limit, --also, --at-least or --fair, or on a redlock:// store.

Runs with --fair get the lock in their order of arrival. Use it for all runs of
a NAME, because others may pass them. A redlock:// store does not support it.

Nested runs that wait for each other's locks are in a deadlock. After about ten
seconds, they and holdfast ls report it. Of the waiting runs that have
--break-deadlock, the last to arrive then exits with 71. The flag has no effect
on an outer run, which does not wait.

--wait also waits for a store that is unreachable or full. Without it, run fails
immediately if the store is in that state at the start.

The default store is embedded and local to this user and machine. In a container
it prints a warning; pass --store sqlite: to use it without the warning.

Environment of COMMAND:
  HOLDFAST_NAME    The lock name.
  HOLDFAST_TOKEN   The fencing token of NAME. Send it with each read and write,
                   so that the resource can reject tokens below the highest it
                   has seen.
  HOLDFAST_TOKENS  The tokens of NAME and of each --also, in the order given and
                   separated by spaces. In a script: set -- $HOLDFAST_TOKENS
  HOLDFAST_HELD    All enclosing locks. A nested run of the same NAME uses the
                   outer lock and ignores lock flags such as --max-hold. The
                   lock lasts until all such runs end. They do not take turns.
                   Inside a run with --shared, they must use --shared too.
                   With --limit, each nested run acquires its own permits.
                   With --also, outer runs must hold all of its names or none.

Run exits with the code of COMMAND (128+n if signal n killed it), or with:
   64  invalid flag, value or lock name, or a nested run could deadlock
   69  the store is unreachable
   71  --break-deadlock ended the wait; COMMAND did not start
   74  the lock is held and --wait expired
   75  the lock is held and --no-wait was given
   76  the lock was lost or --max-hold expired; COMMAND may be incomplete
   77  the store refused the request, or NAME has another kind or --limit
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n canceled the wait; COMMAND did not start
--held-exit replaces 74 and 75. Use --held-exit 0 to treat them as success.

With --json, each message on standard error is an object with time, event and,
where they apply, name, token, holder {host, pid, program, label, owner, since,
resting}, pid, signal, code, waited and held (both in seconds), kind, readers,
writer_waiting, reserved, permits, permits_in_use, limit, holders,
waiters_ahead, due, deadlock (see holdfast help ls) and message. The events are
waiting, acquire_failed, deadlocked, acquired, nested, started, signal,
renewed_late, renewal_failed, subscription_down, subscription_up, given_back,
lost, exited, released, held, skipped, warning and error. With --also, each lock
has its own acquired, nested and released events.`

const runExamples = `  # Run one backup at a time; a second run waits for the first.
  holdfast run backup -- ./backup.sh

  # Run a job from only one of several hourly crontabs.
  holdfast run --every 1h report -- ./report

  # The same on a redlock:// store, which does not support --every.
  holdfast run --no-wait --at-least 1m --held-exit 0 --quiet report -- ./report

  # Wait up to ten minutes, and terminate a hung import after an hour.
  holdfast run --wait 10m --max-hold 1h import -- ./import.sh

  # Deploy in the order in which the runs began to wait.
  holdfast run --fair deploy -- ./deploy

  # Build in parallel, but never while the cache is being cleaned.
  holdfast run --shared cache -- ./build
  holdfast run cache -- ./clean-cache

  # Run at most four encoders at once. A large file counts as two.
  holdfast run --limit 4 encoders -- ./encode small.mov
  holdfast run --limit 4 --permits 2 encoders -- ./encode large.mov

  # Hold two locks together.
  holdfast run db:orders --also db:archive -- ./move-old-orders

  # Use a shell for shell syntax.
  holdfast run nightly -- sh -c 'make clean && make all'

  # Lock across machines, with a redis://, postgres://, mysql://, zookeeper://
  # or etcd:// URL. It can also be set in HOLDFAST_STORE.
  holdfast run --store redis://redis.example import -- ./import

  # Share a lock among all users of this machine, or choose its directory.
  holdfast run --system disk -- fsck /dev/sdb1
  holdfast run --store sqlite:/srv/app/locks import -- ./import`

const lsHelp = `Ls lists the held locks in a store, sorted by name. Each row shows the holder's
host, pid and label or program, the time of the acquire, the remaining TTL, the
number of waiting clients, the kind (mutex, read, write or permit) and the
fencing token. The readers of a lock share one row, which gives their number.
A semaphore has one row, which gives the permits in use and the limit. Rows are
truncated to fit the terminal; holdfast show NAME prints all fields and all
holders. In PATTERN, * matches any text and ? matches one character.

The column NOTE appears if a lock is detached (see holdfast help acquire), or is
that of a leader or of run --every. With --all, ls also lists what is not held:
each closed latch with its count, and the last run of each run --every. For a
run, STATE is its outcome and LEFT is the time until the next one is due.

NOTE says "deadlock" if the holder waits for a lock whose holder in turn waits
for this one. A warning then names all processes in the cycle.

On Redis, a lock is listed one second after it is acquired, and only if its
holder uses Holdfast. A PATTERN without * and ? finds any lock. If a server of a
cluster is down, ls lists the locks on the others and exits with 69.

States:
  held     the lock is in use
  revoked  the lock was revoked, but the holder has not released it yet
  resting  the lock was released, but is reserved until --at-least has passed

With --json, each hold is one line on standard output: an object with name,
kind, state, token, holder (see holdfast help run), fingerprint, until, left (in
seconds), waiters, key, foreign, session (on ZooKeeper) and, in a quorum, votes
and unsure. A semaphore's holds also have permits, permits_in_use and limit.
A leader's hold has leader {value, token, host, pid}, and that of run --every
has last_run {outcome, details, started, took, period, due, token, host, pid}.
A hold in a deadlock has deadlock, a list of {host, pid, program, label, owner,
holds, waits_for, kind, since, nested_pid}.
The holder of a detached lock has detached. The lines that --all adds have name,
kind (latch, once or election), state, and count, last_run or leader.
Unknown or unlimited fields are omitted.

Exit codes:
    0  success, even if no lock is held
   64  invalid flag or value
   69  the store is unreachable
   77  the store refused the request`

const lsExamples = `  holdfast ls
  holdfast ls 'invoice:*'
  holdfast ls --all
  holdfast ls --store redis://redis.example
  holdfast ls --json | jq -r 'select(.holder.host == "web-1").name'`

const showHelp = `Show prints the state of the lock NAME, its holders, and then the first 1,000
waiters in order. Waiters that have no place in the store's queue are not
listed. A lock that nobody holds can be reserved for a waiter that is stopped or
has just died. Show then names that waiter, lists the queue and exits with 66.
For a semaphore, it prints the limit and the permits of each holder and waiter.

Show also prints a leader's value, the count of a closed latch, and the last run
of run --every with its outcome and when the next is due. A latch or a finished
run is not a held lock, so the exit code is then 66.

With --json, it prints the same objects as ls, with two more fields: store (the
kind of store) and scope (its URL, or an embedded store's user and directory).
If there are waiters, the first object has queue, a list of {kind, client,
foreign, permits}, where client is like holder. For a reserved lock, the error
event on standard error has that list. It also has the last_run or the count of
a name that is not held.

Exit codes:
    0  the lock is held
   64  invalid flag, value or lock name
   66  the lock is not held
   69  the store is unreachable
   77  the store refused the request`

const showExamples = `  holdfast show backup
  holdfast show --system disk
  holdfast show --json backup
  holdfast show -- -name-with-a-hyphen`

const unlockHelp = `Unlock revokes the lock NAME. Use it when a job hangs, or when the holder of a
lock with a long TTL has died. It shows the holder and asks for confirmation. If
the holder changes in the meantime, nothing is revoked. Without a terminal, use
--yes, or select the hold with the --owner and --token that show prints.

The holder is asked to stop: holdfast run terminates its command and exits with
code 76, and a program that uses the library sees its lease end. The lock stays
held until the holder releases it or the TTL expires, so the holder has time to
stop. A holder that does not use Holdfast is not notified and keeps running.

If the lock has readers or is a semaphore, unlock revokes all holders that it
finds, or the one that --owner or --token selects. Later ones are not affected.

With --now, the lock is freed immediately. Another process may acquire it while
the old holder is still running, so use --now only if that holder has stopped.

Unlock changes nothing that has the format of no known lock library, such as an
application's string in Redis. If it is a lock, add --unrecognized.

If NAME is a closed latch, unlock opens it, and its waiters proceed. With
--reset, it forgets the last run of run --every, so that the next one is due,
and revokes nothing. Both need confirmation; --token can select the run.

With --json, each revoked hold is printed to standard output as by ls. Its state
is "revoked" while the hold lasts, and "free" otherwise. For a reader, the field
readers is the number of readers that still hold the lock. For a semaphore,
permits_in_use is the number of permits that are still held. A latch or a run
is printed as by ls --all, with the state "open" or "forgotten".

Exit codes:
    0  the lock was revoked, the latch opened or the run forgotten
   64  invalid flag, value or lock name, or no terminal for confirmation
   66  the lock is not held, or --reset found no run
   69  the store is unreachable
   75  not revoked: the holder has changed, or you declined
   77  the store refused the request, or NAME may hold other data than a lock`

const unlockExamples = `  holdfast unlock backup
  holdfast unlock --yes backup
  holdfast unlock --owner 9f86d081884c7d65 --token 1764543210 backup
  holdfast unlock --now backup      # the holder's machine is known to be down
  holdfast unlock --reset report    # let run --every run again in this period`

const doctorHelp = `Doctor checks a store's settings and state for problems that could lose or
refuse locks. It explains each risk and prints the setting to change. Its only
write is to acquire, renew and release a few locks named holdfast:doctor*.

Severities:
  CRITICAL   locks can be lost or refused in the current state
  WARNING    a fault, such as a restart, would lose or refuse locks
  unchecked  this user lacks the permission to run the check

With --json, each finding is one line: an object with check, severity, node,
found, risk, remedy and settings, a list of {where, line}.

Exit codes (0 to 3 follow the convention of monitoring plugins):
    0  all checks passed
    1  at least one warning
    2  at least one critical finding
    3  some checks could not run
   64  invalid flag or value
   69  the store is unreachable
   77  the store refused the request`

const doctorExamples = `  holdfast doctor --store redis://redis.example
  holdfast doctor --quiet           # for cron: no output if all checks pass
  holdfast doctor --json | jq -r 'select(.severity == "critical").found'`

const serveHelp = `Serve runs a web console for a store. It shows the locks with their holders and
waiters, deadlocks, and the findings of holdfast doctor. It starts even if the
store is unreachable, which it logs, and runs until it gets SIGINT or SIGTERM.

Access needs a token. Serve prints a login link with a random one to standard
output. To choose the token, set HOLDFAST_CONSOLE_TOKEN to at least 16
characters; it is never printed. Programs send it in the header
"Authorization: Bearer TOKEN".

The console is read-only unless --allow-revoke is given. Each revoke is logged
to standard error. By default only this machine can connect. With another
--listen address, use --tls-cert and --tls-key, or a proxy that provides TLS.
The two files are read once, at the start.

With --demo, serve ignores HOLDFAST_STORE and shows example workers on a memory
store, three of them in a deadlock. Revoking is allowed, and the workers return.

Paths for programs:
  /api/v1/locks  the locks as JSON
  /metrics       metrics of the whole store, for Prometheus
  /healthz       a health check, which needs no token

Exit codes:
    0  a signal stopped the server
    1  the link could not be written
   64  invalid flag, value, token or TLS file
   69  the address is in use or not available`

const serveExamples = `  holdfast serve --demo
  holdfast serve --store redis://redis.example --allow-revoke

  # Serve other machines, with a token that outlasts a restart.
  export HOLDFAST_CONSOLE_TOKEN=$(cat /etc/holdfast/token)
  holdfast serve --listen :7420 --tls-cert cert.pem --tls-key key.pem`
