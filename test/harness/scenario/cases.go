package scenario

import (
	"context"

	"github.com/holdfast-go/holdfast"
)

// The cases in this file run both on all stores and on specially prepared servers.

// SerializedOwner is an owner ID as stored by a client that serializes its values.
const SerializedOwner = "s:36:\"packed\x00\xff\x1b[31m\";"

// CheckForeignHold checks the behavior of lock "k" while SerializedOwner holds it.
func (e *Env) CheckForeignHold(unlock func() bool) {
	e.Helper()
	a := e.Client()
	before := e.Snapshot("k")
	_, err := a.Mutex("k", nil).TryLock(context.Background())
	e.WantErr(err, holdfast.ErrHeld)
	h, err := a.Holder(context.Background(), "k")
	e.NoErr(err)
	if len(h.Owner) != 8 || h.Owner == SerializedOwner[:8] {
		e.Errorf("the foreign owner is shown as %q", h.Owner)
	}
	_, err = a.Mutex("k", e.TTLTimeout(10, 1)).Lock(context.Background())
	e.WantErr(err, holdfast.ErrHeld)
	e.WantUnchanged("k", before)
	e.Must("the peer unlocks", unlock())
	e.Unlock(a.Lock("k", e.TTL(10)))
}

// CheckLeaseAfterWait checks that neither waiting nor an idle Mutex shortens a lease.
func (e *Env) CheckLeaseAfterWait() {
	a, b := e.Client(), e.Client()
	a.Lock("k", e.NoRenew(20)) // never released
	p := b.StartLock(context.Background(), "k", &holdfast.MutexOptions{TTL: e.Sec(20), NoRenew: true, Wait: e.Sec(30) + e.Slack})
	l := p.Acquired(e.Sec(20))
	if left := l.Deadline().Sub(p.ReturnedAt); left < e.Sec(15) {
		e.Errorf("new lease has only %v of %v left", left, e.Sec(20))
	}
	e.Unlock(l)

	m := b.Mutex("reused", e.TTL(8))
	for range 2 {
		l, err := m.Lock(context.Background())
		e.NoErr(err)
		e.Unlock(l)
		e.Sleep(e.Sec(9))
	}
	if !e.AllFree() {
		e.Error("a lock is still held")
	}
}
