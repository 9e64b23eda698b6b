//go:build soak

package mysqltest

import (
	"strings"
	"testing"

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
	for _, url := range []string{s.URL(t), s.URL(t)} {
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
		if got := s.Exec(t, "SELECT @@max_connections"); got != "33" {
			t.Errorf("max_connections = %s, want 33", got)
		}
	}
}

func TestPasswordAndTLS(t *testing.T) {
	url := Start(t, Options{Password: "secret'@/", ClientCert: true}).URL(t)
	Exec(t, url, create)
	wantStatementToFail(t, strings.Replace(url, "secret", "wrong", 1), count, "Access denied")
	bare, _, _ := strings.Cut(url, "?")
	wantStatementToFail(t, bare, count, "Access denied")
}

func TestFailoverLosesUnreplicatedCommits(t *testing.T) {
	s := Start(t, Options{Password: "secret", TLS: true, Binlog: true})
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
