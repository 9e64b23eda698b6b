package inspectcmd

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

const leaderHelp = `Leader prints the value that the leader of the election NAME has published; see
holdfast help elect. A value that is empty or has unprintable characters, such
as a line break, is quoted as a Go string.

With --watch, it prints the current value and then one line for each change,
until it is killed. An empty line means that there is no leader. It may skip a
leader whose term was brief, and it prints nothing during an outage.

With --json, each line is an object with name and, if there is one, leader:
{value, token, host, pid}.

Exit codes:
    0  there is a leader
   64  invalid flag, value or name
   66  there is no leader
   69  the store is unreachable
   77  the store refused the request, or NAME has another kind`

const leaderExamples = `  holdfast leader api
  holdfast leader --json api | jq .leader.token
  holdfast leader --watch api | while read -r addr; do ./route "$addr"; done`
