package etcdstore

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A waiter that dies must not block the lock for a long TTL or minimum hold.
func TestTicketHasShortLease(t *testing.T) {
	f := newFixture(t)
	s, r := must(NewStore(f.raw, nil))(t), queued("a")
	defer s.etcd.Close()
	for ttl, want := range map[time.Duration]time.Duration{time.Second: 3 * time.Second, 12 * time.Hour: 5 * time.Second} {
		r.TTL = ttl
		wantEqual(t, "the ticket's TTL", s.forTicket(r).TTL, want)
	}

	h := acquire(t, f.other, request("a"))
	r.TTL, r.AtLeast = 12*time.Hour, 12*time.Hour
	granted := func(i int) int64 {
		return must(f.raw.TimeToLive(t.Context(), clientv3.LeaseID(f.entries("a")[i].Lease)))(t).GrantedTTL
	}
	wantBusy(t, f.s, r)
	wantBusy(t, f.s, r)
	wantEqual(t, "the ticket's lease", granted(1), seconds(longTicketTTL))
	release(t, f.other, h)
	acquire(t, f.s, r)
	wantEqual(t, "the hold's lease", granted(0), seconds(r.TTL))
}

func TestTicketsAreRefreshedTogether(t *testing.T) {
	f := newFixture(t)
	f.s.tickets.maxTTL = longTicketTTL / 2 // leaves time in which a ticket needs no Watch
	var keepAlives atomic.Int32
	f.onReply = func(any) { keepAlives.Add(1) }
	var rs []driver.Request
	var hs []driver.Hold
	for i := range 6 {
		r := queued(fmt.Sprint(i))
		rs, hs = append(rs, r), append(hs, acquire(t, f.other, request(r.Name)))
		wantBusy(t, f.s, r)
	}
	release(t, f.s, driver.Hold{Name: rs[0].Name, Owner: rs[0].Owner})
	release(t, f.other, hs[1])
	acquire(t, f.s, rs[1])
	f.s.tickets.byID[keyID{rs[2].Name, rs[2].Owner}].until = time.Now()

	reads, renewed := f.count("Range")+f.count("Txn"), keepAlives.Load()
	f.refresh()
	wantEqual(t, "reads", f.count("Range")+f.count("Txn")-reads, 1)
	wantEqual(t, "keep-alives", keepAlives.Load()-renewed, 3)

	f.loseReply("Range")
	f.refresh()
	wantEqual(t, "keep-alives after a lost reply", keepAlives.Load()-renewed, 3)
}

// awaitTurn queues r, deletes the key of ahead, and returns when r has been woken by that.
func awaitTurn(t *testing.T, f *fixture, r driver.Request, ahead driver.Hold) {
	started, _ := f.countWatches()
	woken := make(chan bool, 10)
	defer f.s.Watch(r, wantBusy(t, f.s, r), func() { woken <- true })()
	testutil.Eventually(t, "the watch has started", func() bool { return started.Load() > 0 })
	release(t, f.other, ahead)
	testutil.Receive(t, "the wake-up", woken)
	// A read at the start of the watch may have noticed the deletion first.
	f.s.keyStates.update(keyID{r.Name, r.Owner}, func(k *keyState) { k.woken, k.cleared = true, true })
}

func TestTurnTakesOneWrite(t *testing.T) {
	f := newFixture(t)
	for round := range 2 {
		r := queued("a")
		if round == 0 {
			awaitTurn(t, f, r, acquire(t, f.other, request("a")))
		} else {
			h := acquire(t, f.other, request("a"))
			wantBusy(t, f.s, r)
			release(t, f.other, h)
		}
		writes, reads := f.count("Txn"), f.count("Range")
		g := must(f.s.Try(t.Context(), r))(t)
		wantEqual(t, "writes and reads", [2]int{f.count("Txn") - writes, f.count("Range") - reads}, [2]int{1, round})
		if left := must(f.other.etcd.TimeToLive(t.Context(), f.entries("a")[0].Lease))(t); min(left, g.Validity.TTL) < longTTL/2 {
			t.Errorf("the hold lasts for %v and is valid for %v, want %v", left, g.Validity.TTL, longTTL)
		}
		release(t, f.s, g.Hold)
	}
	wantEqual(t, "leases, one for the tickets and one for the holds", f.count("LeaseGrant"), 2)
}

// awaitTurnWithOldLease is like awaitTurn, but the lease for the move has only half of its TTL left.
func awaitTurnWithOldLease(t *testing.T, f *fixture, r driver.Request) {
	awaitTurn(t, f, r, acquire(t, f.other, request(r.Name)))
	f.s.keyStates.mu.Lock()
	defer f.s.keyStates.mu.Unlock()
	f.s.keyStates.idle[seconds(longTTL)][0].expiry = f.s.clock.Now().Add(longTTL / 2)
}

// keepAlives returns a channel that gets a value for each reply to a keep-alive.
func keepAlives(f *fixture) chan struct{} {
	replies := make(chan struct{}, 10)
	f.onKeepAlive = func() { replies <- struct{}{} }
	return replies
}

func TestTurnRestartsItsLeaseBesideTheMove(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurnWithOldLease(t, f, r)
	restarts := keepAlives(f)
	f.inject("Txn", func(send func() error) error {
		select {
		case <-restarts:
		case <-time.After(testutil.Timeout):
			t.Error("the lease was not restarted while the move was on its way")
		}
		return send()
	})
	g := must(f.s.Try(t.Context(), r))(t)
	wantEqual(t, "further restarts", len(restarts), 0)
	wantEqual(t, "validity", g.Validity.TTL, longTTL)
}

