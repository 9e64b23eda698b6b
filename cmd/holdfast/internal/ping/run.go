package ping

import (
	"context"
	"net/http"
	"strconv"
	"time"
	"uuid"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

const (
	startTimeout = 10 * time.Second

	// These count from the end of the job.
	startGrace = 2 * time.Second // for the reply to the start
	endTimeout = 4 * time.Second // for everything

	endTries   = 3
	retryPause = 200 * time.Millisecond
)

// A Result is how a run has ended.
type Result struct {
	Succeeded bool
	Code      int  // the exit code, which may be 0 for a failure
	Retried   bool // after a failure, the tick or period has another attempt
}

// suffix returns the signal for the result.
func (r Result) suffix() string {
	switch {
	case r.Succeeded:
		return ""
	case r.Code >= 1 && r.Code <= 255:
		return strconv.Itoa(r.Code)
	}
	return "fail"
}

// A Run is a job's run whose start is being reported, or has been.
type Run struct {
	url       *URL
	id        string // lets the monitor pair the signals of runs that overlap; Healthchecks accepts only a UUID
	transport http.RoundTripper
	warn      func(text string)

	cancelStart context.CancelFunc
	startDone   chan struct{}
}

// Start reports the start of a run in the background. The caller must call End. Each report that
// fails is passed to warn, which may be called on another goroutine.
func (u *URL) Start(warn func(text string)) *Run {
	return u.start(newTransport(), uuid.NewV4().String(), warn)
}

// A Handover identifies a run, so that another process can report its end. It may be zero.
type Handover struct{ URL, ID string }

// NewHandover returns the Handover of a run that has not started yet.
func (u *URL) NewHandover() Handover { return Handover{u.url.String(), uuid.NewV4().String()} }

// StartAs is like Start, for the run of h.
func (u *URL) StartAs(h Handover, warn func(text string)) *Run {
	return u.start(newTransport(), h.ID, warn)
}

// End is like [Run.End], for a run whose start another process has reported.
func (h Handover) End(result Result, warn func(text string)) {
	if u, err := Parse(h.URL); err == nil {
		r := &Run{url: u, id: h.ID, transport: newTransport(), warn: warn, cancelStart: func() {}, startDone: make(chan struct{})}
		close(r.startDone)
		r.End(result)
	}
}

func (u *URL) start(transport http.RoundTripper, id string, warn func(text string)) *Run {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	r := &Run{url: u, id: id, transport: transport, warn: warn, cancelStart: cancel, startDone: make(chan struct{})}
	go func() {
		defer close(r.startDone)
		defer cancel()
		// A start is sent only once. If a copy came after the end, the job would seem to hang.
		if f := r.send(ctx, "start"); f != nil {
			warn("the monitor of --ping may have missed the job's start: " + f.cause)
		}
	}()
	return r
}

// End reports the result after the start, and takes four seconds at most. It does not report a
// failure that is retried. If no later attempt succeeds or fails, the monitor notices the silence.
func (r *Run) End(result Result) {
	ctx, cancel := context.WithTimeout(context.Background(), endTimeout)
	defer cancel()
	defer time.AfterFunc(startGrace, r.cancelStart).Stop()
	<-r.startDone
	if !result.Succeeded && result.Retried {
		return
	}
	if f := r.sendWithRetries(ctx, result.suffix()); f != nil {
		r.warn("the monitor of --ping may have missed the job's end: " + f.cause)
	}
}

func (r *Run) sendWithRetries(ctx context.Context, suffix string) *failure {
	for tries := 1; ; tries++ {
		f := r.send(ctx, suffix)
		if f == nil || f.permanent || tries == endTries {
			return f
		}
		if !backoff.Sleep(ctx, retryPause) {
			return f
		}
	}
}

func (r *Run) send(ctx context.Context, suffix string) *failure {
	return post(ctx, r.transport, r.url.endpoint(suffix, r.id))
}
