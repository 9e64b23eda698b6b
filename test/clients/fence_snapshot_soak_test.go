//go:build soak && unix

package clients

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestFenceIsRefusedOnlyIfThereMayBeASnapshot(t *testing.T) {
	t.Parallel()
	lookUp := increment("stock")[0]
	cases := []struct {
		steps []string
		late  bool
	}{
		{nil, false},
		{[]string{"SET sql_mode = ANSI"}, false}, // The clients then examine the table with a query.
		{[]string{"fence order"}, false},
		{[]string{"fence list", "fence order"}, false},
		{[]string{"SAVEPOINT own", "fence order", "INSERT INTO note VALUES (1)"}, false},
		{[]string{lookUp}, true},
		{[]string{"INSERT INTO note VALUES (1)"}, true},
		{[]string{"fence order", lookUp, "fence order"}, true},
		{[]string{"fence order", lookUp}, true},
		{[]string{"START TRANSACTION WITH CONSISTENT SNAPSHOT"}, true},
	}
	histories := map[string][]string{
		"new":    nil,
		"used":   {"BEGIN", "INSERT INTO note VALUES (1)", "COMMIT"},
		"fenced": {"BEGIN", "fence order", "COMMIT"},
	}
	eachMySQLFencer(t, func(t *testing.T, f fencer) {
		other := f.connect(t)
		for _, c := range cases {
			for connection, history := range histories {
				t.Run(fmt.Sprint(c.steps, " on a ", connection, " connection"), func(t *testing.T) {
					session := f.connect(t)
					defer abandon(session, []string{"unlock order", "unlock list"})
					session.must(t, "lock order", "read-lock list")
					session.must(t, history...)
					session.must(t, "BEGIN")
					session.must(t, c.steps...)
					other.must(t, fencedTransaction("stock", increment("stock"), "COMMIT")...)
					session.must(t, "lock stock")
					defer abandon(session, []string{"unlock stock"})
					if c.late {
						wantRefusal(t, session, lateFence)
						return
					}
					session.must(t, "fence stock")
					wantNoSnapshot(t, session, other)
				})
			}
		}
	})
}

func TestFenceAfterAnEngineWithoutSavepointsIsLate(t *testing.T) {
	t.Parallel()
	if !mysqltest.Shared(t).MariaDB() {
		t.Skip("not applicable: only MariaDB has Aria")
	}
	const readAria = "SELECT n FROM price"
	eachMySQLFencer(t, func(t *testing.T, f fencer) {
		other := f.connect(t)
		other.must(t, "BEGIN", "CREATE TABLE price (n INTEGER) ENGINE=Aria", "INSERT INTO price VALUES (1)", "COMMIT")
		for _, mode := range []string{"DEFAULT", "ANSI"} {
			session := f.connect(t)
			session.must(t, "lock stock", "BEGIN", "SET sql_mode = "+mode, "fence stock", readAria, "fence stock", "COMMIT")
			session.must(t, "BEGIN", readAria)
			wantRefusal(t, session, lateFence)
		}
	})
}

func TestRepeatedFenceTakesNoSnapshot(t *testing.T) {
	t.Parallel()
	eachMySQLFencer(t, func(t *testing.T, f fencer) {
		session := f.connect(t)
		session.must(t, "SET sql_mode = ANSI", "lock stock", "BEGIN", "fence stock", "SELECT 1", "fence stock")
		wantNoSnapshot(t, session, f.connect(t))
		session.must(t, "unlock stock")
	})
}

// wantNoSnapshot checks that a session's open transaction sees the next commit of another, and commits it.
func wantNoSnapshot(t *testing.T, session, other fencerSession) {
	t.Helper()
	lookUp := increment("event")[0]
	want := other.must(t, "BEGIN", countEvent[0], lookUp)
	other.must(t, "COMMIT")
	if got := session.must(t, lookUp); got != want {
		t.Errorf("the transaction has read %s, want %s", got, want)
	}
	session.must(t, "COMMIT")
}

// eachMySQLFencer runs test in every language, on every variant of the server.
func eachMySQLFencer(t *testing.T, test func(*testing.T, fencer)) {
	for _, server := range mysqlShopServers {
		for _, language := range fencerLanguages {
			t.Run(server+"/"+language, func(t *testing.T) {
				s, _ := newShop(t, server)
				test(t, s.startFencer(language, currentFencers(t)))
			})
		}
	}
}

func TestFenceSendsNoMoreStatementsThanBeforeWithoutGalera(t *testing.T) {
	s, _ := newShop(t, "mysql")
	if !mysqltest.Shared(t).MariaDB() {
		t.Skip("not applicable: only MariaDB shows an ordinary user its counters in this table")
	}
	const sent = "SELECT variable_value FROM information_schema.session_status WHERE variable_name = 'QUESTIONS'"
	for _, language := range fencerLanguages {
		count := func(build fencerBuild) int {
			session := s.startFencer(language, build).connect(t)
			session.must(t, fencedTransaction("stock", []string{"fence stock"}, "COMMIT")...)
			session.must(t, "lock stock", "BEGIN", "fence stock", increment("stock")[0], "fence stock", "COMMIT", "unlock stock")
			n, _ := strconv.Atoi(session.must(t, "BEGIN", sent))
			return n
		}
		if now, before := count(currentFencers(t)), count(releasedFencers(t)); now == 0 || now > before {
			t.Errorf("%s has sent %d statements, and %d in the last release", language, now, before)
		}
	}
}
