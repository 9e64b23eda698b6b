//go:build soak && unix

package connect

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// testStaleServer checks that a server which has missed writes answers no question about them.
// Each question has its own client, because a failure ends a connection.
func testStaleServer(t *testing.T, current, stale string, cutOff func()) {
	questions := map[string]func(context.Context, *holdfast.Client) error{
		"Latch.Wait": func(ctx context.Context, c *holdfast.Client) error { return c.Latch("latch", nil).Wait(ctx) },
		"Leader":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Election("e", nil).Leader(ctx)) },
		"Record":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Record(ctx, "e")) },
		"Holder":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Holder(ctx, "k")) },
		"TryLock":    func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Mutex("k", nil).TryLock(ctx)) },
	}
	writer, readers := open(t, current, &holdfast.Options{Timeout: time.Minute}), map[string]*holdfast.Client{}
	for name := range questions {
		readers[name] = open(t, stale, &holdfast.Options{Timeout: time.Minute})
	}
	cutOff()
	servertest.Check(t, errorOf(writer.Latch("latch", nil).Set(t.Context(), 1)))
	lease, err := writer.Mutex("k", nil).Lock(t.Context())
	servertest.Check(t, err)
	defer lease.Unlock()
	term, err := writer.Election("e", nil).Campaign(t.Context(), "v")
	servertest.Check(t, err)
	defer term.Unlock()
	for name, ask := range questions {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		err := ask(ctx, readers[name])
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrRefused) {
			t.Errorf("%s returned %v, want a failure of the store", name, err)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func TestStaleServerDecidesNothing(t *testing.T) {
	t.Run("etcd", func(t *testing.T) {
		e := etcdtest.StartEnsemble(t, etcdtest.Options{Tick: 500 * time.Millisecond}) // The follower notices late.
		follower := e.Follower()
		testStaleServer(t, "etcd://"+e.Leader().Addr(), "etcd://"+follower.Addr(), func() { e.Isolate(follower) })
	})
	t.Run("zookeeper", func(t *testing.T) {
		e := zktest.StartEnsemble(t, zktest.Options{Settings: []string{"syncLimit=100"}})
		follower := e.Follower()
		testStaleServer(t, "zookeeper://"+e.Leader().Addr(), "zookeeper://"+follower.Addr(), func() { e.Isolate(follower) })
	})
	t.Run("redis", func(t *testing.T) {
		master, former := redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})
		testStaleServer(t, master.URL(), former.URL(), func() { former.Do("replicaof", "127.0.0.1", servertest.Port(servertest.Addr(t))) })
	})
}
