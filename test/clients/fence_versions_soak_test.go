//go:build soak && unix

package clients

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestFenceSharesItsTableWithTheLastRelease(t *testing.T) {
	t.Parallel()
	write := append([]string{"write-lock stock", "BEGIN", "fence stock"}, increment("stock")...)
	write = append(write, "COMMIT", "BEGIN", "fence stock", increment("stock")[0], "fence stock", "COMMIT", "unlock stock")
	read := []string{"read-lock stock", "BEGIN", "fence stock", increment("stock")[0], "COMMIT", "unlock stock"}
	for _, server := range shopServers {
		t.Run(server, func(t *testing.T) {
			s, db := newShop(t, server)
			const rounds = 20
			work := map[fencerSession][][]string{}
			for _, build := range []fencerBuild{releasedFencers(t), currentFencers(t)} {
				for _, language := range fencerLanguages {
					session := s.startFencer(language, build).connect(t)
					for range rounds {
						work[session] = append(work[session], write, read)
					}
				}
			}
			if got, want := runSessions(t, db, work).stock, rounds*len(work); got != want {
				t.Errorf("%d increments gave %d", want, got)
			}
		})
	}
}

const (
	lateFence   = "follows another statement"
	oldSnapshot = "since this transaction's snapshot"

	// With these, a late fence looks for an old snapshot.
	lenientSession = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"
	ownLevel       = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"
)

// wantRefusal checks that the fence of the lock stock is refused, and that a new transaction passes.
func wantRefusal(t *testing.T, session fencerSession, cause string) {
	t.Helper()
	_, err := session.do("fence stock")
	if err == nil {
		t.Fatal("the fence has accepted an old snapshot")
	}
	byServer := strings.Contains(err.Error(), "Record has changed since last read")
	if !byServer && !strings.Contains(err.Error(), cause) {
		t.Fatal(err)
	}
	session.must(t, "ROLLBACK", "BEGIN", "fence stock", "COMMIT", "unlock stock")
}

func TestFenceRefusesASnapshotFromBeforeEitherVersionsWrite(t *testing.T) {
	t.Parallel()
	const lookUp = "SELECT COUNT(*) FROM counter"
	for _, server := range mysqlShopServers {
		for _, language := range fencerLanguages {
			t.Run(server+"/"+language, func(t *testing.T) {
				s, _ := newShop(t, server)
				session := s.startFencer(language, currentFencers(t)).connect(t)
				session.must(t, "lock order", lenientSession)
				for _, build := range []fencerBuild{releasedFencers(t), currentFencers(t)} {
					other := s.startFencer("go", build).connect(t)
					for _, start := range [][]string{{"BEGIN", lookUp}, {"BEGIN", lookUp, "fence order"}, {"BEGIN", "fence order", lookUp}} {
						session.must(t, ownLevel)
						session.must(t, start...)
						other.must(t, fencedTransaction("stock", increment("stock"), "COMMIT")...)
						session.must(t, "lock stock")
						wantRefusal(t, session, oldSnapshot)
					}
				}
			})
		}
	}
}

func TestFenceOfAnAdopterRefusesASnapshotFromBeforeTheHandover(t *testing.T) {
	t.Parallel()
	lookUp := increment("stock")[0]
	for _, language := range fencerLanguages {
		t.Run(language, func(t *testing.T) {
			s, _ := newShop(t, "mysql")
			worker := s.startFencer(language, currentFencers(t)).connect(t)
			for _, build := range []fencerBuild{releasedFencers(t), currentFencers(t)} {
				view := s.startFencer(language, build).connect(t)
				detach := func() string { return view.must(t, "lock stock", "BEGIN", "fence stock", "COMMIT", "detach stock") }
				worker.must(t, lenientSession, ownLevel, "BEGIN", lookUp)
				worker.must(t, "adopt "+detach())
				wantRefusal(t, worker, oldSnapshot)
				worker.must(t, "adopt "+detach(), ownLevel, "BEGIN", lookUp, "fence stock", "COMMIT", "unlock stock")
			}
		})
	}
}

func TestFenceNeedsRightsOnlyOnItsColumns(t *testing.T) {
	s, db := newShop(t, "mysql")
	server := mysqltest.Shared(t)
	if server.MariaDB() {
		t.Skip("not applicable: MariaDB hides a table's keys from such a user")
	}
	var name string
	servertest.Check(t, db.QueryRow("SELECT DATABASE()").Scan(&name))
	const grant = "CREATE USER %s; GRANT SELECT %s, INSERT %[2]s, UPDATE %[2]s ON %[1]s.holdfast_fence TO %[1]s"
	server.Exec(t, fmt.Sprintf(grant, name, "(name, token, read_token, uses)"))
	s.env = append(s.env, fmt.Sprintf("DATABASE_URL=mysql://%s@%s/%[1]s", name, server.Addr()))
	for _, language := range fencerLanguages {
		s.startFencer(language, currentFencers(t)).connect(t).must(t, fencedTransaction("stock", nil, "COMMIT")...)
	}
}
