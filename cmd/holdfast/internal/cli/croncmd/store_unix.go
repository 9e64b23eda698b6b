//go:build unix

package croncmd

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A store reads the jobs' records with the daemon's one client.
type store struct{ *daemon.Store }

// openStore retries until ctx is done. It calls fail if the first reply shows a wrong setting.
func (cmd *command) openStore(ctx context.Context, fail func(error)) store {
	return store{daemon.Open(ctx, func() (*connect.Store, error) {
		opened, err := connect.Open(ctx, &cmd.storeFlags, cmd.out, holdfast.Options{Observer: func(context.Context, holdfast.Event) {}})
		if err == nil {
			opened.PrintWarnings(cmd.out)
			_, _ = opened.Client.Connections(ctx) // On a small server, the client then keeps to one.
		} else if !wait.IsOutage(err) {
			fail(err)
		}
		return opened, err
	})}
}

func (s store) Record(ctx context.Context, name string) (holdfast.Record, error) {
	c, err := s.Client()
	if err != nil {
		return holdfast.Record{}, err
	}
	r, err := c.Record(ctx, name)
	if errors.Is(err, driver.ErrTemporary) {
		err = lockerr.Matching(err, holdfast.ErrUnavailable)
	}
	return r, err
}

func (s store) Records(ctx context.Context) ([]holdfast.Record, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	return c.Records(ctx)
}
