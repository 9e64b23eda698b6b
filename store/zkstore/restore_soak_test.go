//go:build soak

package zkstore

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// A program ends its locks after the backup, and keeps running with another.
func TestRestoredLocksExpire(t *testing.T) {
	t.Run("quick", func(t *testing.T) {
		server := zktest.Start(t, zktest.Options{Defaults: true})
		checkRestore(t, server.URL(t), 0, func() {}, server)
	})
	t.Run("slow", func(t *testing.T) {
		server := zktest.Start(t, zktest.Options{Defaults: true})
		checkRestore(t, server.URL(t), restoredSession+time.Second, func() {}, server)
	})
	t.Run("ensemble", func(t *testing.T) {
		e := zktest.StartEnsemble(t, zktest.Options{Defaults: true})
		checkRestore(t, e.URL(t), 0, e.Wait, e.Servers...)
	})
}

const restoredSession = 12 * time.Second

func checkRestore(t *testing.T, url string, outage time.Duration, awaitQuorum func(), servers ...*zktest.Server) {
	open := func() (*holdfast.Client, *Store) {
		s := openStore(t, url+"?session_timeout="+restoredSession.String())
		s.client.Timeout = 3 * time.Second // A server that is starting may never answer a connection.
		c, err := holdfast.New(s, &s.client)
		check(t, err)
		t.Cleanup(func() { c.Close(t.Context()) })
		testutil.Eventually(t, "the client connects", func() bool { return c.Ping(t.Context()) == nil })
		return c, s
	}
	program, s := open()
	rival, _ := open()
	kept := grant(t, s, request("kept"))
	term, err := program.Election("leader", nil).Campaign(t.Context(), "program")
	check(t, err)
	ended := holdAndAwaitEachKind(t, s, "ended")
	session := current(s).SessionID()

	var restores []func()
	for _, server := range servers {
		restores = append(restores, server.Backup())
	}
	check(t, term.Unlock())
	for _, r := range ended {
		check(t, errOf(s.Release(t.Context(), driver.Hold{Name: r.Name, Owner: r.Owner})))
	}
	for _, restore := range restores {
		restore()
	}
	time.Sleep(outage)
	for _, server := range servers {
		server.Restart()
	}
	awaitQuorum()

	ctx, cancel := context.WithTimeout(t.Context(), 2*restoredSession)
	defer cancel()
	nothing := func(context.Context, *holdfast.Lease) error { return nil }
	testutil.Eventually(t, "the ended term is back", func() bool { return errOf(rival.Holder(ctx, "leader")) == nil })
	check(t, rival.Election("leader", nil).Do(ctx, "rival", nothing))
	check(t, rival.Do(ctx, "ended/mutex", nothing))
	check(t, rival.RWMutex("ended/read", nil).Do(ctx, nothing))
	check(t, rival.RWMutex("ended/write", nil).Do(ctx, nothing))
	check(t, rival.Semaphore("ended/permits", 3, nil).Do(ctx, 3, nothing))
	if current(s).SessionID() != session {
		t.Error("the program has another session")
	}
	release(t, s, kept)
}

func TestReconnectWithManyHolds(t *testing.T) {
	link, url := newPlace(t).link()
	first := openStore(t, url)
	holds := make([]driver.Hold, 10_000)
	forEach(len(holds), func(i int) {
		g, err := first.Try(t.Context(), request(strconv.Itoa(i)))
		if holds[i] = g.Hold; err != nil {
			t.Error(err)
		}
	})
	link.Reset()
	testutil.Eventually(t, "all holds are renewed", func() bool { return renew(first, holds...) == nil })
	time.Sleep(2 * maintenancePause)

	start, before := time.Now(), link.Bytes()
	for s := first; s != nil; s = s.next.Load() {
		check(t, s.dropForgottenNodes(current(s)))
	}
	perHold := (link.Bytes() - before) / int64(len(holds))
	t.Logf("the comparison took %v, and %d bytes for each hold", time.Since(start), perHold)
	if perHold > 300 {
		t.Errorf("the comparison took %d bytes for each hold", perHold)
	}
	check(t, renew(first, holds...))
}
