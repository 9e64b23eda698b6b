package mysqltest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Replica is an asynchronous, read-only replica. Use [servertest.WithAddr] to point
// a URL of the primary at it.
type Replica struct {
	*Server
	// Link carries the replication. After Link.DropReplies, commits no longer arrive.
	Link *servertest.Link

	primary *Server
}

// StartReplica starts a replica with the options of s, and waits until it has caught
// up. It requires Options.Binlog. The replica stays read-only until Promote or Restart.
func (s *Server) StartReplica(tb testing.TB) *Replica {
	tb.Helper()
	if !s.opts.Binlog {
		tb.Fatal("mysqltest: StartReplica requires Options.Binlog")
	}
	r := &Replica{&Server{Certificates: s.Certificates, opts: s.opts}, servertest.NewLink(tb, s.Addr()), s}
	r.start(tb)
	source := "SOURCE_HOST = '127.0.0.1', SOURCE_USER = 'root', SOURCE_SSL = 0, SOURCE_PORT = " + servertest.Port(r.Link.Addr())
	if !s.opts.Defaults {
		source += ", SOURCE_CONNECT_RETRY = 1"
	}
	r.Exec(tb, r.dialect("SET GLOBAL read_only = ON; CHANGE REPLICATION SOURCE TO "+source+"; START REPLICA"))
	r.CatchUp(tb)
	return r
}

// CatchUp waits until the replica has applied all that the primary has committed.
func (r *Replica) CatchUp(tb testing.TB) {
	tb.Helper()
	position, err := query(r.primary.AdminURL(), "SHOW MASTER STATUS")
	if err != nil { // MySQL 8.4 and later
		position, err = query(r.primary.AdminURL(), "SHOW BINARY LOG STATUS")
	}
	servertest.Check(tb, err)
	wait := r.dialect(fmt.Sprintf("SELECT SOURCE_POS_WAIT('%s', %s, 1) >= 0", position[0].String, position[1].String))
	if !testutil.Poll(func() bool { return r.Exec(tb, wait) == "1" }) {
		tb.Fatalf("mysqltest: the replica did not catch up; log:\n%s", r.Log())
	}
}

// Promote makes the replica accept writes. Commits that it has not applied are lost.
// The old primary is left alone.
func (r *Replica) Promote(tb testing.TB) {
	tb.Helper()
	r.Link.Refuse()
	r.Link.Reset()
	r.Exec(tb, "STOP REPLICA; RESET REPLICA ALL; SET GLOBAL read_only = OFF")
}

// dialect translates MySQL's replication statements if the server is MariaDB.
func (r *Replica) dialect(statements string) string {
	if !r.mariaDB {
		return statements
	}
	return strings.NewReplacer("REPLICATION SOURCE", "MASTER", "SOURCE", "MASTER").Replace(statements)
}