func TestRestartBesideTheMoveIsRepeatedInANewTerm(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurnWithOldLease(t, f, r)
	f.s.keyStates.update(keyID{r.Name, r.Owner}, func(k *keyState) { k.raftTerm-- }) // as after an election
	restarts := keepAlives(f)
	g := must(f.s.Try(t.Context(), r))(t)
	wantEqual(t, "restarts", len(restarts), 2)
	wantEqual(t, "validity", g.Validity.TTL, longTTL)
}

func TestFailedRestartBesideTheMoveIsRepeated(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurnWithOldLease(t, f, r)
	f.inject("LeaseKeepAlive", func(func() error) error { return errors.New("no stream") })
	restarts := keepAlives(f)
	g := must(f.s.Try(t.Context(), r))(t)
	wantEqual(t, "restarts", len(restarts), 1)
	wantEqual(t, "validity", g.Validity.TTL, longTTL)
}

func TestTurnIsNotTakenBehindAnOlderKey(t *testing.T) {
	f, canceled, r := newFixture(t), queued("a"), queued("a")
	acquire(t, f.other, request("a"))
	wantBusy(t, f.other, canceled)
	awaitTurn(t, f, r, driver.Hold{Name: "a", Owner: canceled.Owner})
	lease := f.entries("a")[1].Lease
	wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
	wantEqual(t, "the ticket's lease", f.entries("a")[1].Lease, lease)
}

func TestLateTurnCannotChangeTheHold(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurn(t, f, r, acquire(t, f.other, request("a")))
	deliver := f.delay("Txn")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	h := acquire(t, f.s, r)
	confirmed := f.entries("a")[0].Lease
	deliver()
	wantEqual(t, "lease", f.entries("a")[0].Lease, confirmed)
	release(t, f.s, h)
}

func TestLostReplyToTurn(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurn(t, f, r, acquire(t, f.other, request("a")))
	token := f.entries("a")[0].CreateRevision
	f.loseReply("Txn")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	h := acquire(t, f.s, r)
	wantEqual(t, "token", h.Token, token)
	check(t, renew(t.Context(), f.s, h))
}

// A key is named after its first lease, which the client's next ticket must not get.
func TestMovedKeyKeepsItsName(t *testing.T) {
	f, r := newFixture(t), queued("a")
	awaitTurn(t, f, r, acquire(t, f.other, request("a")))
	acquire(t, f.s, r)
	wantEqual(t, "position", wantBusy(t, f.s, queued("a")).Position, 1)
}

func TestMoveReplacesRevokedLease(t *testing.T) {
	f, r := newFixture(t), queued("a")
	h := acquire(t, f.other, request("a"))
	wantBusy(t, f.s, r)
	release(t, f.other, h)
	must(f.raw.Revoke(t.Context(), clientv3.LeaseID(f.s.keyStates.idle[seconds(longTTL)][0].id)))(t)
	check(t, renew(t.Context(), f.s, acquire(t, f.s, r)))
}

func TestMoveWakesNobody(t *testing.T) {
	f, r := newFixture(t), queued("a")
	started, events := f.countWatches()
	h := acquire(t, f.other, request("a"))
	woken := make(chan bool, 10)
	defer f.s.Watch(r, wantBusy(t, f.s, r), func() { woken <- len(f.entries("a")) == 1 })()
	testutil.Eventually(t, "the watch has started", func() bool { return started.Load() > 0 })
	h.TTL *= 2
	check(t, renew(t.Context(), f.other, h))
	testutil.Eventually(t, "the move is reported", func() bool { return events.Load() > 0 })
	check(t, renew(t.Context(), f.other, h))
	release(t, f.other, h)
	wantEqual(t, "the first wake-up follows the release", testutil.Receive(t, "the wake-up", woken), true)
}

func TestFailedReadAfterTicket(t *testing.T) {
	f := newFixture(t)
	h, r := acquire(t, f.other, request("a")), queued("a")
	f.loseReply("Range")
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "")
	wantBusy(t, f.other, queued("a"))
	wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
	release(t, f.other, h)
	release(t, f.s, acquire(t, f.s, r))
	wantEqual(t, "keys", f.keys(), 1)
}

func TestTicketDeletedBeforeRead(t *testing.T) {
	f, r := newFixture(t), queued("a")
	acquire(t, f.other, request("a"))
	f.inject("Range", func(send func() error) error {
		must(f.raw.Delete(t.Context(), f.s.prefix, clientv3.WithPrefix()))(t)
		return send()
	})
	wantError(t, errorOf(f.s.Try(t.Context(), r)), driver.ErrUnknown, "deleted")
	acquire(t, f.s, r)
}

func TestTicketReplacesRevokedLease(t *testing.T) {
	f, r := newFixture(t), queued("a")
	h := acquire(t, f.s, f.s.forTicket(request("a")))
	idle := clientv3.LeaseID(f.entries("a")[0].Lease)
	release(t, f.s, h)
	must(f.raw.Revoke(t.Context(), idle))(t)
	acquire(t, f.other, request("a"))
	wantBusy(t, f.s, r)
}

func TestWokenWaiterReadsOnlyTheKeysAhead(t *testing.T) {
	f, canceled, r := newFixture(t), queued("a"), queued("a")
	acquire(t, f.other, request("a"))
	wantBusy(t, f.other, canceled)
	wantBusy(t, f.s, r)
	wantBusy(t, f.other, queued("a"))
	release(t, f.other, driver.Hold{Name: "a", Owner: canceled.Owner})
	c, _ := f.s.keyStates.update(keyID{r.Name, r.Owner}, func(k *keyState) { k.woken = true })
	wantEqual(t, "keys read", len(must(f.s.reread(t.Context(), r, c))(t).entries), 2)
	wantEqual(t, "position", wantBusy(t, f.s, r).Position, 1)
}
