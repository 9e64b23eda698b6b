//go:build soak && unix

package clients

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// These are correct without a lock, if the transaction has no snapshot yet.
var (
	takeSeat   = []string{"SELECT n FROM counter WHERE name = 'event' FOR UPDATE", "SELECT COUNT(*) FROM seat", "INSERT INTO seat VALUES (? + 1)"}
	countEvent = []string{"UPDATE counter SET n = n + 1 WHERE name = 'event'"}
)

// increment is correct under the lock of that name.
func increment(name string) []string {
	where := " WHERE name = '" + name + "'"
	return []string{"SELECT n FROM counter" + where, "UPDATE counter SET n = ? + 1" + where}
}

// fencedTransaction returns the requests of a transaction under a lock. Its body may take further locks.
func fencedTransaction(name string, body []string, end string) []string {
	requests := slices.Concat([]string{"lock " + name, "BEGIN", "fence " + name}, body, []string{end})
	for _, request := range requests {
		if strings.HasPrefix(request, "lock ") {
			requests = append(requests, "un"+request)
		}
	}
	return requests
}

func randomTransaction(r *rand.Rand, own string) []string {
	newName := func() string { return fmt.Sprint("new:", r.Uint64()) }
	if r.IntN(2) == 0 {
		own = newName()
	}
	between := [][]string{nil, {"fence " + own}, {"SAVEPOINT nested"}, {"INSERT INTO note VALUES (1)"}}
	work := [][]string{takeSeat, countEvent}[r.IntN(2)]
	var fences []string
	for _, name := range []string{newName(), "stock", newName(), "till"} {
		if r.IntN(2) == 0 {
			continue
		}
		fences = slices.Concat(fences, between[r.IntN(len(between))], []string{"lock " + name, "fence " + name})
		if !strings.HasPrefix(name, "new:") {
			work = slices.Concat(work, increment(name))
		}
	}
	end := []string{"COMMIT", "COMMIT", "COMMIT", "ROLLBACK"}[r.IntN(4)]
	return fencedTransaction(own, slices.Concat(fences, work), end)
}

type shopTotals struct{ seats, notes, event, stock, till int }

// runSessions runs each session's transactions on an empty shop, and all sessions at once.
func runSessions(t *testing.T, db *sql.DB, work map[fencerSession][][]string) (got shopTotals) {
	execAll(t, db, "DELETE FROM seat", "DELETE FROM note", "UPDATE counter SET n = 0")
	var wg sync.WaitGroup
	for session, transactions := range work {
		wg.Go(func() {
			defer session.Close()
			for _, requests := range transactions {
				if _, err := session.do(requests...); err != nil {
					t.Errorf("%v\nin %q", err, requests)
					abandon(session, requests)
					return
				}
			}
		})
	}
	wg.Wait()
	servertest.Check(t, db.QueryRow(`SELECT (SELECT COUNT(DISTINCT no) FROM seat), (SELECT COUNT(*) FROM note), e.n, s.n, t.n
		FROM counter e, counter s, counter t WHERE e.name = 'event' AND s.name = 'stock' AND t.name = 'till'`,
	).Scan(&got.seats, &got.notes, &got.event, &got.stock, &got.till))
	return got
}

// abandon lets the other sessions go on after a transaction has failed.
func abandon(session fencerSession, requests []string) {
	_, _ = session.do("ROLLBACK")
	for _, request := range requests {
		if strings.HasPrefix(request, "unlock ") {
			_, _ = session.do(request)
		}
	}
}

// A shopProgram returns the next transaction of a worker that has a name of its own.
type shopProgram func(r *rand.Rand, own string) []string

// A shopLoad is a number of workers, and of transactions on each one's connection.
type shopLoad struct{ workers, transactions int }

// Galera treats a connection that has never written in another way.
var shopLoads = map[string]shopLoad{"used connections": {4, 25}, "new connections": {12, 1}}

func (p shopProgram) run(t *testing.T, f fencer, db *sql.DB, load shopLoad, fenced bool) shopTotals {
	r, work := rand.New(rand.NewPCG(sample.Seed(), 1)), map[fencerSession][][]string{}
	for worker := range load.workers {
		session := f.connect(t)
		for range load.transactions {
			requests := p(r, fmt.Sprint("order:", worker))
			if !fenced {
				requests = slices.DeleteFunc(requests, func(request string) bool { return strings.HasPrefix(request, "fence ") })
			}
			work[session] = append(work[session], requests)
		}
	}
	return runSessions(t, db, work)
}

func TestFenceChangesNoResultOfACorrectProgram(t *testing.T) {
	t.Parallel()
	always := func(body []string) shopProgram {
		return func(_ *rand.Rand, own string) []string { return fencedTransaction(own, body, "COMMIT") }
	}
	programs := map[string]shopProgram{
		"seats":       always(takeSeat),
		"shared row":  always(countEvent),
		"second lock": always(append([]string{"lock stock", "fence stock"}, increment("stock")...)),
		"seeded":      randomTransaction,
	}
	for _, server := range shopServers {
		for _, language := range fencerLanguages {
			t.Run(server+"/"+language, func(t *testing.T) {
				s, db := newShop(t, server)
				f := s.startFencer(language, currentFencers(t))
				for name, program := range programs {
					for connections, load := range shopLoads {
						t.Run(name+"/"+connections, func(t *testing.T) {
							with, without := program.run(t, f, db, load, true), program.run(t, f, db, load, false)
							if with != without || with == (shopTotals{}) {
								t.Errorf("got %+v with the fence, and %+v without it", with, without)
							}
						})
					}
				}
			})
		}
	}
}
