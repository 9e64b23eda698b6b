//go:build soak

package mysqlstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestNewTablesAndARestartDoNotPause(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{})
	url := s.URL(t)
	holder := openClient(t, url)
	if backendtest.Pauses(t, holder) {
		t.Error("new tables have paused")
	}
	l := lock(t, holder, time.Minute)
	s.Stop()
	s.Restart()
	if backendtest.Pauses(t, openClient(t, url)) {
		t.Error("a restart has paused")
	}
	check(t, l.Unlock())
}

func TestGaleraNeverPauses(t *testing.T) {
	first, second := mysqltest.StartGaleraPair(t)
	url := first.URL(t)
	holder := openClient(t, url)
	l := lock(t, holder, time.Minute)
	other := servertest.WithAddr(t, url, second.Addr())
	for range 2 {
		if backendtest.Pauses(t, openClient(t, other)) || backendtest.Pauses(t, newClient(t, mysqltest.Open(t, other))) || backendtest.Pauses(t, holder) {
			t.Error("a node has paused")
		}
		time.Sleep(1500 * time.Millisecond) // The holder watches.
	}
	check(t, l.Unlock())
}

func TestThousandsOfLostHoldsStayClosedOnASlowLink(t *testing.T) {
	s, url := newSite(t)
	link := servertest.NewLink(t, mysqltest.Shared(t).Addr())
	link.Delay(40 * time.Millisecond)
	backendtest.ManyStandIns(t, s, openClient(t, link.URL(url)), 10_000)
}
