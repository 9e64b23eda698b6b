//go:build unix

package croncmd

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A store is the daemon's one client. It is opened in the background, and unavailable until then.
type store struct {
	opening sync.WaitGroup
	pings   singleflight.Group

	mu   sync.Mutex // guards the fields below; held during the first attempt
	open *connect.Store
	err  error
}

// openStore retries until ctx is done. It calls fail if the first reply shows a wrong setting.
func (cmd *command) openStore(ctx context.Context, fail func(error)) *store {
	s := new(store)
	open := func() (*connect.Store, error) {
		opened, err := connect.Open(ctx, &cmd.storeFlags, cmd.out, holdfast.Options{Observer: func(context.Context, holdfast.Event) {}})
		if err == nil {
			opened.PrintWarnings(cmd.out)
		} else if !wait.IsOutage(err) {
			fail(err)
		}
		return opened, err
	}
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

func (s *store) client() (*holdfast.Client, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		return nil, lockerr.Matching(s.err, holdfast.ErrUnavailable)
	}
	return s.open.Client, nil
}

func (s *store) Record(ctx context.Context, name string) (holdfast.Record, error) {
	c, err := s.client()
	if err != nil {
		return holdfast.Record{}, err
	}
	r, err := c.Record(ctx, name)
	if errors.Is(err, driver.ErrTemporary) {
		err = lockerr.Matching(err, holdfast.ErrUnavailable)
	}
	return r, err
}

func (s *store) Records(ctx context.Context) ([]holdfast.Record, error) {
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	return c.Records(ctx)
}

// ping shares one request among concurrent probes.
func (s *store) ping(ctx context.Context) error {
	c, err := s.client()
	if err == nil {
		_, err, _ = s.pings.Do("", func() (any, error) { return nil, c.Ping(ctx) })
	}
	return err
}

// close must be called after the context of openStore has ended.
func (s *store) close() {
	if s.opening.Wait(); s.open != nil {
		s.open.Close()
	}
}
