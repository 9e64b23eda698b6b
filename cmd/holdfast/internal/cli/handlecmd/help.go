package handlecmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const acquireHelp = `Acquire waits for the lock NAME as run does, prints a handle, and exits. The
lock stays held until holdfast release HANDLE, or until --ttl has passed. Use it
to hold a lock across several steps of a pipeline, on any machine with the same
store. For a single command, prefer holdfast run.`

const acquireExamples = `  if handle=$(holdfast acquire --ttl 10m deploy); then
    ./upload && holdfast renew "$handle" && ./switch-over
    holdfast release "$handle"
  fi

  # Pass the handle in a file.
  holdfast acquire --ttl 1h --wait 10m staging >staging.handle
  holdfast release - <staging.handle`

const acquireNotes = `With --json, it prints an object with name, token (the fencing token) and
handle. The events of run go to standard error.

Exit codes:
    0  the lock was acquired
    1  the handle could not be written
   64  invalid flag, value, name or store, or an outer run holds NAME
   69  the store is unreachable
   74  the lock is held and --wait expired
   75  the lock is held and --no-wait was given
   76  the lock was lost before the handle was made
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command
--held-exit replaces 74 and 75. No handle is printed then.`

const renewHelp = `Renew makes a lock from holdfast acquire last at least --ttl from now. It never
shortens the lock, and the handle stays the same.`

const renewExamples = `  holdfast renew "$handle"
  holdfast renew --ttl 1h - <staging.handle`

const renewNotes = handleArgument + `

With --json, it prints an object with name, token and until.

Exit codes:
    0  the lock was renewed
   64  invalid flag or value, or a malformed handle
   69  the store is unreachable
   76  the lock has expired, or was released or revoked; stop the work
   77  the store refused the request`

const releaseHelp = `Release releases a lock from holdfast acquire. It never frees a later holder's
lock.`

const releaseExamples = `  holdfast release "$handle"
  holdfast release - <staging.handle`

const releaseNotes = handleArgument + `

With --json, it prints an object with name and token.

Exit codes:
    0  the lock was released
   64  invalid flag or value, or a malformed handle
   69  the store is unreachable; the lock may still be held
   70  a reply was lost: the lock was either released now or lost earlier
   76  the lock had expired or was freed; another process may have held it
   77  the store refused the request`

const handleArgument = `If HANDLE is -, it is read from standard input, which keeps it out of the
process list. A handle does not name its store, so select the same store as for
acquire.`

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "handles", Short: "Holding a lock across the steps of a pipeline", Text: handlesTopic},
}

const handlesTopic = `Holdfast acquire prints a handle and exits. The lock then belongs to no process,
and lasts until holdfast release HANDLE or until it expires.

Nothing renews the lock, and nothing stops your work when it expires. Choose a
long enough --ttl, or call holdfast renew HANDLE. Anyone who has the handle can
release the lock, so keep it out of logs.

If acquire gets a signal or cannot write the handle, it releases the lock. It
does not work on a zookeeper:// or redlock:// store.`
