package transport

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// A scriptedFailover calls afterReply in place of the pause that follows the next reply.
type scriptedFailover struct {
	moves, calls uint64
	afterReply   func() (moved bool, err error)
}

func (f *scriptedFailover) SteadySince(time.Time) bool { return true }

func (f *scriptedFailover) Await(context.Context) (uint64, error) {
	if f.calls++; f.calls%2 == 1 || f.afterReply == nil {
		return f.moves, nil
	}
	moved, err := f.afterReply()
	if f.afterReply = nil; moved {
		f.moves++
	}
	return f.moves, err
}

// failingOver returns a transport after its handshake, and an acquire of the lock "k".
func failingOver(t *testing.T) (*Transport, *scriptedFailover, *redistest.Server, Op) {
	t.Parallel()
	s, f := redistest.Start(t, redistest.Spec{}), new(scriptedFailover)
	tr := newTransport(t, newClient(t, s))
	tr.config.Failover = f
	_, err := tr.Route(t.Context(), "k", NeedHandshake)
	servertest.Check(t, err)
	return tr, f, s, Op{LockKeys: keyspace.Keys{}.All("k"), Code: "1", Owner: "me:1", Millis: 600_000, NotAfter: 1 << 53, Publish: "PUBLISH"}
}

func TestGrantOfAReplacedMasterIsUnknown(t *testing.T) {
	tr, f, _, op := failingOver(t)
	for _, pause := range []func() (bool, error){
		func() (bool, error) { return true, nil },
		func() (bool, error) { return false, context.DeadlineExceeded },
	} {
		f.afterReply = pause
		_, err := tr.Acquire(t.Context(), tr.single, &op, nil)
		if !errors.Is(err, driver.ErrUnknown) || !errors.Is(err, driver.ErrTemporary) || errors.Is(err, driver.ErrRefused) {
			t.Errorf("Acquire: %v, want an unknown outcome that the engine retries", err)
		}
	}
}

func TestWritesAreRepeatedOnTheNewMaster(t *testing.T) {
	tr, f, s, _ := failingOver(t)
	put := Call{Script: script.PutValue, Keys: []string{"v"}, Args: []any{fmt.Sprintf("%019d", 1), fmt.Sprintf("%019d 0 x", 1), 0, "PUBLISH"}}
	for name, write := range map[string]func() error{
		"Run":         func() error { _, err := tr.Run(t.Context(), put); return err },
		"RunPipeline": func() error { return tr.RunPipeline(t.Context(), tr.single, []Call{put})[0].Err },
	} {
		f.afterReply = func() (bool, error) { s.Do("DEL", "v"); return true, nil }
		if err := write(); err != nil || s.Do("DEL", "v") != int64(1) {
			t.Errorf("%s: %v, want the value on the new master", name, err)
		}
	}
}

func TestRefusalOfTheNewMasterDoesNotDenyTheFirstCopy(t *testing.T) {
	tr, f, s, op := failingOver(t)
	_, err := tr.Acquire(t.Context(), tr.single, &op, nil)
	servertest.Check(t, err)
	f.afterReply = func() (bool, error) { s.Kill(); tr.single.stalePool.Store(true); return true, nil }
	op.Code, op.Millis = "r", 0
	if _, err := tr.Release(t.Context(), tr.single, &op); !errors.Is(err, driver.ErrUnknown) || errors.Is(err, driver.ErrUnavailable) {
		t.Errorf("Release: %v, want only ErrUnknown", err)
	}
}

func TestRepeatedReleaseReportsTheFirstReply(t *testing.T) {
	tr, f, s, acquire := failingOver(t)
	release := acquire
	release.Code, release.Millis = "r", 0
	for newOwner, wantKeys := range map[string]int64{"me:1": 0, "successor:1": 1} {
		s.Do("DEL", "k")
		_, err := tr.Acquire(t.Context(), tr.single, &acquire, nil)
		servertest.Check(t, err)
		f.afterReply = func() (bool, error) {
			s.Do("HSET", "k", newOwner, 1)
			s.Do("PEXPIRE", "k", 600_000)
			return true, nil
		}
		reply, err := tr.Release(t.Context(), tr.single, &release)
		if _, missing := reply.Field(0).(string); err != nil || missing || s.Do("EXISTS", "k") != wantKeys {
			t.Errorf("with %s on the new master, Release = %v, %v; want success and %d keys", newOwner, reply.Field(0), err, wantKeys)
		}
	}
}
