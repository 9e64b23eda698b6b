package postgresstore

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestHolderKeepsItsConnectionWhenAnotherBreaks(t *testing.T) {
	t.Parallel()
	p, link := linked(t)
	s, r := p.open(), request("b")
	ctx, cancel := context.WithCancel(t.Context())
	check(t, s.Init(ctx, driver.InitOptions{}))
	h := s.acquire("a")

	// Two statements at once leave two connections.
	link.HoldReplies(r.Owner)
	done := async(func() error { _, err := s.Try(ctx, r); return err })
	link.WaitReply(t, r.Owner)
	check(t, s.renew(h))
	link.Resume()
	check(t, testutil.Receive(t, "the grant", done))

	pgtest.Shared(t).Exec(t, "ALTER ROLE "+p.role+" CONNECTION LIMIT 0")
	r = request("c")
	link.HoldReplies(r.Owner)
	done = async(func() error { _, err := s.Try(ctx, r); return err })
	link.WaitReply(t, r.Owner)
	cancel()
	wantError(t, testutil.Receive(t, "the error", done), driver.ErrUnknown, "")
	link.Resume()
	testutil.Eventually(t, "a renewal", func() bool { return s.renew(h) == nil })
}

func TestConnectionsNamesTheTightestLimit(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pgtest.Shared(t).Exec(t, "ALTER ROLE "+p.role+" CONNECTION LIMIT 3")
	s := p.open()
	check(t, s.Ping(t.Context()))
	if n, err := s.Connections(t.Context()); err != nil || n != (driver.Connections{Used: 1, Limit: 3, PerHolder: 1}) {
		t.Errorf("Connections returned %+v, %v", n, err)
	}
}
