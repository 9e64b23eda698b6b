// Package compat tests the promises in docs/reference/compatibility.md. The file RELEASES has the
// version and the commit of each release, oldest first, and testdata has a directory of
// fixtures for each.
//
// docs/reference/compatibility.md says what users of old clients must do. The sections below have
// the other differences of clients before v0.5.0, which use the same stored formats as later
// ones.
//
// # Beside clients of v0.4.0
//
// v0.4.0 refuses these forms. Every release reads their replacements alike, with the same locks
// or ticks:
//   - A path or prefix that looks like a placeholder, such as "[prod]" or DATABASE. Encode the
//     first character and any closing bracket: %5Bprod%5D, %44ATABASE.
//   - epoch= at the start of a path, or after a separator in a path or value. Write epoch%3D.
//   - An S3 endpoint that contains the bucket. Use the bucket and prefix that the error gives.
//   - A ? as a schedule's month, or as the hour of six fields. Write *.
//
// Old and new replicas of holdfast cron run each tick once. An old replica ignores pauses, and
// refuses a file with a flag that it does not know. An old jobs or console shows neither manual
// runs nor jobs that have never run, and takes each start with --overlap for a success.
//
// A waiter can stay out needlessly for a lock that an old client keeps with AtLeast. On
// PostgreSQL and MySQL, so can a waiter that was paused for over a minute while an old client
// cleaned up the table. On Redis, an old client's grant ends a waiter's staying out only while
// the old client holds the lock.
//
// The leases of an old Python or Node client expire when its program ends, because a shared agent
// cannot tell whose they are.
//
// # Beside clients of v0.3.0
//
// Clients of v0.3.0 respect the ticks of holdfast cron, and of schedules with L or #, but cannot
// show the later ticks of those schedules. They take a run that is still starting for a running
// one, and so skip its tick even if the job then fails to start.
//
// # Beside clients of v0.2.0
//
// A failed waiter of v0.2.0 delays the others for longer. On Redis and etcd, the delay is that
// waiter's whole TTL, up to 30 s. On SQLite, each stopped waiter adds 2 s, up to 30 s in all.
//
// run --every and Once of v0.2.0 can share a job with --schedule and OnceAt. Raise --attempts
// only after the upgrade, because an old client makes one attempt and sends its outcome once. An
// old client keeps its minimum gap after any start. When it runs the job, it erases the schedule
// and the earlier runs.
//
// On etcd, a restart or a change of leader starts the period of run --every again if a client of
// v0.2.0 made the last run.
//
// ls and show cannot count the waiters if a client of v0.2.0 has waited for the current hold on
// PostgreSQL, or has that hold on MySQL. They do not see its plain mutex waiting on MySQL. On
// Redis, its waiters have no start time, and those of v0.1.0 are counted but not listed.
//
// # Beside clients of v0.1.0
//
// Old clients do not join the queue. They get the lock between the holders of a mutex, but
// overlapping readers or permits can starve them. An old run waits for an outer run --shared or
// --write.
//
// Old clients see a leader, a run per period or a detached lock as an ordinary mutex. Deadlocks
// through them are not detected.
//
// On SQLite:
//   - An old client waits for readers, a writer or a semaphore, and lists them as one holder. Its
//     unlock exits with 77 if there are several. While it holds the name, calls for permits get
//     ErrKind.
//   - It ignores a latch.
//   - After a reboot, it waits for a detached lock until the uptime reaches the TTL. In a
//     container with its own boot ID, it ignores other containers' detached locks.
//   - A database that v0.1.0 created reuses free space but does not shrink.
//
// On Redis:
//   - An old client polls for readers or a writer, or gets ErrKind from 1,000 readers on. Its
//     unlock cannot remove them.
//   - It gets ErrKind for a semaphore.
//   - In the string layout, a latch appears to be a held lock.
package compat
