package postgresstore

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func (s store) wantSeverity(name string, want driver.Severity) {
	s.tb.Helper()
	found, err := s.Diagnose(s.tb.Context())
	check(s.tb, err)
	if !slices.ContainsFunc(found, func(f driver.Finding) bool { return f.Check == name && f.Severity == want }) {
		s.tb.Errorf("the check %q is not %v in %+v", name, want, found)
	}
}

func TestSubscribersAndBackupsAreNotStandbys(t *testing.T) {
	t.Parallel()
	server := pgtest.Shared(t)
	for _, params := range []map[string]string{{"replication": "database"}, {"replication": "true", "application_name": "pg_basebackup"}} {
		config, err := pgconn.ParseConfig(server.AdminURL())
		check(t, err)
		maps.Copy(config.RuntimeParams, params)
		conn, err := pgconn.ConnectConfig(t.Context(), config)
		check(t, err)
		defer conn.Close(context.Background())
	}
	s := newPlace(t, server).open()
	s.acquire("k")
	s.wantSeverity("replication", driver.Fine)
}

func TestSlowReplyIsNoClockSkew(t *testing.T) {
	t.Parallel()
	server := pgtest.Shared(t)
	link := servertest.NewLink(t, server.Addr())
	s := newPlace(t, server).via(link.Addr()).open()
	s.acquire("k")
	const status = "transaction_read_only"
	link.ClearHistory()
	link.HoldReplies(status)
	var delay sync.WaitGroup
	defer delay.Wait()
	delay.Go(func() {
		defer link.Resume()
		link.WaitReply(t, status)
		time.Sleep(1100 * time.Millisecond) // The doctor tolerates a skew of one second.
	})
	s.wantSeverity("clock", driver.Fine)
}
