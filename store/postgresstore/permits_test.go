package postgresstore

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

func TestCounting(t *testing.T) {
	p := shared(t)
	backendtest.Counting(t, backendtest.Place{Store: p.open().Store, Backend: p.backend(), Exec: p.exec, LongAgo: "'2000-01-01'"})
}

func TestPermitHolders(t *testing.T) {
	backendtest.PermitHolders(t, testutil.Rounds(t, 3, 100), serializableClients(t)...)
}

// A second grant takes its snapshot before the first has committed, and waits for the row.
func TestGrantSeesUncommittedGrant(t *testing.T) {
	p := shared(t)
	s, other, b := p.open(), p.open(), p.backend()
	p.exec(`CREATE FUNCTION pause() RETURNS trigger SET lock_timeout = 0 LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(44); RETURN NEW; END';
		CREATE TRIGGER pause BEFORE INSERT ON holdfast_locks_shared FOR EACH ROW EXECUTE FUNCTION pause()`)
	for name, permits := range map[string]int{"another owner": 2, "the same owner": 1} {
		backendtest.Take(t, s, name, 1, 4)
		first, second := backendtest.PermitRequest(name, permits, 4), backendtest.PermitRequest(name, permits, 4)
		if permits == 1 {
			second = first
		}
		pause := p.begin("SELECT pg_advisory_xact_lock(44)")
		firstReply := async(func() error { _, err := s.Try(t.Context(), first); return err })
		p.await("SELECT count(*) > 0 FROM pg_locks WHERE objid = 44 AND NOT granted")
		secondReply := async(func() error { _, err := other.Try(t.Context(), second); return err })
		p.await("SELECT count(*) > 0 FROM pg_stat_activity WHERE usename = user AND wait_event = 'transactionid'")
		pause.Close(t.Context())
		check(t, testutil.Receive(t, "the first reply", firstReply))
		if err := testutil.Receive(t, "the second reply", secondReply); second == first && err != nil || second != first && !errors.As(err, new(*driver.Busy)) {
			t.Errorf("%s got %v", name, err)
		}
		backendtest.WantCount(t, b, name, 1+permits)
	}
}

func TestReleaseOfPermitsNotifies(t *testing.T) {
	p := shared(t)
	s, b := p.open(), p.backend()
	events := p.listen(b)
	backendtest.Take(t, s, p.role, 1, 2)
	h := backendtest.Take(t, s, p.role, 1, 2)
	_, err := b.Poll(t.Context(), []string{p.role})
	check(t, err)
	s.release(h)
	testutil.Receive(t, "a notification", events)
}
