package latchcmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const latchHelp = `A latch makes processes wait until a number of events have happened. Latch set
closes it with a COUNT, latch down subtracts one, and latch wait returns when
the count is zero. The latch is then open, and can be set again.`

const latchExamples = `  holdfast latch set shards 3

  # On each of three machines, import a shard and count down.
  ./import-shard && holdfast latch down shards

  # Wait for all three.
  holdfast latch wait --wait 1h shards && ./build-index`

const setHelp = `Set closes the latch NAME with a COUNT. Set it before any other process starts,
because down and wait fail until then. Set does not change a closed latch.
A COUNT of 0, as for an empty list of files, leaves the latch open.`

const setExamples = `  holdfast latch set shards 3`

const setNotes = `Exit codes:
    0  the latch was set
   64  invalid flag, value or name, or the store has no latches
   69  the store is unreachable; nothing has changed
   70  the latch may have changed; check it before you try again
   75  the latch is closed already
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command`

const downHelp = `Down subtracts one from the count of the latch NAME, which opens at zero. It
does not change an open latch.`

const downExamples = `  ./import-shard && holdfast latch down shards`

const downNotes = `Exit codes:
    0  the count was lowered, or the latch had opened already
   64  invalid flag, value or name, or the store has no latches
   66  the latch was never set, or opened over 90 days ago
   69  the store is unreachable; nothing has changed
   70  the latch may have changed; check it before you try again
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command`

const waitHelp = `Wait returns when the latch NAME is open. It fails unless the latch is closed or
has opened in the last 90 days.
A closed latch never expires, so use --wait if an event may never happen.`

const waitExamples = `  holdfast latch wait --wait 1h shards && ./build-index
  holdfast latch wait --no-wait shards || echo 'still importing'`

const waitNotes = `Exit codes:
    0  the latch is open
   64  invalid flag, value or name, or the store has no latches
   66  the latch was never set, or opened over 90 days ago
   69  the store is unreachable; nothing has changed
   70  the store lost the closed latch during the wait
   74  the latch is closed and --wait expired
   75  the latch is closed and --no-wait was given
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command
--held-exit replaces 74 and 75.`

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "latches", Short: "When a latch is open, and what --json prints", Text: latchesTopic},
}

const latchesTopic = `Set a latch before any other process starts. Down and wait exit with 66 if it
was never set, or opened over 90 days ago, because the store then forgets it.
To open such a latch, or to keep one open for longer, set it to 0.
Set does not change a closed latch, and down does not change an open one.

A closed latch never expires. Use --wait if an event may never happen, and
holdfast unlock NAME to open the latch by hand. If the store loses a closed
latch, as Redis can in a restart, a wait that has begun exits with 70, and a
later one with 66. A redlock:// store has no latches.

With --json, the result is an object on standard output with name, kind, state
(open or closed) and, if closed, count. Wait also prints the events waiting and
held to standard error, with the count.`
