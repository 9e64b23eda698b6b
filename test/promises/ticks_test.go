package promises

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// One machine cannot start the job, and the next unlocks before it returns.
func TestTickSucceedsOnce(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.needQueue()
		ctx, tick := s.within(2*time.Minute), holdfast.Tick{Time: time.Now(), Next: time.Now().Add(time.Hour)}
		broken, healthy, standBy := s.client(), s.client(), s.client()
		run, err := broken.OnceAt("job", tick, &holdfast.OnceOptions{Setup: time.Minute}).Start(ctx)
		servertest.Check(s, err)
		undone, skipped := make(chan error, 1), make(chan error, 1)
		time.AfterFunc(2*time.Second, func() { undone <- errors.Join(run.Undo(), run.Unlock()) })
		ran, err := healthy.OnceAt("job", tick, nil).Do(ctx, func(_ context.Context, l *holdfast.Lease) error {
			go func() { skipped <- errorOf(standBy.OnceAt("job", tick, &holdfast.OnceOptions{Attempts: 2}).Start(ctx)) }()
			defer time.Sleep(2 * time.Second)
			return l.Unlock()
		})
		if err = errors.Join(err, <-undone); !ran || err != nil {
			s.Fatalf("after an Undo, Do returned %v, %v", ran, err)
		}
		if err := <-skipped; !errors.Is(err, holdfast.ErrNotDue) {
			s.Errorf("the stand-by got %v, want ErrNotDue", err)
		}
	})
}
