package latchcmd

const latchHelp = `A latch makes processes wait until a number of events have happened. Latch set
closes it with a COUNT, latch down subtracts one, and latch wait returns when
the count is zero. The latch is then open, and can be set again.

A latch that was never set is open, so set it before any other process starts.
Set does not change a closed latch, and down does not change an open one.

A closed latch never expires. Use --wait if an event may never happen, and
holdfast unlock NAME to open the latch by hand. A latch that the store loses, as
Redis can in a restart, is open. A redlock:// store has no latches.

With --json, the result is an object on standard output with name, kind, state
(open or closed) and, if closed, count. Wait also prints the events waiting and
held to standard error, with the count.

Exit codes:
    0  success
   64  invalid flag, value or name, or the store has no latches
   69  the store is unreachable; nothing has changed
   70  set, down: the latch may have changed; check it before you try again
   74  wait: the latch is closed and --wait expired
   75  set: the latch is closed already; wait: it is, and --no-wait was given
   77  the store refused the request, or NAME has another kind
128+n  signal n canceled the command
In wait, --held-exit replaces 74 and 75.`

const latchExamples = `  holdfast latch set shards 3
  ./import-shard && holdfast latch down shards   # on each of three machines
  holdfast latch wait --wait 1h shards && ./build-index`
