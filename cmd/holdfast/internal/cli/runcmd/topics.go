package runcmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "kinds", Short: "Readers, semaphores, several locks at once, and fair order", Text: kindsTopic},
	{Name: "schedule", Short: "Running a job once per tick under another scheduler", Text: scheduleTopic},
	{Name: "attempts", Short: "Repeating a scheduled job that failed or crashed", Text: attemptsTopic},
	{Name: "every", Short: "Keeping a minimum gap between the starts of a job", Text: everyTopic},
	{Name: "signals", Short: "How the command is started, signaled and stopped", Text: signalsTopic},
	{Name: "lost-lock", Short: "What happens to the command when its lock is lost", Text: lostLockTopic},
	{Name: "environment", Short: "The fencing token and the other variables of the command", Text: environmentTopic},
	{Name: "nesting", Short: "Runs inside other runs, and deadlocks between them", Text: nestingTopic},
	{Name: "events", Short: "The events that --json prints to standard error", Text: eventsTopic},
	{Name: "flock", Short: "Using run in place of flock(1)", Text: flockTopic},
	{Name: "elections", Short: "How a leader is stopped and replaced", Text: electionsTopic},
}

const kindsTopic = `Runs with --shared are readers: they hold the lock together, while any other run
holds it alone. A run that waits for readers holds back the readers that arrive
after it. --write is like a plain run, but also excludes the read-write locks of
Redisson and Curator. Both flags imply --fair, and neither works with
--at-least, on a redlock:// store or in Redis's string layout.

With --limit N, the lock is a semaphore: up to N runs hold it at once, and the
rest wait in order of arrival. A run with --permits K counts as K of them. All
runs of the NAME must give the same N. --limit does not work with --shared,
--write or --at-least, or on a redlock:// store.

With --also, run holds up to 100 locks together, and starts COMMAND only when it
has all. It waits for them in byte order, so such runs cannot deadlock each
other, and holds the earlier ones while it waits. The loss of any one counts as
a lost lock. --also does not work with --shared, --write, --limit or --at-least.

Runs with --fair get the lock in their order of arrival. Use it for all runs of
a NAME, because others may pass them. A redlock:// store does not support it.

--no-wait never overtakes a queue of waiters, so the run can fail although the
lock is free.

--limit can be 10,000, and --permits 1,000. --limit 1 is a semaphore too, so it
does not mix with plain runs. A nested run with --limit can wait forever, so
prefer one run with --permits. If a lock of --also is lost, the other locks stay
held until COMMAND has ended.

Examples:
  # Build in parallel, but never while the cache is being cleaned.
  holdfast run --shared cache -- ./build
  holdfast run cache -- ./clean-cache

  # Run at most four encoders at once. A large file counts as two.
  holdfast run --limit 4 encoders -- ./encode small.mov
  holdfast run --limit 4 --permits 2 encoders -- ./encode large.mov

  # Hold two locks together.
  holdfast run db:orders --also db:archive -- ./move-old-orders

  # Deploy in the order in which the runs began to wait.
  holdfast run --fair deploy -- ./deploy`

const scheduleTopic = `A lock alone does not make a job run only once: a short job started on three
machines runs three times in turn. With --schedule, COMMAND runs once per tick,
the instant for which it was scheduled. Cron, a systemd timer or a Kubernetes
CronJob still starts the run on each machine; give all the same schedule.
holdfast cron starts the jobs itself, and needs the schedule only once.

SPEC is a cron expression in quotes: five fields, six with the second first, or
@hourly, @daily, @weekly, @monthly or @yearly. Its time zone is the machine's or
that of TZ, unless it starts with CRON_TZ=ZONE, and must be the scheduler's.
A start belongs to the latest tick, or to the next one if it is early by at most
a tenth of the gap and a minute.

If the tick has succeeded or is running, run skips COMMAND and exits with 0, or
with --skip-exit. It says so only on a terminal or with --json. If the tick has
failed, run exits with 73; see holdfast help attempts. A paused job is skipped
too, with a message. run warns, even with --quiet, if a tick was missed or
overtaken, or if the start is far from its tick.

run exits with 77 if the tick has run with another program or schedule, if a
machine in another zone has just run the job, or if a clock is wrong.

holdfast jobs NAME prints the last runs. --schedule does not work with --every,
--shared, --write, --limit, --also, --at-least or --fair, or on redlock://.

Examples:
  # Run a job from only one of several hourly crontabs.
  holdfast run --schedule '0 * * * *' report -- ./report

  # Machines in several zones start a job at 02:30 in Berlin.
  holdfast run --schedule 'CRON_TZ=Europe/Berlin 30 2 * * *' backup -- ./backup

  # On a redlock:// store, use a minimum hold instead.
  holdfast run --no-wait --at-least 1m --held-exit 0 --quiet report -- ./report`

