//go:build soak

package pgtest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	create = "CREATE TABLE t (n int)"
	insert = "INSERT INTO t VALUES (1)"
	count  = "SELECT count(*) FROM t"
)

func wantRows(t *testing.T, url, want string) {
	t.Helper()
	if got := Exec(t, url, count); got != want {
		t.Errorf("the table has %s rows, want %s", got, want)
	}
}

func wantStatementToFail(t *testing.T, url, statement, want string) {
	t.Helper()
	if _, err := query(url, statement); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s at %s: %v, want %q", statement, url, err, want)
	}
}

func TestURLsAreSeparate(t *testing.T) {
	s := Shared(t)
	for _, url := range []string{s.URL(t), s.URL(t), s.DatabaseURL(t)} {
		Exec(t, url, create+";"+insert)
		wantRows(t, url, "1")
	}
}

func TestCommitsSurviveKill(t *testing.T) {
	for _, durable := range []bool{false, true} {
		s := Start(t, Options{Durable: durable, Settings: []string{"max_connections=33"}})
		url := s.URL(t)
		s.Freeze()
		s.Thaw()
		Exec(t, url, create+";"+insert)
		s.Freeze()
		s.Kill()
		wantStatementToFail(t, url, count, "refused")
		s.Restart()
		wantRows(t, url, "1")
		if got := s.Exec(t, "SHOW max_connections"); got != "33" {
			t.Errorf("max_connections = %s, want 33", got)
		}
	}
}

func TestPasswordAndTLS(t *testing.T) {
	url := Start(t, Options{Password: "secret'@/", ClientCert: true}).URL(t)
	Exec(t, url, create)
	wantStatementToFail(t, strings.Replace(url, "secret", "wrong", 1), count, "password authentication failed")
	bare, _, _ := strings.Cut(url, "?")
	wantStatementToFail(t, bare, count, "client certificate")
}

func TestFailoverLosesUnreplicatedCommits(t *testing.T) {
	s := Start(t, Options{Password: "secret", TLS: true})
	url := s.URL(t)
	for range 2 { // a promoted replica can have a replica too
		r := s.StartReplica(t)
		replicaURL := servertest.WithAddr(t, url, r.Addr())
		Exec(t, url, create+";"+insert)
		r.CatchUp(t)
		wantStatementToFail(t, replicaURL, insert, "read-only")
		r.Link.DropReplies()
		Exec(t, url, insert)
		s.Kill()
		r.Promote(t)
		wantRows(t, replicaURL, "1")
		Exec(t, replicaURL, "DROP TABLE t")
		s, url = r.Server, replicaURL
	}
}

func TestBouncer(t *testing.T) {
	for _, s := range []*Server{Shared(t), Start(t, Options{Password: "secret"})} {
		b := s.StartBouncer(t, "default_pool_size=1")
		for range 2 {
			url := b.URL(t)
			first := Exec(t, url, create+"; SELECT pg_backend_pid()")
			if second := Exec(t, url, "SELECT pg_backend_pid()"); second != first {
				t.Errorf("two clients used the backends %s and %s, want the same", first, second)
			}
		}
	}
}

// Each connection has its own process, which Freeze must stop too.
func TestFreezeStopsOpenConnections(t *testing.T) {
	s := Start(t, Options{})
	conn, err := pgconn.Connect(t.Context(), s.AdminURL())
	servertest.Check(t, err)
	defer conn.Close(t.Context())
	s.Freeze()
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := conn.Ping(ctx); !pgconn.Timeout(err) {
		t.Errorf("Ping = %v, want a timeout", err)
	}
}
