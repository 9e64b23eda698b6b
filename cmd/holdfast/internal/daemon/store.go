// Package daemon has what "holdfast cron" and "holdfast agent" share, so that both outlast an
// outage at their start: a store that opens in the background, and the probes for its state.
package daemon

import (
	"context"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A Store is a daemon's one client. It is unavailable until it has been opened.
type Store struct {
	opening sync.WaitGroup
	pings   singleflight.Group

	mu   sync.Mutex // guards the fields below; held during the first attempt
	open *connect.Store
	err  error
}

// Open calls open in the background until that succeeds or ctx is done.
func Open(ctx context.Context, open func() (*connect.Store, error)) *Store {
	s := new(Store)
	s.mu.Lock()
	s.opening.Go(func() {
		s.open, s.err = open()
		s.mu.Unlock()
		for failures := 1; s.open == nil && ctx.Err() == nil; failures++ {
			backoff.Sleep(ctx, backoff.Delay(failures))
			opened, err := open()
			s.mu.Lock()
			s.open, s.err = opened, err
			s.mu.Unlock()
		}
	})
	return s
}

// Connect is like [connect.Open], but fails if the store will never grant a lock. Open accepts such a
// store for inspection, so a nightly job would otherwise be the first to find that out.
func Connect(ctx context.Context, f *connect.Flags, out *output.Printer, o holdfast.Options) (*connect.Store, error) {
	s, err := connect.Open(ctx, f, out, o)
	if err != nil {
		return nil, err
	}
	switch err := s.Client.Ping(ctx); {
	case lockerr.IsPermanentRefusal(err):
		s.Close()
		return nil, err
	case err != nil && ctx.Err() == nil:
		out.Warnf("the store grants no lock at present: %v", err)
	}
	return s, nil
}

// Opened returns the store, or else the error of the last attempt. It waits for the first attempt.
func (s *Store) Opened() (*connect.Store, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open, s.err
}

// Client is like Opened, but its error always matches [holdfast.ErrUnavailable].
func (s *Store) Client() (*holdfast.Client, error) {
	open, err := s.Opened()
	if err != nil {
		return nil, lockerr.Matching(err, holdfast.ErrUnavailable)
	}
	return open.Client, nil
}

// ping shares one request among concurrent probes.
func (s *Store) ping(ctx context.Context) error {
	open, err := s.Opened()
	if err == nil {
		_, err, _ = s.pings.Do("", func() (any, error) { return nil, open.Client.Ping(ctx) })
	}
	return err
}

// Close must be called after the context of Open has ended.
func (s *Store) Close() {
	if s.opening.Wait(); s.open != nil {
		s.open.Close()
	}
}
