package runcmd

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

const electHelp = `Elect campaigns in the election NAME and runs COMMAND while it is the leader.
Start it on several machines: one runs COMMAND, and the others wait to take
over. The leader publishes --value, which holdfast leader NAME prints.

If the leader loses its lock, COMMAND and its descendants get SIGTERM and then
SIGKILL, as in holdfast run. A second later elect campaigns again, and it starts
COMMAND anew when it is elected. holdfast unlock NAME has the same effect, so it
passes the lead to a waiting candidate.

When COMMAND exits by itself, elect resigns and exits with its code. Signals go
to COMMAND; one that arrives during a campaign ends elect. After SIGTERM, SIGINT
or SIGQUIT, elect does not campaign again.

The store must be reachable at the start. After that, elect outlasts any outage.

COMMAND gets the terminal and the environment that holdfast help run describes.
HOLDFAST_TOKEN is greater in each term. With --json, elect prints the events of
run, and the event campaigning before each further campaign.

Elect exits with the code of COMMAND (128+n if signal n killed it), or with:
   64  invalid flag, value or name, or an outer run holds NAME
   69  the store is unreachable at the start
   76  the lock was lost while COMMAND was exiting or being stopped
   77  the store refused the request, or NAME has another kind
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n canceled the campaign`

const electExamples = `  # Run one scheduler among all machines.
  holdfast elect --store redis://redis.example scheduler -- ./scheduler

  # Publish an address, and look it up elsewhere.
  holdfast elect --value 10.0.0.7:8080 api -- ./server
  curl "http://$(holdfast leader api)/status"

  # Take over within about five seconds if the leader's machine fails.
  holdfast elect --ttl 5s scheduler -- ./scheduler`
