// Package alert lets only one replica of "holdfast cron" call the hook, --on-failure, for a tick.
//
// # The problem
//
// The replicas have no leader, and each follows every tick. Suppose that three of them share a job,
// whose last attempt at 03:00 fails. All three see that in the job's record, and would page the
// operator three times. Nor can the report be left to the replica that ran the job, because it may
// have crashed, and a missed tick has no such replica.
//
// # The rule
//
// Each report has a key, which all replicas derive from its tick. A replica claims the key in the
// job's state in the store, and calls the hook only if its claim was the first. The replica of a
// failed run gets a head start, because only it knows the output. A job with --each runs on every
// replica, and needs no claim.
//
// If the store answers the claim with an error, or not at all, the replica calls the hook anyway,
// because two reports are better than none. These rules keep an outage of the store from causing a
// flood:
//
//   - On each replica, jobs that become overdue within 20 s share one report, which names the first
//     and counts the rest.
//   - Only the first ticks that a job misses in an outage reach the hook. Later ones are logged.
//   - A replica that has reported its own failed run repeats the claim for ten minutes, so that the
//     others stay silent when the store is back.
//
// # Gaps before a manual run
//
// A gap is a series of ticks without a run. The key of its report is derived from its last tick
// alone. The replica that runs a tick reports the gap before it, but a manual run has no hook.
// Suppose that no replica is up for 12:00, 13:00 and 14:00, and that an operator then runs the job,
// which settles the tick of 14:00. The next replica to start finds that run, and reports 12:00 to
// 13:00, less the ticks that earlier reports have covered.
//
// Another replica may have read the record just before the manual run ended, and be reporting 12:00
// to 14:00. So this report needs the keys of both 14:00 and 13:00. The operator has seen the gap in
// the command's output, so here, unlike above, a replica in doubt stays silent.
//
// # What it needs and decides
//
// A replica has one [Hook], with the store and the function to call. It takes a [Reporter] from
// that for each tick that it follows. Package cron judges whether a tick has failed, is overdue or
// was missed, and tells the Reporter. This package decides whether and when this replica calls the
// hook, and which ticks before a manual run are still unreported. It starts no attempt, and does
// its writes in the background. Only [Reporter.ReportManualGaps] waits, for one read.
package alert
