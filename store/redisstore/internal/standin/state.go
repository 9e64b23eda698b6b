package standin

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A State is what a Keeper knows about one hold. The zero State needs no stand-in.
type State struct {
	// life is the latest in which the server had the hold or its stand-in. It is nil once the hold
	// needs no stand-in.
	life    atomic.Pointer[transport.Life]
	missing atomic.Bool // a request has not found the hold, and the Keeper has yet to find out why

	mu      sync.Mutex // guards standIn
	standIn *standIn   // nil until one has been requested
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

// Granted records the life of the request that has granted the hold.
func (s *State) Granted(l *transport.Life) { s.life.Store(l) }

// Life returns the life in which the hold was last seen, or nil if it needs no stand-in.
func (s *State) Life() *transport.Life { return s.life.Load() }

// Retire records that the hold must not get another stand-in, as when an operator has removed it.
func (s *State) Retire() { s.life.Store(nil) }

// End is like Retire, for a hold that is being released. It returns the owner ID of its stand-in, which the
// caller must release, or "". It first waits until no request can place that stand-in any more.
func (s *State) End(ctx context.Context) (owner string, err error) {
	s.Retire()
	s.mu.Lock()
	requested := s.standIn // It no longer changes.
	s.mu.Unlock()
	if requested == nil {
		return "", nil
	}
	for _, r := range requested.requests {
		select {
		case <-r.answered:
		case <-time.After(time.Until(r.notAfter)):
		case <-ctx.Done():
			return "", fmt.Errorf("%w: a request for the lost lock has no reply yet", driver.ErrUnknown)
		}
	}
	return requested.owner, nil
}

// seenIn records that the server has the hold or its stand-in in the life l.
func (s *State) seenIn(l *transport.Life) {
	s.missing.Store(false)
	if old := s.Life(); old != nil {
		s.life.CompareAndSwap(old, l)
	}
}

// begin records a request for the stand-in of the hold with the given owner ID, and returns the
// stand-in's. It returns "" if the hold needs none.
func (s *State) begin(lost string, r request) (owner string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Life() == nil {
		return ""
	}
	if s.standIn == nil {
		s.standIn = &standIn{owner: ownerid.New(keyspace.ClientID(lost))}
	}
	pending := slices.DeleteFunc(s.standIn.requests, func(r request) bool { return time.Now().After(r.notAfter) })
	s.standIn.requests = append(pending, r)
	return s.standIn.owner
}

func (s *State) hasStandIn() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.standIn != nil
}
