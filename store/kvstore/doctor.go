package kvstore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// Pinger is a Backend that has a better check of its server than reading a key.
type Pinger interface {
	// Ping is as in [driver.Store].
	Ping(ctx context.Context) error
}

// Doctor is a Backend that can check its server's settings.
type Doctor interface {
	// Diagnose is as in [driver.Store].
	Diagnose(ctx context.Context) ([]driver.Finding, error)
}

// pingKey is read, but never written.
func (s *Store) pingKey() string {
	return cmp.Or(s.backend.Info().PingKey, s.backend.Key(Locks, "holdfast-ping"))
}

// Ping implements driver.Store.
func (s *Store) Ping(ctx context.Context) error {
	_, err := whileOpen(ctx, s, func(ctx context.Context) (Item, error) {
		if p, ok := s.backend.(Pinger); ok {
			return Item{}, unsent(p.Ping(ctx))
		}
		return s.get(ctx, s.pingKey())
	})
	return err
}

// Diagnose implements driver.Store. It adds a check of the server's clock to those of the backend.
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	return whileOpen(ctx, s, func(ctx context.Context) (findings []driver.Finding, err error) {
		clock, err := s.checkClock(ctx)
		if d, ok := s.backend.(Doctor); ok {
			findings, err = d.Diagnose(ctx) // it can say more about a refusal
		}
		if err != nil {
			return nil, unsent(err)
		}
		return append(findings, clock), nil
	})
}

func (s *Store) checkClock(ctx context.Context) (driver.Finding, error) {
	f := driver.Finding{Check: "clock", Severity: driver.Fine, Found: "the server's clock agrees with this machine's"}
	sent := time.Now()
	item, err := s.get(ctx, s.pingKey())
	off := max(time.Until(item.Now)-s.lead, sent.Sub(item.Now.Add(s.lag(item))))
	switch {
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "the server's clock could not be read"
	case off > state.Skew:
		f.Severity = driver.Warning
		f.Found = fmt.Sprintf("the server's clock differs from this machine's by at least %v", off.Round(100*time.Millisecond))
		f.Risk = "This machine's clock does not matter. But if the wrong time is that of a proxy or of one of several servers, " +
			"clients disagree on when a hold ends, and a lock can get a second holder."
		f.Remedy = "Synchronize the clocks of the servers, and of any proxy in front of them."
	}
	return f, err
}
