package proc

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/holdfast-go/holdfast/internal/task"
)

// CatchSignals returns a channel of the signals that cancel a wait or are forwarded
// to the command. If SIGHUP or SIGINT was ignored at startup, as under nohup, it stays
// ignored in both processes. The Go runtime does not reveal that for other signals.
func CatchSignals() chan os.Signal {
	sigs := make(chan os.Signal, 16)
	catch(sigs, append(terminatingSignals(), forwardOnlySignals()...))
	// A broken pipe on standard error must not kill this process and, with it, the command.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	catching.Go(func() { catch(sigs, realTimeSignals()) })
	return sigs
}

// IgnoreSignals keeps this process alive through the signals that a service manager may send
// to all processes of a service, and through a broken pipe. The Go runtime already ignores the
// real-time signals.
func IgnoreSignals() { signal.Ignore(append(terminatingSignals(), syscall.SIGPIPE)...) }

// catching is done once the real-time signals are caught too. That takes a millisecond, so it
// overlaps with opening the store. Until then, the Go runtime ignores them.
var catching sync.WaitGroup

func catch(sigs chan<- os.Signal, list []os.Signal) {
	for _, s := range list {
		if !signal.Ignored(s) {
			signal.Notify(sigs, s)
		}
	}
}

// CancelOnSignal returns a context that the first terminating signal cancels. After
// stop returns, signals stay in sigs for the next reader.
func CancelOnSignal(sigs <-chan os.Signal) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(context.Background())
	return ctx, task.Start(context.Background(), func(watching context.Context) {
		for {
			select {
			case s := <-sigs:
				if n, ok := Terminating(s); ok {
					cancel(&signalError{n})
					return
				}
			case <-watching.Done():
				return
			}
		}
	})
}

// CanceledBy returns the signal that canceled a context from CancelOnSignal.
func CanceledBy(ctx context.Context) (syscall.Signal, bool) {
	if e, ok := errors.AsType[*signalError](context.Cause(ctx)); ok {
		return e.sig, true
	}
	return 0, false
}

type signalError struct{ sig syscall.Signal }

func (e *signalError) Error() string { return "stopped by signal: " + e.sig.String() }
