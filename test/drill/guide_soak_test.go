//go:build soak && unix

package drill

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/drilltest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A maintenance replaces a master. It does no harm until the old master returns.
type maintenance struct {
	url       string
	failOver  func()
	bringBack func()
	avoided   bool // the clients recognize the old master, so its return does no harm either
}

func proxyThatChecksOnlyTheRole(t *testing.T) maintenance {
	stores.SkipUnlessSelected(t, "redis")
	group := redistest.StartGroup(t, redistest.Spec{})
	old := group.Servers[0]
	return maintenance{
		url: "redis://" + redistest.StartHAProxy(t, group.Servers...),
		failOver: func() {
			old.Stop()
			group.WaitFailover(old)
		},
		bringBack: old.Restart,
	}
}

func urlWithTwoHosts(t *testing.T) maintenance {
	stores.SkipUnlessSelected(t, "postgres")
	old := pgtest.Start(t, pgtest.Options{})
	url := old.DatabaseURL(t)
	replica := old.StartReplica(t)
	return maintenance{
		url: servertest.WithAddr(t, url, old.Addr()+","+replica.Addr()),
		failOver: func() {
			old.Stop()
			replica.Promote(t)
		},
		bringBack: old.Restart,
		avoided:   true,
	}
}

// The operator has not applied the doctor's remedies for replication, so only the drill can warn.
func TestGuideShowsWhetherAReturningMasterAdmitsSecondHolders(t *testing.T) {
	const step = "until every stopped server has been back for a minute"
	guide, err := os.ReadFile("../../docs/guides/drill.md")
	servertest.Check(t, err)
	if !strings.Contains(string(guide), "**Go on "+step) {
		t.Fatal("the guide's steps have changed; let this test follow them")
	}

	turns := newTurns()
	defer turns.Wait()
	for name, setUp := range map[string]func(*testing.T) maintenance{
		"HAProxy checks only the role":   proxyThatChecksOnlyTheRole,
		"a PostgreSQL URL has two hosts": urlWithTwoHosts,
	} {
		turns.run(t, name, func(t *testing.T, started func()) {
			m := setUp(t)
			guided := drilltest.Start(t, servertest.Command(t), m.url)
			hasty := drilltest.Start(t, servertest.Command(t), m.url)
			started()
			m.failOver()
			time.Sleep(3 * time.Second) // A drill ends at once if it has noticed no failure yet.
			r := hasty.End()
			t.Logf("ended before the return: exit code %d", r.Code)
			if guided.Saw("second_holder") || !strings.Contains(strings.Join(r.Advice, " "), step) {
				t.Errorf("want no second holder yet, and the advice to go on, got %v", r)
			}

			m.bringBack()
			time.Sleep(time.Minute)
			r = guided.End()
			t.Logf("ended by the guide: exit code %d, %d second holders", r.Code, r.SecondHolders)
			if want := !m.avoided; (r.Code == 2) != want || (r.SecondHolders > 0) != want {
				t.Errorf("want second holders: %v, got %v", want, r)
			}
		})
	}
}
