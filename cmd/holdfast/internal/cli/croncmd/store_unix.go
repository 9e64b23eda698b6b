//go:build unix

package croncmd

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// A store reads the jobs' records with the daemon's one client.
type store struct{ *daemon.Store }

// openStore retries until ctx is done. It calls fail if the first reply shows a wrong setting.
func (cmd *command) openStore(ctx context.Context, fail func(error)) store {
	return store{daemon.Open(ctx, func() (*connect.Store, error) {
		opened, err := daemon.Connect(ctx, &cmd.storeFlags, cmd.out, holdfast.Options{Observer: func(context.Context, holdfast.Event) {}})
		if err == nil {
			opened.PrintWarnings(cmd.out)
			_, _ = admin.Of(opened.Client).Connections(ctx) // On a small server, the client then keeps to one.
		} else if !wait.IsOutage(err) {
			fail(err)
		}
		return opened, err
	})}
}

// timeLeft implements children.timeLeft.
func (s store) timeLeft(name, owner string) time.Duration {
	c, err := s.Client()
	if err != nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
	defer cancel()
	h, err := c.Holder(ctx, name)
	if err != nil || h.Owner != owner {
		return 0
	}
	return max(time.Until(h.Until), 0)
}
