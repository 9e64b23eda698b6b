package unlockcmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const unlockHelp = `Unlock revokes the lock NAME. Use it when a job hangs, or when the holder of a
lock with a long TTL has died. It shows the holder and asks for confirmation.
The holder is then asked to stop, and keeps the lock until it releases it or the
TTL expires. If NAME is a closed latch, unlock opens it.`

const unlockExamples = `  holdfast unlock backup
  holdfast unlock --yes backup
  holdfast unlock --owner 9f86d081884c7d65 --token 1764543210 backup

  # The machine of the holder is known to be down.
  holdfast unlock --now backup

  # Let run --schedule repeat this tick.
  holdfast unlock --reset report`

const unlockNotes = `With --now, the lock is freed immediately. Another process may acquire it while
the old holder is still running, so use --now only if that holder has stopped.

Exit codes:
    0  the lock was revoked, the latch opened or the run forgotten
   64  invalid flag, value or name, --now is needed, or no terminal to confirm
   66  the lock is not held, or --reset found no job
   69  the store is unreachable
   75  not revoked: the holder has changed, or you declined
   77  the store refused the request, or NAME may hold other data than a lock`

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "revoking", Short: "What unlock does to holders, latches and past runs", Text: revokingTopic},
}

const revokingTopic = `Holdfast unlock shows the holder and asks for confirmation. If the holder
changes in the meantime, nothing is revoked. Without a terminal, use --yes, or
select the hold with --owner FINGERPRINT and --token, which show prints.

The holder is asked to stop: holdfast run terminates its command and exits with
code 76, and a program that uses the library sees its lease end. The lock stays
held until the holder releases it or the TTL expires, so the holder has time to
stop. A holder that does not use Holdfast is not notified and keeps running.

The holder notices by its next renewal, and on Redis normally within a second.
The holder of a detached lock is not notified, although holdfast renew then
fails. You need --now for a resting lock, and for another library's lock that
has no TTL or is in etcd.

If the lock has readers or is a semaphore, unlock revokes all holders that it
finds, or the one that --owner or --token selects. Later ones are not affected.

Unlock changes nothing that has the format of no known lock library, such as an
application's string in Redis. If it is a lock, add --unrecognized.

If NAME is a closed latch, unlock opens it, and its waiters proceed. With
--reset, it forgets the last run of a job, and revokes nothing. Both need
confirmation; --token can select the run.

After --reset, the next start of run --schedule or run --every runs the job,
even if its tick or period has had a run. Use it also when a machine with a
wrong clock has recorded a tick in the future. The earlier runs are forgotten
too, unless the job runs within an hour.

A reset also ends a pause, and forgets the job's last failure and manual runs.
It starts nothing: holdfast cron waits for the next tick. To repeat a failed run
and keep the history, use holdfast jobs --run NAME instead.

With --json, each revoked hold is printed to standard output as by ls. Its state
is "revoked" while the hold lasts, and "free" otherwise. For a reader, the field
readers is the number of readers that still hold the lock. For a semaphore,
permits_in_use is the number of permits that are still held. A latch or a run
is printed as by ls --all, with the state "open" or "forgotten".`
