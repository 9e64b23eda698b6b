package pgtest

import (
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Replica is an asynchronous, read-only standby. Use [servertest.WithAddr] to point
// a URL of the primary at it.
type Replica struct {
	*Server
	// Link carries the replication. After Link.DropReplies, commits no longer arrive.
	Link *servertest.Link

	primary *Server
}

// StartReplica starts a replica with the options of s, and waits until it has caught up.
func (s *Server) StartReplica(tb testing.TB) *Replica {
	tb.Helper()
	r := &Replica{&Server{Certificates: s.Certificates, opts: s.opts}, servertest.NewLink(tb, s.Addr()), s}
	dir := servertest.Dir(tb)
	runTool(tb, dir, "pg_basebackup", "-D", "data", "-d", s.AdminURL(), "--checkpoint=fast", "--no-sync", "--no-manifest")
	servertest.WriteFile(tb, filepath.Join(dir, "data"), "standby.signal")
	r.start(tb, dir, "primary_conninfo="+adminURL(r.Link.Addr()))
	r.CatchUp(tb)
	return r
}

// CatchUp waits until the replica has applied all that the primary has committed.
func (r *Replica) CatchUp(tb testing.TB) {
	tb.Helper()
	// A synchronous commit also flushes the asynchronous ones before it.
	position := r.primary.Exec(tb, "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'pgtest', '')")
	testutil.Eventually(tb, "the replica has caught up", func() bool {
		return r.Exec(tb, "SELECT pg_last_wal_replay_lsn() >= "+quote(position)) == "t"
	})
}

// Promote makes the replica accept writes. Commits that it has not received are lost.
// The old primary is left alone.
func (r *Replica) Promote(tb testing.TB) {
	tb.Helper()
	if r.Exec(tb, "SELECT pg_promote()") != "t" {
		tb.Fatalf("pgtest: the replica was not promoted; log:\n%s", r.Log())
	}
}
