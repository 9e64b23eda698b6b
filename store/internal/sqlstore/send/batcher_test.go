package send

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

// newSender returns a sender that is closed at the end of the test.
func newSender(t *testing.T, b sqlstore.Backend) *Sender {
	tasks := task.NewGroup()
	t.Cleanup(func() {
		tasks.Stop()
		tasks.Wait()
	})
	s, _ := New(b, tasks, func() bool { return false })
	return s
}

func run(t *testing.T, test func(*testing.T, *Batcher, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		s := newSender(t, f)
		test(t, s.NewBatcher(s.Update(Ordinary, f.Renew)), f)
	})
}

func write(b *Batcher, name string) func(context.Context) error {
	return func(ctx context.Context) error { return b.Do(ctx, &Call{Name: name}) }
}

func TestBatches(t *testing.T) {
	run(t, func(t *testing.T, b *Batcher, f *fakebackend.Backend) {
		for _, name := range []string{"first", "c", "b", "a", "b"} {
			fakebackend.Start(t, time.Second, nil, write(b, name))
		}
		fakebackend.Start(t, fakebackend.Latency/2, driver.ErrUnavailable, write(b, "leaves the queue"))
		fakebackend.Start(t, fakebackend.Latency*3/2, driver.ErrUnknown, write(b, "leaves in flight"))
		f.Want("write", time.Second, 1, 4, 1)
	})
}

func TestBadRowFailsAlone(t *testing.T) {
	run(t, func(t *testing.T, b *Batcher, f *fakebackend.Backend) {
		for i := range 100 {
			fakebackend.Start(t, time.Second, nil, write(b, fmt.Sprint(i)))
		}
		fakebackend.Start(t, time.Second, driver.ErrCorrupt, write(b, "corrupt"))
		fakebackend.Start(t, time.Second, driver.ErrUnknown, write(b, "blocked"))
		f.Drain("write", 2*time.Second)
		f.Want("write", time.Second)
	})
}

func TestSilentConnections(t *testing.T) {
	run(t, func(t *testing.T, b *Batcher, f *fakebackend.Backend) {
		fakebackend.Start(t, time.Hour, driver.ErrClosed, write(b, "silent"))
		for range 2 * sqlstore.MaxCalls { // A batch without callers gives up its slot.
			fakebackend.Start(t, time.Second, nil, write(b, "a"))
			time.Sleep(time.Second)
			fakebackend.Start(t, time.Second, nil, write(b, "a"))
			fakebackend.Start(t, time.Second, driver.ErrUnknown, write(b, "silent"))
			time.Sleep(2 * time.Second)
		}
	})
}

func TestBlockedTableError(t *testing.T) {
	run(t, func(t *testing.T, b *Batcher, _ *fakebackend.Backend) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		const want = "another transaction, such as a backup, blocks the lock table; wait for it or end it"
		if err := write(b, "blocked")(ctx); !errors.Is(err, driver.ErrUnavailable) || err.Error() != want {
			t.Errorf("got error %q, want ErrUnavailable with the text %q", err, want)
		}
	})
}
