package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Probes returns the routes /healthz and /readyz. The daemon is ready until running is done. It
// is healthy during an outage too, because a restart would only end its work.
func (s *Store) Probes(running context.Context, out *output.Printer) *http.ServeMux {
	return probes(running, out, func() (string, error) {
		err := s.ping(running)
		return describe(err), err
	})
}

// JobProbes is like Probes for a daemon whose jobs open the store themselves, which open tries.
// The daemon's own connection can outlive its password. A full server is no failure, because
// jobs wait for room.
func (s *Store) JobProbes(running context.Context, out *output.Printer, open func() error) *http.ServeMux {
	failed := func(err error) bool { return err != nil && !errors.Is(err, lockerr.ErrConnectionLimit) }
	fresh := &cachedCheck{check: open, maxAge: 3 * time.Second, patience: 500 * time.Millisecond}
	return probes(running, out, func() (string, error) {
		if err := s.ping(running); failed(err) {
			return describe(err), err
		}
		if err := fresh.result(); failed(err) {
			return "jobs cannot open the store", err
		}
		return "", nil
	})
}

// describe returns the state of a store whose ping has had this result, or "" if it is ready.
func describe(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, holdfast.ErrUnavailable):
		return "the store is unreachable"
	}
	return "the store grants no lock"
}

// probes logs each new state, because an orchestrator shows only that its probe has failed.
func probes(running context.Context, out *output.Printer, check func() (state string, cause error)) *http.ServeMux {
	var logged atomic.Value
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if running.Err() != nil {
			http.Error(w, "stopping", http.StatusServiceUnavailable)
			return
		}
		state, cause := check()
		isNew := logged.Swap(state) != state
		if cause == nil {
			fmt.Fprintln(w, "ok")
			return
		}
		if isNew {
			out.Warnf("not ready, because %s: %v", state, cause)
		}
		if errors.Is(cause, holdfast.ErrRefused) { // The error of an outage would show the servers' addresses to anyone.
			state += ": " + cause.Error()
		}
		http.Error(w, state, http.StatusServiceUnavailable)
	})
	return mux
}
