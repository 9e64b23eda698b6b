package main

// mutant is a plausible bug. Its edits quote the source exactly, so that an outdated
// mutant is detected.
type mutant struct {
	name  string
	edits []edit
}

// edit replaces text in a file, whose path is relative to the module root.
type edit struct{ file, old, new string }

const (
	engine       = "internal/engine/"
	redisScripts = "store/redisstore/internal/script/"
	redisQueue   = "store/redisstore/internal/queue/"
	transport    = "store/redisstore/internal/transport/"
	redisTests   = "store/redisstore/integration/"
	sqlite       = "store/sqlitestore/"
	kv           = "store/kvstore/"
	records      = "internal/record/"
)

// onceFiles are in the root package, but have their tests in records.
var onceFiles = []string{"once_due.go", "once_start.go", "run.go", "tick.go"}

var mutants = []mutant{
	{"the deadline counts from the reply", []edit{
		{engine + "validity.go", "clock.FromSystem(v.Sent, suspended)", "clock.FromSystem(time.Now(), suspended)"},
	}},
	{"the margin is ignored", []edit{
		{engine + "validity.go", "return min(c.Drift(ttl)+c.StopTime+skew, ttl/2)", "return 0"},
	}},
	{"a session does not limit the margin", []edit{
		{engine + "session.go", "c.StopTime = min(c.StopTime, timeout/10)", ""},
	}},
	{"a margin may exceed the session", []edit{
		{engine + "session.go", "<= h.session/4", ">= 0"},
	}},
	{"a session cuts a NoRenew lease short", []edit{
		{engine + "session.go", "return h.session > 0 &&", "return h.session < 0 &&"},
	}},
	{"an extension may fall short", []edit{
		{engine + "extend.go", "h.session > 0 && h.validity.deadline.Before(ext.until)", "false"},
	}},
	{"a canceled waiter leaves its ticket", []edit{
		{engine + "requester.go", "r.queued = r.queue", ""},
	}},
	{"a hold is passed to a later call", []edit{
		{engine + "handoff.go", "w.number <= h.lastWaiter", "true"},
	}},
	{"a hold is passed with the same token", []edit{
		{engine + "handoff.go", "h.turn.token + 1", "h.turn.token"},
	}},
	{"a hold is passed beyond its block", []edit{
		{engine + "handoff.go", "h.turn.spare > 0 && ", ""},
	}},
	{"a hold is passed for too long", []edit{
		{engine + "handoff.go", "now.Sub(h.granted) < handoffWindow", "true"},
	}},
	{"a hold is passed to a waiter with other options", []edit{
		{engine + "handoff.go", "if w.cfg != cfg {", "if false {"},
	}},
	{"a hold is passed despite its options", []edit{
		{engine + "handoff.go", "!cfg.allowsLocalHandoff()", "false"},
	}},
	{"a hold whose successor left is kept", []edit{
		{engine + "release.go", "\t\t\th.discard()\n", ""},
	}},
	{"a former caller reenters a passed hold", []edit{
		{engine + "handle.go", "outer != nil &&", "false &&"},
	}},
	{"a notified grant ignores a suspend", []edit{
		{engine + "requester.go", "handoff && suspended == r.suspended", "handoff && true"},
	}},
	{"a notified grant goes to a later call", []edit{
		{engine + "acquisition.go", "w.number <= a.arrivals", "true"},
	}},
	{"a notified grant is never confirmed", []edit{
		{engine + "requester.go", "r.cfg.needsConfirmation(g.Validity, r.gotFirstTerm(g.Validity))", "false"},
	}},
	{"a notified grant cuts the margin", []edit{
		{engine + "validity.go", "v.TTL/2 < margin || ", ""},
	}},
	{"fair calls overtake each other", []edit{
		{engine + "fair.go", "if g.canSend(key.Kind) {", "if true {"},
	}},
	{"readers send one at a time", []edit{
		{engine + "fair.go", "g.sending < maxSharedSending", "false"},
	}},
	{"readers keep a mutex out", []edit{
		{engine + "acquisition.go", "if busy.Kind == driver.Read &&", "if false &&"},
	}},
	{"a downgrade ignores a nested writer", []edit{
		{engine + "downgrade.go", "slices.ContainsFunc(h.handles, writes)", "!slices.ContainsFunc(h.handles, func(hd *Handle) bool { return !writes(hd) })"},
	}},
	{"a reader can be upgraded", []edit{
		{"mutex.go", "case outer.handle.Kind() == driver.Read:", "case false:"},
	}},
	{"a nested call shares a permit", []edit{
		{"mutex.go", " && outer.Permits() == 0", ""},
	}},
	{"a permit shares an outer lock", []edit{
		{"mutex.go", "m.kind == driver.Permit {\n\t\tif err := m.checkPermits", "false {\n\t\tif err := m.checkPermits"},
	}},
	{"permits are requested one at a time", []edit{
		{engine + "fair.go", " || kind == driver.Permit", ""},
	}},
	{"a Multi keeps the caller's order", []edit{
		{"multi.go", "slices.Sorted(slices.Values(names))", "slices.Clone(names)"},
	}},
	{"a failed Multi keeps its names", []edit{
		{"multilease.go", "case len(l.leases) == 0:", "case true:"},
	}},
	{"a Multi waits on after a loss", []edit{
		{"multi.go", "lease.handle.CancelAtEnd(wait, stop)", ""},
	}},
	{"MaxHold runs while a Multi waits", []edit{
		{"multi.go", "cfg.DeferMaxHold = true", ""},
	}},
	{"each awaited name has a goroutine", []edit{
		{engine + "pause.go", "e.watcher == nil", "true"},
	}},
	{"drift is ignored", []edit{
		{engine + "validity.go", "c.Drift(ttl)+c.StopTime+skew", "c.StopTime+skew"},
	}},
	{"suspended time is ignored", []edit{
		{"internal/clock/clock.go", "return t.Add(suspended)", "return t"},
	}},
	{"Extend sends no request", []edit{
		{engine + "extend.go", "if h.cause != nil || !h.validity.deadline.Before(now.Add(d)) {", "if true {"},
	}},
	{"a failed renewal is not retried in time", []edit{
		{engine + "hold_renew.go", "now.Add(delay)", "now.Add(delay + h.cfg.TTL)"},
	}},
	{"a hold continues after the store lost it", []edit{
		{engine + "loss.go", "errors.Is(err, driver.ErrGone), ", ""},
	}},
	{"a revocation is treated like any other error", []edit{
		{engine + "loss.go", "case errors.Is(err, driver.ErrRevoked):", "case false:"},
	}},
	{"renewal continues after Unlock", []edit{
		{engine + "hold_renew.go", "if h.untracked {", "if false {"},
		{engine + "hold_renew.go", "if h.cause != nil {", "if false {"},
		{engine + "hold_renew.go", "h.cause != nil || h.leaked || ", ""},
		{engine + "hold.go", "h.engine.renewer.timers.Remove(&h.timer)", "h.scheduleLocked(h.granted)"},
	}},
	{"a loss releases the lock", []edit{
		{engine + "hold.go", "h.cause = cause\n", "h.cause = cause\ngo h.engine.store.Release(h.values, h.record)\n"},
	}},
	{"Context().Err waits for the timer", []edit{
		{"context.go", "c.checkHeld()\n\treturn", "return"},
		{"context.go", "cause != nil && c.Context.Err() == nil", "false"},
		{engine + "hold.go", "after := h.endIfDueLocked(now)", "var after callbacks\n_ = now"},
	}},
	{"MaxHold is ignored", []edit{
		{engine + "hold.go", "if h.cfg.MaxHold == 0 ||", "if true ||"},
	}},
	{"AtLeast is ignored", []edit{
		{engine + "release.go", "max(0, h.cfg.MinHold-now.Sub(h.granted))", "0"},
	}},
	{"a grant with no time left reaches the caller", []edit{
		{engine + "handle.go", "left < h.minUsable()", "false"},
	}},
	{"a grant for a canceled TryLock is kept", []edit{
		{engine + "lock.go", "if !decided.CompareAndSwap(false, true) && h != nil {", "if false {"},
	}},
	{"a grant that races with a cancellation is kept", []edit{
		{engine + "waiter.go", "r.hold.discard()", ""},
	}},
	{"an acquire without a reply is not released", []edit{
		{engine + "requester.go", "if r.strayUntil.IsZero() && !r.queued {", "if true {"},
	}},
	{"a release is not repeated for a stray request", []edit{
		{engine + "reaper.go", "case err == nil && sent.Before(p.strayUntil):", "case false:"},
	}},
	{"an abandoned owner ID is reused", []edit{
		{engine + "acquisition.go", "a.requester = nil\n", "\n"},
		{engine + "requester.go", "ownerid.New(e.clientID)", `ownerid.New(e.clientID)[:36] + ":1"`},
	}},
	{"Unlock depends on the caller's context", []edit{
		{engine + "waiter.go", "valuesOf(ctx)", "ctx"},
	}},
	{"an unconfirmed release is not retried", []edit{
		{engine + "release.go", "p.release = again.send\n\th.engine.reaper.add(time.Now(), p)", "_ = p"},
	}},
	{"a repeated Unlock ignores a newer token", []edit{
		{engine + "rerelease.go", "case reply.Token == h.record.Token:", "case true:"},
	}},
	{"a release that found no hold succeeds", []edit{
		{engine + "release.go", "if !reply.Freed {", "if false {"},
	}},
	{"locks are reentrant by default", []edit{
		{"mutex.go", "case !m.opts.Reentrant:", "case false:"},
	}},
	{"the first of several unlocks releases", []edit{
		{engine + "release.go", "last := len(h.handles) == 0", "last := true"},
	}},
	{"Do does not report a loss", []edit{
		{"do.go", "if cause == nil {\n\t\treturn", "if true {\n\t\treturn"},
	}},
	{"Do fails if its release is not confirmed", []edit{
		{"do.go", "errors.Is(unlockErr, ErrLost)", "unlockErr != nil"},
	}},
	{"a local release does not wake waiters", []edit{
		{engine + "queue.go", "s.maybeAcquireLocked(q)\n\ts.maybeRemoveLocked(q)", "s.maybeRemoveLocked(q)"},
	}},
	{"a client never yields", []edit{
		{engine + "yield.go", "!f.yielding && f.lead == maxLead", "false"},
	}},
	{"two clients that take turns starve a third", []edit{
		{engine + "yield.go", "max(f.contenders, r.Waiters+1, 2)", "2"},
	}},
	{"a grant goes to a waiter with other options", []edit{
		{engine + "queue.go", "if w.cfg != *h.cfg {", "if false {"},
	}},
	{"Patience is ignored", []edit{
		{engine + "lock.go", "left, err = e.queues", "left, _ = e.queues"},
	}},
	{"Close does not end leases", []edit{
		{engine + "close.go", "h.end(driver.ErrClosed)", "_, _ = h, driver.ErrClosed"},
	}},
	{"a leaked lease is renewed forever", []edit{
		{engine + "handle.go", "hd.leaked.Store(true)", ""},
	}},
	{"each hold has its own goroutine", []edit{
		{engine + "engine.go", "h.scheduleLocked(h.granted)\n", "h.scheduleLocked(h.granted)\ne.tasks.start(func(ctx context.Context) { <-ctx.Done() })\n"},
	}},
	{"each waiter sends its own requests", []edit{
		{engine + "queue.go", " && !q.acquiring && q.backlogOf", " && q.backlogOf"},
	}},
	{"names are not validated", []edit{
		{"options.go", "driver.CheckName(name)", `driver.CheckName("k")`},
	}},
	{"an inline request ignores cancellation", []edit{
		{engine + "requester.go", "r.last.NotAfter, &r.caller)", "r.last.NotAfter, nil)"},
	}},
	{"an inline request ignores Patience", []edit{
		{engine + "lock.go", "(limits.Patience < 0 || limits.Patience > timeout)", "timeout > 0"},
	}},
	{"Wait reports a holder from before the call", []edit{
		{engine + "status.go", "w.queue.outcomes >= w.firstOutcome", "true"},
	}},
	{"a full store ends an explicit Wait", []edit{
		{engine + "status.go", "if w.failIfFull {", "if true {"},
	}},
	{"a check for loss shortens the margin", []edit{
		{engine + "hold_renew.go", "v.deadline, v.expiry = h.validity.deadline, h.validity.expiry", ""},
	}},
	{"a check for loss prolongs the hold", []edit{
		{engine + "hold_renew.go", "request.TTL = h.cfg.BaseTTL", ""},
	}},
	{"Do reports only the first cause", []edit{
		{"do.go", "!errors.Is(cause, ErrLost)", "cause == nil"},
	}},
	{"the reaper does not check early for a stray request", []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if false {"},
	}},
	{"the reaper mistakes a known hold for a stray one", []edit{
		{engine + "reaper.go", "if !reply.Freed || p.onReply != nil {", "if !reply.Freed {"},
	}},
	{"requests never time out", []edit{
		{"internal/timerq/timer.go", "t.fire()\n", "_ = t\n"},
	}},
	{"Unlock does not time out", []edit{
		{engine + "release.go", "WithTimeout(h.values, limit.Duration)", "WithTimeout(h.values, limit.Duration+time.Hour)"},
	}},
	{"renewals are not batched", []edit{
		{engine + "validity.go", "return c.BaseTTL / 6", "return 0"},
	}},
	{"the Redis queue pairs a grant with a later request", []edit{
		{redisQueue + "handoff.go", "request == t.request", "request <= t.request"},
	}},
	{"the Redis queue trusts an old notification", []edit{
		{"store/redisstore/wait.go", "age > r.TTL/10", "age > r.TTL"},
	}},
	{"the Redis queue grants a long TTL", []edit{
		{redisScripts + "lua/lib/queue.lua", "math.min(op.ttl, firstTerm)", "math.min(op.ttl, maxLife)"},
	}},
	{"the Redis waiter counts on more than its first term", []edit{
		{"store/redisstore/wait.go", "notified.Sent, notified.Life)", "notified.Sent, r.TTL)"},
	}},
	{"a first term has a shorter margin", []edit{
		{engine + "firstterm.go", "v.expiry.Add(-h.cfg.margin(h.cfg.TTL, v.skew))", "v.deadline"},
	}},
	{"the Redis reader does not look past a failed waiter", []edit{
		{redisQueue + "poll.go", "left = max(p.ticketLeft, 0)", ""},
	}},
	{"the Redis queue grants permits for a first term after an expiry", []edit{
		{redisScripts + "lua/sem/queue.lua", "op.freed and ", ""},
	}},
	{"the Redis queue grants without replicas", []edit{
		{"store/redisstore/store.go", "o.Replicas == 0 && o.Tokens", "o.Tokens"},
	}},
	{"the Redis queue grants less than the stated life", []edit{
		{redisScripts + "lua/inline/handoff.lua", "successor, life", "successor, life - 2000"},
	}},
	{"the Redis queue grants to a dead client", []edit{
		{redisScripts + "lua/inline/handoff.lua", " and counts[2] == 1", ""},
	}},
	{"the Redis queue drops a reconnecting fair ticket", []edit{
		{redisScripts + "lua/lib/queue.lua", "elseif t.state == 'f' then", "elseif false then"},
	}},
	{"the Redis queue misses a lost notification", []edit{
		{redisQueue + "refresh.go", "p.position == 0 || p.holdLeft < 0", "p.position == 0:\ncase p.holdLeft < 0"},
	}},
	{"token blocks run ahead of the Redis clock", []edit{
		{redisScripts + "lua/batch.lua", "maxBlockLead = 50000", "maxBlockLead = 1e12"},
	}},
	{"the Redis store counts a shrunk token block as whole", []edit{
		{"store/redisstore/acquire.go", "token%2 == 0", "true"},
	}},
	{"a script ignores the token mark", []edit{
		{redisScripts + "lua/inline/mark.lua", "mark >= clockToken and mark + 1", "false"},
	}},
	{"a script trusts a corrupt token mark", []edit{
		{redisScripts + "lua/inline/mark.lua", "mark < 9e15 and ", ""},
	}},
	{"a script does not raise the token mark", []edit{
		{redisScripts + "lua/inline/grant.lua", "if mark and token > mark then", "if false then"},
	}},
	{"a script does not raise a token mark that is ahead", []edit{
		{redisScripts + "lua/lib/grant.lua", "token < base + 60000000", "false"},
	}},
	{"a script lets one counter raise all tokens", []edit{
		{redisScripts + "lua/lib/grant.lua", " and token < base + 60000000", ""},
	}},
	{"a script ignores the counter", []edit{
		{redisScripts + "lua/inline/grant.lua", " and previous < base", ""},
	}},
	{"a script ignores the deadline", []edit{
		{redisScripts + "lua/inline/usual.lua", " and now <= deadline", ""},
	}},
	{"a script trusts its survey for a repeated lock", []edit{
		{redisScripts + "lua/batch.lua", "seen and not seen[counter]", "seen"},
	}},
	{"a script overwrites a counter of another type", []edit{
		{redisScripts + "lua/inline/grant.lua", "keep, 'NX')", "keep)"},
	}},
	{"a script's survey overlooks the last queue", []edit{
		{redisScripts + "lua/inline/survey.lua", "3 * count - 1", "3 * count - 2"},
	}},
	{"a script reserves one token of a block", []edit{
		{redisScripts + "lua/lib/grant.lua", "base - 1)) + block", "base - 1)) + 1"},
	}},
	{"a script drops a counter early without a mark", []edit{
		{redisScripts + "lua/inline/grant.lua", "not mark and '86400000' or ", ""},
	}},
	{"a script drops the counter of a minimum hold", []edit{
		{redisScripts + "lua/lib/operation.lua", "keepCounter(op.counter, op.rest)", ""},
	}},
	{"a script answers from a replica", []edit{
		{redisScripts + "lua/lib/grant.lua", "true, replicaError(lock)", "true, nil"},
	}},
	{"a SQLite grant does not raise the floor", []edit{
		{sqlite + "token.go", "q.Exec(\"raise_floor\", token)", "nil"},
	}},
	{"a SQLite grant keeps an older client's counter", []edit{
		{sqlite + "token.go", "if n.counter != 0 {", "if false {"},
	}},
	{"SQLite forgets purged counters", []edit{
		{sqlite + "token.go", "token = max(token, purged)", ""},
	}},
	{"a SQLite claim does not extend the offer", []edit{
		{sqlite + "try.go", "c.now, expires, int64(ttl))", "c.now, 0, int64(ttl))"},
	}},
	{"an expired SQLite offer can be claimed", []edit{
		{sqlite + "change.go", "c.hold.owner == owner && c.left() > 0", "c.hold.owner == owner"},
	}},
	{"a SQLite offer keeps another boot ID", []edit{
		{sqlite + "try.go", "if h.boot != own.boot {", "if false {"},
	}},
	{"the Redis transport merges calls for different shards", []edit{
		{transport + "merge.go", "if !standalone {", "if false {"},
	}},
	{"the Redis transport trusts a proxy's INFO", []edit{
		{transport + "standalone.go", " && probe.Val() == runID", ""},
	}},
	{"the Redis transport ignores replicas in a batch", []edit{
		{transport + "merge.go", ".checkReplicated(p.call)", ""},
	}},
	{"the Redis transport overlooks a resent batch", []edit{
		{transport + "merge.go", "p.call.sends.add(c.sends.count())", ""},
	}},
	{"the Redis transport fails a batch for one key", []edit{
		{transport + "merge.go", "refused := isReply(res.Err)", "refused := false"},
	}},
	{"the Redis transport loads the pinned script for a release", []edit{
		{transport + "op.go", "batch.PinnedTo(\"any server\")", "batch"},
	}},
	{"a tick runs again after a later one", []edit{
		{"once_due.go", "case order < 0:", "case order != 0:"},
	}},
	{"a tick has one attempt too many", []edit{
		{"once_due.go", "r.Retries+1 < o.attempts", "r.Retries < o.attempts"},
	}},
	{"a success is repeated", []edit{
		{"once_due.go", `r.Outcome == "" || r.Outcome == record.Succeeded`, `r.Outcome == ""`},
	}},
	{"a tick ahead of the store is recorded", []edit{
		{"tick.go", "!now.IsZero() && lead > maxTickLead", "now.IsZero() && lead > maxTickLead"},
	}},
	{"an outcome is sent only once", []edit{
		{"run.go", "err != nil && ctx.Err() == nil {", "err != nil && ctx.Err() == nil && false {"},
	}},
	{"an outdated tick does not give way", []edit{
		{"once_start.go", "waited >= giveWay", "waited < 0"},
	}},
	{"a live attempt counts as interrupted", []edit{
		{"once_start.go", "last.Token < l.Token() && ", ""},
	}},
	{"a hold's end ignores the skew between servers", []edit{
		{kv + "internal/state/tx.go", "Add(Skew + ttl)", "Add(ttl)"},
	}},
	{"a hold's end ignores the clock's resolution", []edit{
		{kv + "clock.go", "s.resolution + elapsed", "elapsed"},
	}},
	{"a write without a read ignores the time since the last reply", []edit{
		{kv + "clock.go", "elapsed + elapsed/driftDivisor", "elapsed/driftDivisor"},
	}},
	{"a write without a read ignores a suspend", []edit{
		{kv + "kvstore.go", "clock.SuspendAware()", "clock.Clock{}"},
	}},
	{"a waiter's writes keep a dead holder alive", []edit{
		{kv + "internal/state/tx.go", "clock.Earlier(deadline, known)", "clock.Later(deadline, known)"},
	}},
	{"a renewal shortens the observed term", []edit{
		{kv + "internal/state/tx.go", "max(ttl, tx.Left(*t))", "ttl"},
	}},
	{"a renewal keeps its stamp", []edit{
		{kv + "internal/state/tx.go", "*t = next", "t.TTL, t.End = next.TTL, next.End"},
	}},
	{"any wall clock is trusted", []edit{
		{kv + "clock.go", " && wall <= n.Latest", ""},
	}},
	{"a release leaves a delayed write possible", []edit{
		{kv + "round.go", " || c.threatened(snap)", ""},
	}},
	{"a release does not recognize its own write", []edit{
		{kv + "locks.go", " || h.Token != 0 && past.applied(tx)", ""},
	}},
	{"a refusal hides an earlier lost write", []edit{
		{kv + "update.go", "case len(h.writes) == 0:", "case noEffect(err):"},
	}},
	{"waiters never pause for a renewal", []edit{
		{kv + "internal/state/try.go", " && !tx.Pause.exists()", ""},
	}},
	{"a renewal waits for a hung round", []edit{
		{kv + "submit.go", "\t\t\tc.abort()\n", ""},
	}},
	{"a loose ticket keeps a free lock", []edit{
		{kv + "internal/state/tx.go", " || turnMissed && t.Loose > 0", ""},
	}},
	{"a foreign holder's time is trusted", []edit{
		{kv + "snapshot.go", "Stamp: stamp,", "Stamp: stamp, End: state.TimeOf(f.Renewed.Add(f.TTL)),"},
	}},
	{"a foreign holder does not end our lease", []edit{
		{kv + "internal/state/hold.go", ", tx.Foreign.exists():", ":"},
	}},
	{"a record whose token is ahead is deleted", []edit{
		{kv + "internal/state/record.go", "max(r.Written, Time(r.Token))", "r.Written"},
	}},
}
