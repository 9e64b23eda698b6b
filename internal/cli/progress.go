package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/output"
)

const (
	firstPollDelay = 250 * time.Millisecond // Most waits are shorter.
	pollInterval   = time.Second
	maxPollTicks   = 10 // the most ticks of pollInterval between two polls
)

// progress reports the current holder while a run waits for a lock.
type progress struct {
	out     *output.Printer
	client  *holdfast.Client
	name    string
	scope   string // see store.scope
	start   time.Time
	last    output.Holder
	emitted bool
	detail  string // the latest poll's part of the status line
}

// startProgress polls the store in a goroutine if progress is shown. The stop
// function waits for the goroutine and clears the status line.
func startProgress(ctx context.Context, p *progress) (stop func()) {
	if !p.out.ShowsProgress() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	p.start = time.Now()
	go func() {
		defer close(done)
		p.run(ctx)
	}()
	return func() {
		cancel()
		<-done
		p.out.ClearStatus()
	}
}

// run updates the status line on each tick. It polls less and less often, because
// hundreds of runs may be waiting.
func (p *progress) run(ctx context.Context) {
	t := time.NewTimer(firstPollDelay)
	defer t.Stop()
	for tick, due := 0, 0; ; tick++ {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		if tick < due {
			p.show(nil, p.detail)
		} else if p.poll(ctx) {
			due = tick + min(2*tick+2, maxPollTicks)
		}
		t.Reset(pollInterval)
	}
}

// poll looks up the holder once, and reports whether it found one. Errors are not fatal,
// because Lock reports them.
func (p *progress) poll(ctx context.Context) bool {
	pollCtx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	h, err := p.client.Holder(pollCtx, p.name)
	switch {
	case ctx.Err() != nil: // The wait is over.
	case errors.Is(err, holdfast.ErrUnavailable):
		p.show(nil, ": the store is not responding")
	case err != nil:
		p.show(nil, "")
	case h.Owner == p.client.ID()[:8]: // This run has just acquired the lock.
	default:
		holder := output.NewHolder(h)
		p.show(holder, ", "+holder.ForWaiter())
	}
	return err == nil
}

// show prints the progress. The holder h is nil if it is unknown.
func (p *progress) show(h *output.Holder, detail string) {
	p.detail = detail
	waited := time.Since(p.start)
	if p.out.JSON {
		p.emit(h, waited)
		return
	}
	text := fmt.Sprintf("waiting %s for %q%s", output.RoundDuration(waited), p.name, detail)
	if p.scope != "" {
		text += " [" + p.scope + "]"
	}
	p.out.SetStatus(text)
}

// emit prints a "waiting" event if the holder has changed.
func (p *progress) emit(h *output.Holder, waited time.Duration) {
	if h == nil || p.emitted && h.Owner == p.last.Owner && h.Resting == p.last.Resting {
		return
	}
	p.last, p.emitted = *h, true
	p.out.Emit(output.Event{Event: "waiting", Name: p.name, Holder: h, Waited: output.Seconds(waited), Message: p.scope})
}
