package locker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

const (
	pollInterval = time.Second
	maxPollTicks = int(wait.MaxPollDelay / pollInterval) // the most ticks between two polls
)

// progress reports the current holders while a run waits for a lock.
type progress struct {
	out     *output.Printer
	client  *holdfast.Client
	current func() string // returns the lock that the run waits for
	name    string        // the latest result of current
	kind    nesting.Kind  // of the run
	scope   string        // see [connect.Store]
	start   time.Time
	last    output.Blockers // in the latest event
	detail  string          // the latest poll's part of the status line

	standsBy   func() bool // see [Locker.standsBy]; may be nil
	standingBy bool        // its latest result
}

// run updates the status line on each tick. It polls less and less often, because
// hundreds of runs may be waiting.
func (p *progress) run(ctx context.Context) {
	backoff.Sleep(ctx, wait.FirstPollDelay)
	for tick, due := 0, 0; ctx.Err() == nil; tick++ {
		if name := p.current(); name != p.name {
			p.name, p.last, due = name, output.Blockers{}, tick
		}
		if tick < due {
			p.show(nil, p.detail)
		} else if p.poll(ctx) {
			due = tick + min(2*tick+2, maxPollTicks)
		}
		backoff.Sleep(ctx, pollInterval)
	}
}

// poll looks up the holders once, and reports whether it found any. Errors are not fatal,
// because Lock reports them.
func (p *progress) poll(ctx context.Context) bool {
	pollCtx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	hs, err := p.client.HoldersOf(pollCtx, p.name)
	switch {
	case ctx.Err() != nil: // The wait is over.
	case errors.Is(err, holdfast.ErrUnavailable):
		p.show(nil, ": the store is slow or unreachable")
	case len(hs) == 0:
		p.show(nil, "")
	case slices.ContainsFunc(hs, p.isOwn): // This run has just acquired the lock.
	default:
		if !p.standingBy && p.standsBy != nil && p.standsBy() {
			p.standingBy, p.last = true, output.Blockers{}
		}
		if b := blockersOf(pollCtx, p.client, hs, p.kind); ctx.Err() == nil {
			p.show(&b, ", "+b.ForWaiter())
		}
	}
	return len(hs) > 0
}

func (p *progress) isOwn(h holdfast.Holder) bool { return h.Owner == ShortID(p.client) }

// show prints the progress. If the holders are unknown, b is nil.
func (p *progress) show(b *output.Blockers, detail string) {
	p.detail = detail
	waited := time.Since(p.start)
	if p.out.JSON {
		p.emit(b, waited)
		return
	}
	verb := "waiting"
	if p.standingBy {
		verb = "standing by"
	}
	text := fmt.Sprintf("%s %s for %q%s", verb, duration.Brief(waited), p.name, detail)
	if p.scope != "" {
		text += " [" + p.scope + "]"
	}
	p.out.SetStatus(text)
}

// emit prints a "waiting" event if the holders have changed.
func (p *progress) emit(b *output.Blockers, waited time.Duration) {
	if b == nil || b.Same(p.last) {
		return
	}
	p.last = *b
	e := b.Event("waiting", p.name)
	e.Waited, e.StandingBy, e.Message = lockjson.Seconds(waited), p.standingBy, p.scope
	p.out.Emit(e)
}
