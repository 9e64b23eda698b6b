package fakebackend

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Signaling is a Backend with signals. Its fields must be set before the first request.
type Signaling struct {
	*Backend
	OpenErr, SetErr error
	Replies         chan sqlstore.SignalState // to Await
}

// NewSignaling returns a backend whose signals stay raised until the test sends a reply.
func NewSignaling(t *testing.T) *Signaling {
	return &Signaling{Backend: New(t), Replies: make(chan sqlstore.SignalState, 1000)}
}

func (f *Signaling) OpenSignals(context.Context) (sqlstore.SignalSession, error) {
	if f.record("open", 1); f.OpenErr != nil {
		return nil, f.OpenErr
	}
	return fakeSession{f}, nil
}

func (f *Signaling) Release(ctx context.Context, ops []*sqlstore.Op) error {
	if ops[0].Name == "awaited" {
		ops[0].Waiters = -1
	}
	return f.Backend.Release(ctx, ops)
}

type fakeSession struct{ *Signaling }

func (f fakeSession) Close() { f.record("close", 1) }

func (f fakeSession) Set(_ context.Context, raise, lower []int64) error {
	f.record("set", len(raise)-len(lower))
	return f.SetErr
}

func (f fakeSession) Await(ctx context.Context, _ int64) (sqlstore.SignalState, error) {
	f.record("await", 1)
	select {
	case state := <-f.Replies:
		return state, nil
	case <-time.After(time.Second):
		return sqlstore.SignalRaised, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func (*Signaling) Places(context.Context, []*sqlstore.Place) error { return nil }
