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

func (p *progress) run(ctx context.Context) {
	t := time.NewTimer(firstPollDelay)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
			p.poll(ctx)
			t.Reset(pollInterval)
		}
	}
}

// poll looks up the holder once. Errors are not fatal, because Lock reports them.
func (p *progress) poll(ctx context.Context) {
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
}

// show prints the progress. The holder h is nil if it is unknown.
func (p *progress) show(h *output.Holder, detail string) {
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
