package inspectcmd

const lsHelp = `Ls lists the held locks in a store, sorted by name. In PATTERN, * matches any
text and ? matches one character. A narrow terminal gets fewer columns;
holdfast show NAME prints all fields and all holders. With --all, ls also lists
the jobs that are not running, and marks the overdue, failed and paused ones.`

const lsExamples = `  holdfast ls
  holdfast ls 'invoice:*'
  holdfast ls --all
  holdfast ls --watch
  holdfast ls --store redis://redis.example
  holdfast ls --json | jq -r 'select(.holder.host == "web-1").name'`

const lsNotes = `With --watch, ls reads the store about once a second until it is killed. It
redraws a terminal. Otherwise, and with --json, it prints the list again when
it has changed. During an outage it shows the error in place of the list.

Exit codes:
    0  success, even if no lock is held
   64  invalid flag or value
   69  the store is unreachable
   77  the store refused the request`

const showHelp = `Show prints the state of the lock NAME, its holders, and then the first 1,000
waiters in order. It also prints a leader's value, the count of a closed latch,
and who serves a group's shards. For a job of run --schedule or run --every, it
prints when the job is next due, its last success and its last 20 runs.`

const showExamples = `  holdfast show backup
  holdfast show --system disk
  holdfast show --json backup
  holdfast show -- -name-with-a-hyphen`

const showNotes = `Exit codes:
    0  the lock is held
   64  invalid flag, value or lock name
   66  the lock is not held, as between the runs of a job
   69  the store is unreachable
   77  the store refused the request`

const leaderHelp = `Leader prints the value that the leader of the election NAME has published; see
holdfast help elect. A value that is empty or has unprintable characters, such
as a line break, is quoted as a Go string.`

const leaderExamples = `  holdfast leader api
  holdfast leader --wait 1m api
  holdfast leader --json api | jq .leader.token
  holdfast leader --watch api | while read -r addr; do ./route "$addr"; done`

const leaderNotes = `With --watch, it prints the current value and then one line for each change,
until it is killed. An empty line means that there is no leader. It may skip a
leader whose term was brief, and it prints nothing during an outage. --wait then
applies only to reaching the store at the start.

With --json, each line is an object with name and, if there is one, leader:
{value, token, host, pid}.

Exit codes:
    0  there is a leader
   64  invalid flag, value or name
   66  there is no leader, even after --wait
   69  the store is unreachable
   77  the store refused the request, or NAME has another kind`

const jobsHelp = `Jobs lists the jobs of holdfast cron, --schedule and --every, or those that
match PATTERN. With NAME, it prints that job's file and line, its next three
ticks, its last runs, and its last failure with any output that cron
--keep-output has stored. It warns of a group that has no live replica.`

const jobsExamples = `  # List the jobs of one group, and its daemons.
  holdfast jobs 'shop/*'
  holdfast jobs --replicas shop

  # List the jobs that are overdue, failed or abandoned.
  holdfast jobs --state problem

  holdfast jobs --json shop/report
  holdfast jobs --run shop/report
  holdfast jobs --pause shop/report
  holdfast jobs --resume 'shop/*'
  holdfast jobs --forget --state removed`

const jobsNotes = `STATE is problem, overdue, failed (which includes interrupted), abandoned (no
replica is live), waiting (a tick is still being tried), paused, removed (from
the crontab), running, succeeded or new. A replica is live, stopped, or lost
after two minutes of silence. Replicas with the same DIGEST have jobs with the
same names, schedules and flags.

A pause stops no run, and its ticks are never made up. A paused job is not
overdue. Only --run and holdfast cron --run start it.

With --run, one live replica runs the job as holdfast cron --run would, and jobs
exits with the job's code. A signal withdraws the request, but stops no run.

Except to pause or resume one NAME, jobs lists what it would change and asks
first. Without a terminal, use --yes. If a job has PATTERN as its name, only
that job is changed.

Otherwise jobs exits with 0 whatever the outcomes of the runs are, or with:
   64  invalid flag or pattern, or no terminal for confirmation
   66  the job NAME is not on record, or no job matches the PATTERN to change
   69  the store is unreachable, or no replica takes the request of --run
   70  the outcome of --run is unknown
   75  you declined, a job has changed since it was listed, or its lock is held
   77  the store refused the request`
