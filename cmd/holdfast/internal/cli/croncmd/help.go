package croncmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const cronHelp = `Cron runs the jobs in the crontab FILE. Start it on every replica, with the same
GROUP and store: each tick of a job then runs on one of them. With --attempts,
a tick that fails or crashes runs again. The log goes to standard error.`

const cronExamples = `  # See the name and the next ticks of each job, and any mistakes.
  holdfast cron --check shop crontab

  # Run on every replica, and repeat a failed job once.
  holdfast cron --store redis://redis.example --attempts 2 shop crontab

  # Run one job here and now.
  holdfast cron --store redis://redis.example --run report shop crontab`

const cronFlagGroups = `Store: store system
Defaults for the jobs: attempts finishes-on-stop max-hold ttl kill-grace catch-up on-lost overlap each label-output keep-output`

const cronNotes = `SIGHUP and SIGUSR2 reload FILE. SIGTERM and SIGINT stop new starts and wait for
the running jobs and for the store to record them. A second signal is forwarded
to the jobs, and ends the wait for the store. An outage of the store does not
end cron. With one attempt, a job's default --ttl is half the gap to its next
tick, from 30s to 5m. With more attempts, it is 30s. A longer ttl in the store's
URL raises both.

--watch ignores a FILE that is empty or has lost its final line feed, as after a
failed write. A signal loads both.

The COMMAND of --on-failure runs in /bin/sh for at most a minute. It gets
HOLDFAST_JOB, HOLDFAST_TICK, HOLDFAST_OUTCOME, HOLDFAST_ATTEMPT, HOLDFAST_HOST,
HOLDFAST_DETAILS and HOLDFAST_OUTPUT. The outcome is failed, interrupted or
missed or, for a tick that is still being tried, unstarted or overdue.

--run ignores a pause and the flags of the daemon itself, such as --on-failure,
and exits as holdfast run does. Its success counts for the latest tick only if
the job is overdue, or if a daemon still retries that tick after a failure or a
wait. With --overlap, it never does.

The daemon exits with 0 after a signal, or with:
   64  invalid flag, store URL or crontab
   69  the address of --listen cannot be used
   77  the store refused the first connection`

// Topics are the help topics of cron.
var Topics = []help.Topic{{Name: "crontab", Short: "The file that holdfast cron reads", Text: crontabTopic}}

const crontabTopic = `Each line is a comment, a variable or a job:

  CRON_TZ=Europe/Berlin
  */5 * * * *  ./sync.sh
  # holdfast: --name report --attempts 2 --max-hold 30m
  0 3 * * *    ./report.sh

A job has five time fields (minute, hour, day, month, weekday), seven with the
second first and * last, or a name such as @daily. L is the last day of a month,
FRI#3 its third Friday and FRIL its last. The rest of the line runs with the
file's SHELL or /bin/sh. Both % and \% mean %. A user column may name only the
daemon's own user, and is a command if a program has that name.

A line with @reboot runs once on each replica when the daemon starts, beside the
jobs and as if it had --each. A reload does not run it. A stop sends it SIGTERM
at once, and its exit is then no failure.

A variable applies to the jobs after it. CRON_TZ sets their schedules' zone.
HOME does not change their directory.

"# holdfast:" gives the next job a --name, and any of --attempts, --catch-up,
--each, --finishes-on-stop, --keep-output, --kill-grace, --label-output,
--max-hold, --on-lost, --overlap, --ping and --ttl. A replica that does not know
a flag refuses the file. The job's full name is GROUP/NAME. The default NAME is
the program and a hash of the line, so an edited line is a new job. While
another replica still has the old line, the file is refused, and the error
prints the comment that keeps the old name.

--ping URL reports each run to a monitor such as Healthchecks, from the replica
that runs it. In URL, $NAME is a variable of the file or of the daemon. It does
not work with --each or @reboot.

--check, the start and a reload warn about a job that this machine cannot start,
a command that its shell would misread, a misspelled variable, and a comment or
flag of holdfast without effect. They run nothing for that, and show at most 40
problems. Only errors refuse the file.

A file may have 4 MiB, 10,000 jobs, 1,000 variables and lines of 32 KiB. Save it
as UTF-8, or as UTF-16 with a byte order mark.

If both day fields are restricted, a job runs when either matches. If one starts
with *, both must match. Kubernetes reads */2 differently, so write 1-31/2.
Quartz numbers the weekdays one higher, so use names such as FRI, which FRI#3
and FRIL always need. Holdfast warns if machines disagree on the time zone.

If @reboot starts a server, omit & so that the server gets SIGTERM, and do not
give the daemon --max-hold, which would stop the server.`
