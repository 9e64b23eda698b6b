package locks

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/wakeup"
)

// sharedLock adds readers to a oneLock. They never expire.
type sharedLock struct{ *oneLock }

func (l sharedLock) open() *Store {
	s := New(l, driver.Profile{})
	l.t.Cleanup(func() { s.Close(context.Background()) })
	return s
}

func (l sharedLock) Share(_ context.Context, _ string, ops []*sqlstore.Op) error {
	return l.do("share", func() {
		if !l.row.Live() {
			l.row.State, l.row.Owner = sqlstore.Shared, "readers"
		}
		for _, op := range ops {
			op.Row, op.Applied = l.row, l.row.State == sqlstore.Shared
		}
	})
}

func (l sharedLock) ReleaseShared(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("release shared", func() { ops[0].Applied = true })
}

func (l sharedLock) Covers(context.Context, []string) ([]sqlstore.Cover, error) {
	return nil, driver.ErrUnavailable
}

// The readers wait behind two writers, and then for the holder.
func TestWaitingReadersShareStatements(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
		holder.Try(t.Context(), fair("first"))
		holder.Try(t.Context(), fair("second"))
		s := sharedLock{oneLock: l}.open()
		var tries, granted atomic.Int64
		for i := range sqlstore.MaxBatch {
			go func() {
				r := fair(i)
				for r.Kind = driver.Read; ; {
					tries.Add(1)
					_, err := s.Try(t.Context(), r)
					if err == nil {
						granted.Add(1)
					}
					if busy, ok := errors.AsType[*driver.Busy](err); !ok || s.Wait(t.Context(), r, busy) != nil {
						return
					}
				}
			}()
		}
		for _, owner := range []string{"first", "second", "holder"} {
			time.Sleep(time.Second)
			l.unlock(holder, owner)
		}
		time.Sleep(2 * wakeup.MaxPoll)
		if granted.Load() != sqlstore.MaxBatch || tries.Load() > 4*sqlstore.MaxBatch {
			t.Errorf("%d readers were granted after %d tries, want %d after at most four each", granted.Load(), tries.Load(), sqlstore.MaxBatch)
		}
		for statement, limit := range map[string]int{"share": 20, "enqueue": 30, "refresh": 10, "place": 120, "poll": 120} {
			l.wantAtMost(statement, limit)
		}
	})
}

// The engine repeats the release after this error, and with it the second step.
func TestReleaseThatLeavesTheCoverIsUnknown(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, _ *Store) {
		_, err := sharedLock{oneLock: l}.open().Release(t.Context(), driver.Hold{Name: "a", Kind: driver.Read})
		if !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("Release returned %v, want ErrUnknown", err)
		}
	})
}
