package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

var (
	errStopping    = errors.New("stopping")
	errUnreachable = errors.New("the store is unreachable")
	errCannotOpen  = errors.New("jobs cannot open the store")
)

// Probes returns the routes /healthz and /readyz. The daemon is ready until running is done. It
// is healthy during an outage too, because a restart would only end its work.
func (s *Store) Probes(running context.Context) *http.ServeMux {
	return probes(running, func() error {
		if s.ping(running) != nil {
			return errUnreachable
		}
		return nil
	})
}

// JobProbes is like Probes for a daemon whose jobs open the store themselves, which open tries.
// The daemon's own connection can outlive its password. A full server is no failure, because
// jobs wait for room.
func (s *Store) JobProbes(running context.Context, open func() error) *http.ServeMux {
	failed := func(err error) bool { return err != nil && !errors.Is(err, lockerr.ErrConnectionLimit) }
	fresh := &cachedCheck{check: open, maxAge: 3 * time.Second, patience: 500 * time.Millisecond}
	return probes(running, func() error {
		switch {
		case failed(s.ping(running)):
			return errUnreachable
		case failed(fresh.result()):
			return errCannotOpen
		}
		return nil
	})
}

func probes(running context.Context, ready func() error) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		err := errStopping
		if running.Err() == nil {
			err = ready()
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	return mux
}
