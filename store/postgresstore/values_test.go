package postgresstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func TestValues(t *testing.T) {
	p := shared(t)
	backendtest.Values(t, backendtest.Place{Store: p.open().Store, Backend: p.backend(), Exec: p.exec, LongAgo: "'2000-01-01'"})
}

func TestValueStatements(t *testing.T) {
	p := shared(t)
	backendtest.ValueStatements(t, openers["opaque"](p).Store, p.backend())
}

func TestEachPutOfABatchHasItsOwnCondition(t *testing.T) {
	p := shared(t)
	b := p.backend()
	p.exec(`INSERT INTO holdfast_locks_values VALUES ('a', 3, 'x', now()), ('b', 3, 'x', now()), ('c', 1, 'x', now());
		CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 AS
			'BEGIN PERFORM pg_advisory_xact_lock(hashtext(user)); RETURN NEW; END';
		CREATE TRIGGER pause BEFORE INSERT ON holdfast_locks_values FOR EACH ROW EXECUTE FUNCTION pause()`)
	// This change commits after the statement has taken its snapshot.
	other := p.begin("UPDATE holdfast_locks_values SET version = 3 WHERE name = 'c'; SELECT pg_advisory_xact_lock(hashtext(user))")
	var ops []*sqlstore.Op
	for i, ifAtMost := range []int64{3, 2, 1, 0} {
		name := string(rune('a' + i))
		ops = append(ops, &sqlstore.Op{Name: name, Put: &driver.Put{Name: name, IfAtMost: ifAtMost, Version: 4, Data: []byte("y")}})
	}
	result := async(func() error { return b.PutValues(t.Context(), ops) })
	p.await("SELECT EXISTS (SELECT FROM pg_stat_activity WHERE usename = user AND wait_event = 'advisory')")
	_, err := other.Exec(t.Context(), "COMMIT")
	check(t, err)
	check(t, testutil.Receive(t, "a reply", result))
	for i, want := range []bool{true, false, false, true} {
		if ops[i].Applied != want {
			t.Errorf("Applied is %v for %s", !want, ops[i].Name)
		}
	}
}
