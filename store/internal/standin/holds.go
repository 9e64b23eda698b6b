package standin

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// A hold is what a Keeper knows about one grant. Keeper.mu guards it.
type hold struct {
	name, owner       string
	kind              driver.Kind
	permits, capacity int32
	token             int64
	sent              time.Time // when its request was
	until             time.Time // it does not expire earlier

	restoring bool     // a restore is renewing it, and will find out if it is missing
	group     *group   // nil once the hold needs no stand-in
	standIn   *standIn // nil until one has been requested
}

type standIn struct {
	owner    string
	requests []request // that may still place it
}

// A request is an attempt to place a stand-in.
type request struct {
	notAfter time.Time
	answered chan struct{} // closed once the request cannot run again
}

// A place is a server, and the life in which holds or their stand-ins were last seen.
type place struct {
	server Server
	life   Life
}

// A group has the holds of one place, so that a watch that finds the same life need not look at them.
type group struct {
	place
	holds map[*hold]struct{}
}

// Granted records the grant g, which s has made for r in the life l.
func (k *Keeper) Granted(s Server, l Life, r driver.Request, g driver.Grant) {
	k.mu.Lock()
	defer k.mu.Unlock()
	h := k.holds[r.Owner]
	if h == nil { // Otherwise the request was repeated.
		h = &hold{name: r.Name, owner: r.Owner, kind: r.Kind, permits: int32(r.Permits), capacity: int32(r.Capacity)}
		k.holds[r.Owner] = h
	}
	h.token, h.sent, h.until = g.Hold.Token, g.Validity.Sent, g.Validity.Sent.Add(g.Validity.TTL)
	k.moveLocked(h, place{s, l})
	k.firstExpiry = clock.Earlier(k.firstExpiry, h.until)
	if !k.ticking {
		k.ticking = true
		k.timer.Reset(k.config.Interval - time.Since(h.sent))
	}
}

func (k *Keeper) moveLocked(h *hold, to place) {
	h.retire()
	if h.group = k.groups[to]; h.group == nil {
		h.group = &group{to, make(map[*hold]struct{})}
		k.groups[to] = h.group
	}
	h.group.holds[h] = struct{}{}
}

func (h *hold) retire() {
	if h.group != nil {
		delete(h.group.holds, h)
		h.group = nil
	}
}

// update calls f with the hold of owner, if there is one.
func (k *Keeper) update(owner string, f func(*hold)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if h := k.holds[owner]; h != nil {
		f(h)
	}
}

// Renewed records that the hold of owner does not expire before until.
func (k *Keeper) Renewed(owner string, until time.Time) {
	k.update(owner, func(h *hold) { h.until = clock.Later(h.until, until) })
}

// Refilled records the new token of a hold.
func (k *Keeper) Refilled(owner string, token int64) {
	k.update(owner, func(h *hold) { h.token = token })
}

// Downgraded records that the write hold of owner has become a read hold.
func (k *Keeper) Downgraded(owner string) {
	k.update(owner, func(h *hold) { h.kind = driver.Read })
}

// Missing records that a request has not found the hold of owner, and makes the Keeper ask for the life.
// In a new life, the server has lost the hold, and it gets a stand-in. In the same life, somebody has removed
// it, for example with "unlock --now". A stand-in after a later restart would undo that, so it gets none.
func (k *Keeper) Missing(owner string) {
	k.update(owner, func(h *hold) {
		if h.group != nil && h.standIn == nil && !h.restoring {
			k.missing[h] = struct{}{}
			k.startLocked()
		}
	})
}

// Retire records that the hold of owner must get no further stand-in. It must precede a release.
// Otherwise a restore could find the released hold missing, and close the lock for a whole TTL.
func (k *Keeper) Retire(owner string) { k.update(owner, (*hold).retire) }

// Released forgets a retired hold. If that has a stand-in, Released calls release with its owner ID. It
// first waits until no request can place the stand-in any more, because one that arrived after the release
// would keep the lock closed until it expires.
func (k *Keeper) Released(ctx context.Context, owner string, release func(standIn string) error) error {
	var requested *standIn // It no longer changes.
	k.update(owner, func(h *hold) {
		if requested = h.standIn; requested == nil {
			delete(k.holds, owner)
		}
	})
	if requested == nil {
		return nil
	}
	for _, r := range requested.requests {
		select {
		case <-r.answered:
		case <-time.After(time.Until(r.notAfter)):
		case <-ctx.Done():
			return fmt.Errorf("%w: a request for the lost lock has no reply yet", driver.ErrUnknown)
		}
	}
	err := release(requested.owner)
	if err == nil {
		k.Forget(owner)
	}
	return err
}

// Forget ends the record of a hold, as when that has got another owner.
func (k *Keeper) Forget(owner string) {
	k.update(owner, func(h *hold) {
		h.retire()
		delete(k.holds, owner)
	})
}

// Holding reports whether the client has any hold or stand-in.
func (k *Keeper) Holding() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.expireLocked(time.Now())
	return len(k.holds) > 0
}

// Lives returns the lives that have a hold of at least the given age, with the name of one each.
func (k *Keeper) Lives(minAge time.Duration) map[Life]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	lives := make(map[Life]string)
	for _, g := range k.groups {
		for h := range g.holds {
			if time.Since(h.sent) >= minAge {
				lives[g.life] = h.name
				break
			}
		}
	}
	return lives
}

// expireLocked forgets the holds that have expired. It looks at them only if there may be one.
func (k *Keeper) expireLocked(now time.Time) {
	if now.Before(k.firstExpiry) {
		return
	}
	k.firstExpiry = now.Add(time.Hour)
	for owner, h := range k.holds {
		if now.Before(h.until) {
			k.firstExpiry = clock.Earlier(k.firstExpiry, h.until)
		} else {
			h.retire()
			delete(k.holds, owner)
		}
	}
}