const attemptsTopic = `With --attempts N, all machines together run COMMAND up to N times per tick or
period, until it exits with 0. Each run makes at most one attempt, so the next
needs another machine or another start. COMMAND must be safe to repeat.

A run that finds an attempt running stands by. It takes over if that attempt
fails or its machine dies, and skips if it succeeds. If --wait, the next tick or
the end of the period comes first, it exits with 74. With --no-wait, it exits
with 75 after three seconds.

Any exit after a forwarded SIGTERM or SIGINT counts as interrupted, even 0. Add
--finishes-on-stop if COMMAND completes its work first.

A run that finds the attempts used up exits with 73. A COMMAND that could not be
started uses no attempt. holdfast unlock --reset NAME makes the job due again.

holdfast cron repeats an attempt by itself, also on the same replica. To repeat
one of its jobs once more, use holdfast jobs --run, because a reset only erases
the failure.

Examples:
  # If the first machine fails, let a second one finish the job.
  holdfast run --schedule @daily --attempts 2 backup -- ./backup.sh`

const everyTopic = `With --every, run skips COMMAND if a run of NAME started within that period,
less a tenth (at most 1m). One late start thus delays the next, so use
--schedule for a job that cron or a timer starts.

A skipped run exits with 0, or with --skip-exit, and says so only on a terminal
or with --json. Without --attempts, it does so even if the last run failed.
A paused job is skipped too. If the last run was of another program, run exits
with 77.
holdfast show NAME prints the last runs. --every does not work with --schedule,
--shared, --write, --limit, --also, --at-least or --fair, or on redlock://.

The period can be one second to 366 days. You can switch from --every to
--schedule one machine at a time.

Examples:
  # Refresh an index before a build, but at most once an hour.
  holdfast run --every 1h index -- ./refresh-index`

const signalsTopic = `COMMAND is started directly, without a shell. It gets the standard streams, the
terminal and all signals. A second Ctrl-C kills it, unless it is an interactive
program such as an editor, a shell or psql; these handle Ctrl-C themselves.

If COMMAND leaves processes in the background, run holds the lock until they
end. Their exit codes do not count. If COMMAND has failed, run stops them. If it
has succeeded, they get a minute, or until --max-hold if that is given. Run then
stops them and exits with 76, so end a script with wait for longer work. They
get SIGTERM, and SIGKILL after --kill-grace. Signals and a lost lock stop them
like COMMAND, and run then exits with 128+n or 76.

Run does not wait for a lone sleep, as a killed timer leaves it, or for a
daemon, which has its own session: setsid ./server >/dev/null 2>&1 &
On Windows, a daemon is a process without run's console, and is killed.

Signals go to the process group of COMMAND, or with --no-group-signals to
COMMAND alone. If a signal stops COMMAND, its other processes get --kill-grace
to exit and are then killed, before the lock is released. If run itself is
killed, a watchdog process kills them at once. Daemons are spared.

If run is suspended, as by SIGSTOP, the watchdog kills COMMAND just before the
lock expires, except on Windows and with --on-lost warn. If a process survives
SIGKILL, run reports it and leaves the lock to expire.

Any process of COMMAND can overlap with the next holder if the machine is
paused, or if both run and its watchdog are killed or stopped. When both are
killed, Linux still kills the outermost command's process group. On other Unix
systems, processes outside that group can overlap too, and so can those that a
nested run's command leaves behind.

For a server that reloads on SIGHUP, add --no-group-signals.`

const lostLockTopic = `If the lock is lost, COMMAND and its descendants get SIGTERM and then SIGKILL.
When renewals fail, that happens before the lock expires. When the store itself
loses the lock, as in a failover, another holder may start first. With
--on-lost warn, COMMAND keeps running and its exit code is used, but --max-hold
still applies. A suspended run loses its lock after the TTL.

Except with --on-lost warn, a run whose lock was lost exits with 76. So does a
run that reaches --max-hold.

If the store has lost a lock, a waiting run stays out, because the last holder
may still be working. On Redis, that wait usually ends early when the holder of
a mutex or write lock releases it. To end the wait yourself, make sure that all
earlier holders have stopped, and restart the waiting process. If it uses a
shared agent, restart the agent instead, and repeat the calls that fail. On
Redis, holdfast run NAME -- sleep 1 admits all waiters without a restart. Do not
use that for a semaphore, whose calls fail while a mutex has the same name.`

