package latchcmd

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// failingPuts fails each Put once err is set.
type failingPuts struct {
	driver.Store
	driver.ValueStore
	err error
}

func (s *failingPuts) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	if s.err != nil {
		return driver.Value{}, s.err
	}
	return s.ValueStore.Put(ctx, p)
}

func TestWaitForLostLatchHasUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		l := &latcher{Out: output.NewPrinter(io.Discard), Store: clitest.Open(t, server.Store()), name: "k", count: 2}
		if err := l.set(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second, server.Forget)
		if err := l.wait(t.Context()); exit.Code(err) != exit.Unknown {
			t.Errorf("exit code %d, want %d: %v", exit.Code(err), exit.Unknown, err)
		}
	})
}

// The exit code tells a count-down that can be repeated from one that may have counted.
func TestLatchDownFailure(t *testing.T) {
	for storeErr, want := range map[error]int{driver.ErrUnavailable: exit.Unavailable, driver.ErrUnknown: exit.Unknown} {
		synctest.Test(t, func(t *testing.T) {
			s := &failingPuts{Store: memstore.NewServer().Store()}
			s.ValueStore = s.Store.(driver.ValueStore)
			l := &latcher{Out: output.NewPrinter(io.Discard), Store: clitest.Open(t, s), name: "k", count: 2}
			if err := l.set(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.err = storeErr
			if err := l.down(t.Context()); exit.Code(err) != want {
				t.Errorf("after %q: exit code %d, want %d: %v", storeErr, exit.Code(err), want, err)
			}
		})
	}
}
