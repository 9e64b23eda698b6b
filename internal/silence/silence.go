// Package silence tells an inspector that a holder has stopped renewing.
//
// A renewal restores the TTL that the owner ID states, so the part of it that is missing is the
// time since the last one. Only the store's clock counts, and no store keeps anything more.
package silence

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

const (
	// minGrace lets a renewal time out and be repeated. maxGrace keeps a long TTL from hiding a death.
	minGrace = 5 * time.Second
	maxGrace = 30 * time.Second

	// maxReservation is the longest that Redis, etcd or SQLite keep a lock for a waiter whose turn
	// has come. Such a hold has never had its whole TTL.
	maxReservation = 6 * time.Second
)

// Of returns the time since the last renewal of h if the next one is overdue, and otherwise 0.
// A revocation does not end a silence, because only a holder that lives can act on it.
func Of(h driver.Holding) time.Duration {
	if h.Resting || h.Detached || h.Foreign {
		return 0
	}
	ttl, left := ownerid.RenewedTTL(h.Owner), max(h.Left, h.MostLeft)
	if ttl == 0 || h.Left < 0 || h.Unsure { // The nodes that did not reply may have had the renewals.
		return 0
	}
	grace := min(max(ttl/6, minGrace), maxGrace)
	silent := ttl - left
	if silent <= ttl/3+grace || mayBeReservation(h) {
		return 0
	}
	return silent
}

func mayBeReservation(h driver.Holding) bool {
	mayBeNew := h.Since.IsZero() || time.Since(h.Since) <= maxReservation
	return mayBeNew && h.Left <= maxReservation
}