const environmentTopic = `Environment of COMMAND:
  HOLDFAST_NAME    The lock name.
  HOLDFAST_TOKEN   The fencing token of NAME. Send it with each read and write,
                   so that the resource can reject tokens below the highest it
                   has seen.
  HOLDFAST_TOKENS  The tokens of NAME and of each --also, in the order given and
                   separated by spaces. In a script: set -- $HOLDFAST_TOKENS
  HOLDFAST_TICK    With --schedule, the tick, in RFC 3339 and in the schedule's
                   zone, such as 2027-03-01T02:30:00+01:00.
  HOLDFAST_OUTER_STORE
                   Keeps a nested command without a store from using the default
                   one, unless this run uses it too.
  HOLDFAST_HELD    All enclosing locks; see holdfast help nesting.`

const nestingTopic = `HOLDFAST_HELD tells a nested run which locks enclose it. A nested run of the
same NAME uses the outer lock and ignores lock flags such as --max-hold. The
lock lasts until all such runs end. One in the background is stopped like other
background work, unless it is a daemon; see holdfast help signals.

Parallel nested runs of one NAME take turns, in no particular order and within
--wait or --no-wait. Those with --shared run together. A turn lasts until the
command's background processes have ended too. A run that has waited a minute
for one other run says so, even with --quiet.

On Linux, runs share a turn if the output of one is the input of the next. With
a filter between them, or on another system, two runs in a pipeline can wait for
each other forever. Remove the inner runs then, since the outer one suffices.

The outer run cannot wait on Windows, or for a run outside its job, as in a
container that was given HOLDFAST_HELD. Such an inner run checks the store four
times a second, and treats the end of the outer lock as a loss. On another
machine, or in a container with its own network, it takes no turn.

Inside a run with --shared, they must use --shared too. With --limit, each
nested run acquires its own permits. With --also, outer runs must hold all of
its names or none.

Nested runs that wait for each other's locks are in a deadlock. After about ten
seconds, they and holdfast ls report it. Of the waiting runs that have
--break-deadlock, the last to arrive then exits with 71. The flag has no effect
on an outer run, which does not wait.`

const eventsTopic = `With --json, each message on standard error is an object with time, event and,
where they apply, name, token, holder {host, pid, program, label, owner, since,
resting}, pid, signal, code, waited, held and ttl (in seconds), kind, readers,
writer_waiting, reserved, permits, permits_in_use, limit, holders,
waiters_ahead, due, tick, attempt, overtaken, standing_by, stays_out_until,
deadlock (see holdfast help json) and message. The events are waiting,
staying_out, acquire_failed, deadlocked, acquired, nested, started, signal,
renewed_late, renewal_failed, subscription_down, subscription_up, given_back,
lost, exited, released, held, skipped, warning and error. With --also, each lock
has its own acquired, nested and released events.`

const flockTopic = `As in flock(1), the -- is optional if the line is unambiguous, and -n, -w, -E,
-c, -s and -x work. NAME is not a file, and does not exclude flock itself.

The long forms of those flags work too, and -c works only on Unix. Add -E 1 to
get flock's exit code for a held lock. Unlike with flock on Linux, new readers
wait behind a waiting writer.`

const electionsTopic = `If the leader loses its lock, COMMAND and its descendants get SIGTERM and then
SIGKILL, as in holdfast run. A second later elect campaigns again, and it starts
COMMAND anew when it is elected. holdfast unlock NAME has the same effect, so it
passes the lead to a waiting candidate.

When COMMAND exits by itself, elect resigns and exits with its code. It first
stops any background processes if COMMAND has failed. Otherwise they get a
minute, after which elect stops them and exits with 76.

Signals go to COMMAND; one that arrives during a campaign ends elect. After
SIGTERM, SIGINT or SIGQUIT, elect does not campaign again.

Without --wait, the store must be reachable at the start, and elect then
outlasts any outage. With --wait, elect also waits for a store that is still
starting, but gives up unless it is elected in that time. Later campaigns have
no limit. Give a stand-by a long time, such as --wait 520w.

COMMAND gets the terminal and the environment as in holdfast run; see holdfast
help signals and holdfast help environment. HOLDFAST_TOKEN is greater in each
term. With --json, elect prints the events of run, and the event campaigning
before each further campaign.`
