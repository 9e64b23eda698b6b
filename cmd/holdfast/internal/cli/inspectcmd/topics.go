package inspectcmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "listing", Short: "The columns and states that ls and show print", Text: listingTopic},
	{Name: "json", Short: "The objects that ls and show print with --json", Text: jsonTopic},
}

const listingTopic = `Each row of holdfast ls shows the holder's host, pid and label or program, the
time of the acquire, the remaining TTL, the number of waiters (or "unknown"),
the kind and the fencing token. The kinds are mutex, read, write,
semaphore, leader, job and latch. The readers of a lock share one row, which
gives their number. A semaphore's row gives the permits in use and the limit.

Show also prints the client ID, whose 8 characters name the holder's client, and
the fingerprint, whose 16 name this one hold for unlock --owner.

The column NOTE appears if a lock is detached (see holdfast help handles), or is
that of a leader or of a job (run --schedule or run --every). With --all, ls
also lists what is not held: each closed latch with its count, and the last run
of each job. For a run, STATE is its outcome, WHAT is the schedule or the
period, and LEFT is the time until the next one is due.

A scheduled job is overdue if its next tick has had no run for five minutes, or
for a whole gap between ticks if that is shorter. STATE then says "overdue", or
for example "failed,overdue". If the last run still holds the lock, NOTE says
"overdue", and a warning names the job. Both say "paused", "waiting" (a tick is
still being tried) and "removed" (from its crontab) in the same way. A job that
has never run is "new".

NOTE says "deadlock" if the holder waits for a lock whose holder in turn waits
for this one. A warning then names all processes in the cycle.

On Redis, a lock is listed one second after it is acquired, and only if its
holder uses Holdfast. A PATTERN without * and ? finds any lock. If a server of a
cluster is down, ls lists the locks on the others and exits with 69.

On Redis, ls lists up to about 25,000 locks for each client. Show cannot see the
waiters of Redlock, of a latch, or of most other libraries.

States:
  held     the lock is in use
  revoked  the lock was revoked, but the holder has not released it yet
  resting  the lock was released, but is reserved until --at-least has passed

Show does not list waiters that have no place in the store's queue. A lock that
nobody holds can be reserved for a waiter that is stopped or has just died. Show
then names that waiter, lists the queue and exits with 66. For a semaphore, it
prints the limit and the permits of each holder and waiter.

For a job, show prints the last run, the end of the last success, when the next
run is due, and a table of the last 20 runs. A row "missed" gives the first tick
and the length of a gap without runs, by the current schedule, and a row
"paused" does so for a pause. ATTEMPT says "manual", "overlap" or "no start" for
such runs of holdfast cron. A time in parentheses is the start of a run that had
no tick. Ticks are in the schedule's zone. A latch or a finished run is not a
held lock, so the exit code is then 66.`

const jsonTopic = `With --json, ls prints each hold as one line on standard output: an object with
name, kind, state, token, holder (see holdfast help events), fingerprint, until,
left (in seconds), waiters, key, foreign, session (on ZooKeeper) and, in a
quorum, votes and unsure. Unknown or unlimited fields are omitted. If the store
cannot count the waiters, waiters_unknown is true.

JSON has the library's words: owner is the client ID, and the kinds permit,
election and once are semaphore, leader and job. The hold of a leader or of a
running job has the kind mutex.

A semaphore's holds also have permits, permits_in_use and limit.
A leader's hold has leader {value, token, host, pid}. A job has last_run
{outcome, details, tick, attempt, started, took, period, due, token, host, pid}
and, where they apply, schedule, registered_schedule, overdue, failed, paused,
paused_since, removed, orphaned, silent_since, waiting {tick, since, host,
reason}, cron {group, file, line}, last_success and last_failure. A new job has
no last_run.
A hold in a deadlock has deadlock, a list of {host, pid, program, label, owner,
holds, waits_for, kind, since, nested_pid}.
The holder of a detached lock has detached. The lines that --all adds have name,
kind (latch, once or election), state, and count, leader or a job's fields.

With --watch, each line is a whole list: {time, locks, warnings, error}. If
there is an error, locks is incomplete or absent.

Show --json prints the same objects as ls, with two more fields: store (the
kind of store) and scope (its URL, or a SQLite store's user and directory).
If there are waiters, the first object has queue, a list of {kind, client,
foreign, permits}, where client is like holder. A job has runs, a list of up to
20 objects like last_run, the latest first. Its manual runs and failures to
start are in other_runs, and last_failure may have output. If the name is not
held, the error event on standard error has the queue, a job's fields or a
latch's count.

A manual run appears in last_run only if it has counted for the tick. For a run
with a tick, due is the following tick, and period the time between the two. The
earlier entries of runs lack period and pid, and have due only with a tick.
Their details are cut to 200 bytes. Before a job's first run, schedule is the
one that cron has loaded. A mutex is a leader's if its leader has the same
token, apart from the epoch.`
