// Package stall lets an agent end the lease of a leader that has made no progress, without an
// exported method. Only the leader's own process sees its progress, so that process keeps the time.
package stall

import "context"

// A Switch ends the lease of one campaign.
type Switch struct{ end func() }

type key struct{}

// With returns a context whose campaign connects its lease to s.
func With(ctx context.Context, s *Switch) context.Context {
	return context.WithValue(ctx, key{}, s)
}

// Connect makes the switch of ctx, if it has one, call end.
func Connect(ctx context.Context, end func()) {
	if s, ok := ctx.Value(key{}).(*Switch); ok {
		s.end = end
	}
}

// Trip ends the lease. It must follow the campaign, and does nothing if that has failed.
func (s *Switch) Trip() {
	if s.end != nil {
		s.end()
	}
}
