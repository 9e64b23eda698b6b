// Package cron decides when a replica of "holdfast cron" starts an attempt.
//
// Replicas need no leader. Each follows a job's record from a tick until that tick is
// settled, and starts an attempt if the record allows one. That is only a hint: the attempt itself
// takes the lock and checks the record again. Type progress draws the states of a tick.
//
// Package roster keeps the replica and its jobs on record, jobstore reads and writes the records,
// connlimit makes attempts wait for connections, and alert lets only one replica report a failure.
// Package inbox serves the requests of "holdfast jobs --run", and losses makes the replicas write
// back the pauses and ticks that the store has lost.
//
// docs/reference/cron.md has the rules that users need. The rest of this comment has the rare cases.
//
// # Ticks that cannot start
//
// The log and "holdfast jobs" name the obstacle after 5 s, or after 45 s if the replica is busy
// starting other jobs. A replica that starts later takes a waiting tick over, whatever its
// --catch-up. After a suspend, only the latest tick runs. A replica's first job never waits for
// connections. After a restart, a tick is retried if its last attempt ended within --catch-up.
//
// On Redis, the ticks in the first three seconds of a new group wait, because its replica cannot tell
// that start from one just after a flush. A tick whose successor comes in that time is skipped.
//
// # Outcomes
//
// With --on-lost warn, an exit with 0 succeeds unless another run has taken over. Another replica
// may meanwhile report the run as interrupted. The failure of an @reboot line reaches the log and
// --on-failure, but not "holdfast jobs".
//
// A job whose ticks are at most five minutes apart is reported only as missed, never as overdue.
// A replica that starts in an outage cannot read what has run, so it may report a finished tick
// as overdue.
//
// # Manual runs
//
// A manual run gets the latest tick in HOLDFAST_TICK. It does not count for that tick if its file
// has another schedule than the replicas', and then warns. If it fails and keeps no output, the
// earlier failure with output stays on record.
//
// A run that counts logs the ticks that were missed before it. The next replica with --on-failure
// reports them, unless the job has since been paused, got another schedule or run on another
// replica. During a pause, the run logs the ticks that were missed before the pause. Once the job
// is resumed, only its history has them.
//
// # Edited lines
//
// Another replica counts as live if its process runs on this machine, or if it gives a sign of life
// within 45 s in which the store is reachable. A job is in doubt only if no live replica has it yet.
// While the store is down, a reload waits only if it replaces one of this replica's own jobs. If the
// other replica stops during the wait, the ticks that it has run by the old line are skipped.
//
// # Removed jobs
//
// A job is removed if every replica has dropped it in a reload, or if it has never run. That holds
// only while its group has a live replica and another job without --each, so that a file that was
// emptied by mistake does not silence the alerts. A removed job that returns catches up its latest
// tick. Its older ticks count as missed, and do not make it overdue.
//
// If the replicas were replaced instead of reloaded, or the file is now empty, a deleted job
// becomes overdue, because the deletion may have been a mistake.
//
// # Retries, waits and pauses
//
// Retries prefer another replica, and back off from one second to one minute. With --on-lost warn,
// another replica may start a job again that has lost its lock, so a longer --ttl is better.
//
// If the server is short of connections, jobs wait for up to half the time to their next tick. A
// job that still waits at its next tick has missed a tick. With --overlap, a tick is missed if it
// cannot start within half the interval. --watch cannot tell that a file was cut off at the end of
// a line.
//
// A pause of a pattern applies to the jobs that exist then, and not to ones that are added or
// renamed later. Resuming a pattern resumes every match, including jobs that were paused earlier.
package cron
