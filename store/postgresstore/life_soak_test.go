//go:build soak

package postgresstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestOnlyARestartThatMayHaveLostDataPauses(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t, pgtest.Options{})
	p := newPlace(t, s)
	holder := p.client()
	want := func(event string, pause bool) {
		t.Helper()
		if backendtest.Pauses(t, p.client()) != pause {
			t.Errorf("%s: a pause is %t", event, !pause)
		}
	}
	want("new tables", false)
	l, err := holder.Mutex("a", nil).TryLock(t.Context())
	check(t, err)
	s.Stop()
	s.Restart()
	want("a clean restart", false)
	s.Restart()
	want("a crash", true)
	denyWALFunctions(t, s)
	if backendtest.Pauses(t, newPlace(t, s).client()) {
		t.Error("new tables pause without the WAL functions")
	}
	s.Stop()
	s.Restart()
	want("a clean restart without the WAL functions", true)
	check(t, l.Unlock())
}

func TestThousandsOfLostHoldsStayClosedOnASlowLink(t *testing.T) {
	s, p := newSite(t)
	link := servertest.NewLink(t, pgtest.Shared(t).Addr())
	link.Delay(40 * time.Millisecond)
	backendtest.ManyStandIns(t, s, p.via(link.Addr()).client(), 10_000)
}
