package runcmd

const runHelp = `Run acquires the lock NAME, runs COMMAND, and releases the lock when COMMAND
and its background processes end. Other runs of that NAME and store wait.
Durations look like 500ms, 30s, 5min, 1h30m or 1d.`

const runExamples = `  # Run one backup at a time. A second run waits for the first.
  holdfast run backup -- ./backup.sh

  # Run a job from only one of several hourly crontabs.
  holdfast run --schedule '0 * * * *' report -- ./report

  # Wait up to ten minutes, and terminate a hung import after an hour.
  holdfast run --wait 10m --max-hold 1h import -- ./import.sh

  # Use a shell for shell syntax.
  holdfast run nightly -- sh -c 'make clean && make all'`

const runNotes = `Run exits with the code of COMMAND (128+n if signal n killed it), or with:
   64  invalid flag, value or lock name, or a nested run could deadlock
   69  the store is unreachable
   71  --break-deadlock ended the wait; COMMAND did not start
   73  all attempts of this tick or period have failed; COMMAND did not start
   74  the lock is held and --wait expired, or a stand-by ended
   75  the lock is held and --no-wait was given
   76  the lock was lost, --max-hold expired, or background work was stopped
   77  the store refused, a clock is wrong, or NAME has another kind or --limit
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n canceled the wait; COMMAND did not start
--held-exit replaces 74 and 75. Use --held-exit 0 to treat them as success.
A run that --schedule or --every skips exits with 0, or with --skip-exit.`

const runFlagGroups = `Store: store system
Waiting: wait no-wait timeout held-exit fair break-deadlock
Kind of lock: shared write exclusive limit permits also
Scheduled jobs: schedule every attempts finishes-on-stop skip-exit
Holding the lock: ttl max-hold at-least label
Running the command: command on-lost kill-grace no-group-signals ping`

const electHelp = `Elect campaigns in the election NAME and runs COMMAND while it is the leader.
Start it on several machines: one runs COMMAND, and the others wait to take
over. The leader publishes --value, which holdfast leader NAME prints.`

const electExamples = `  # Run one scheduler among all machines.
  holdfast elect --store redis://redis.example scheduler -- ./scheduler

  # Publish an address, and look it up elsewhere.
  holdfast elect --value 10.0.0.7:8080 api -- ./server
  curl "http://$(holdfast leader api)/status"

  # Take over within about five seconds if the machine of the leader fails.
  holdfast elect --ttl 5s scheduler -- ./scheduler`

const electNotes = `Elect exits with the code of COMMAND (128+n if signal n killed it), or with:
   64  invalid flag, value or name, or an outer run holds NAME
   69  the store is unreachable at the start, or when --wait expires
   74  --wait expired while another candidate was the leader
   76  the lock was lost as COMMAND ended, or background work was stopped
   77  the store refused the request, or NAME has another kind
  126  COMMAND cannot be executed
  127  COMMAND was not found
128+n  signal n canceled the campaign`
