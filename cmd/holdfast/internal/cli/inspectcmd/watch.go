package inspectcmd

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// watchPause is the shortest time between two reads of ls --watch.
const watchPause = time.Second

// follow shows s and the snapshots after it, until ctx is done or a write fails.
func (in *lister) follow(ctx context.Context, args []string, s output.Snapshot) error {
	w := output.NewWatch(in.Out, in.Store.Location())
	for pause := watchPause; ctx.Err() == nil; {
		err := w.Show(s)
		if err != nil {
			return err
		}
		backoff.Sleep(ctx, pause)
		start := time.Now()
		s, err = in.read(ctx, args)
		// A watch must not keep a large store busy. The limit is for a process that was suspended.
		pause = min(max(time.Since(start), watchPause), 10*watchPause)
		if err != nil {
			s, pause = output.Snapshot{Time: time.Now(), Failures: []error{err}}, watchPause
		}
	}
	return ctx.Err()
}
