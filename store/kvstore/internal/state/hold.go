package state

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// liveHold returns an owner's hold, or the reason why it cannot be used. Our holds are lost
// once another library has taken the lock, but they stay until their holders can know that.
func (tx *Tx) liveHold(owner string) (*Entry, error) {
	switch i := index(tx.Holds, owner); {
	case i < 0, tx.Holds[i].Resting, tx.Foreign.exists():
		return nil, driver.ErrGone
	case tx.Holds[i].Revoked:
		return nil, driver.ErrRevoked
	default:
		return &tx.Holds[i], nil
	}
}

// Renew raises the remaining time of an owner's hold to ttl.
func (tx *Tx) Renew(owner string, ttl time.Duration) (Grant, error) {
	h, err := tx.liveHold(owner)
	if err != nil {
		return Grant{}, err
	}
	valid := tx.extend(&h.Term, ttl)
	return Grant{Entry: *h, Valid: valid}, nil
}

// Release removes an owner's ticket and hold, and reports whether it held the lock. If rest is
// positive, the hold becomes a tombstone instead.
func (tx *Tx) Release(owner string, rest time.Duration) bool {
	tx.dequeue(owner)
	switch i := index(tx.Holds, owner); {
	case i < 0, tx.Holds[i].Resting:
		return false
	case rest > 0:
		tx.Holds[i].Resting, tx.Holds[i].Term = true, tx.roughTerm(rest)
	default:
		tx.Holds = slices.Delete(tx.Holds, i, i+1)
		tx.Changes++
	}
	return !tx.Foreign.exists()
}

// Downgrade is driver.Downgrader.Downgrade.
func (tx *Tx) Downgrade(owner string) error {
	h, err := tx.liveHold(owner)
	if err == nil && h.Kind == driver.Write {
		h.Kind = driver.Read
		tx.Changes++
	}
	return err
}

// Transfer is driver.Transferer.Transfer.
func (tx *Tx) Transfer(t driver.Transfer) (Grant, error) {
	h, err := tx.liveHold(t.From.Owner)
	if errors.Is(err, driver.ErrGone) {
		h, err = tx.liveHold(t.To) // a duplicate
	}
	if err != nil {
		return Grant{}, err
	}
	h.Owner, h.Detached = t.To, t.Detached
	return tx.Renew(t.To, t.TTL)
}

// Break is driver.Store.Break.
func (tx *Tx) Break(owner string, token int64, now bool) error {
	if f := tx.Foreign; f.exists() && f.Owner == owner && token == 0 {
		// The other library stops only when its renewals fail, so a hold of ours takes its place.
		f.Term = tx.newTerm(f.TTL)
		tx.Holds, tx.Foreign = slices.Insert(tx.Holds, 0, f), Entry{}
	}
	switch i := index(tx.Holds, owner); {
	case i < 0, tx.Holds[i].Token != token:
		return driver.ErrGone
	case now:
		tx.Holds = slices.Delete(tx.Holds, i, i+1)
	default:
		tx.Holds[i].Revoked = true
	}
	tx.Changes++
	return nil
}
