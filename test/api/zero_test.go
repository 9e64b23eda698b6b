package api

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestNilLease(t *testing.T) {
	e := &env{T: t}
	for _, l := range []*holdfast.Lease{nil, {}} {
		for _, err := range []error{
			l.Check(), l.Extend(t.Context(), time.Second), l.Downgrade(t.Context()), l.Unlock(),
			context.Cause(l.Context()), context.Cause(l.Bind(t.Context())),
		} {
			e.wantErr(err, holdfast.ErrNotHeld)
		}
		if l.Name() != "" || l.Kind() != "" || l.Token() != 0 || l.Fingerprint() != "" || !l.Deadline().IsZero() {
			t.Errorf("%#v describes a hold", l)
		}
	}
}

func TestNilClientAndMutex(t *testing.T) {
	e, ctx := &env{T: t}, t.Context()
	for _, c := range []*holdfast.Client{nil, {}} {
		for _, err := range []error{
			c.Do(ctx, "k", noop), c.Ping(ctx), errorOf(c.Holder(ctx, "k")), errorOf(c.Holders(ctx)), errorOf(c.Diagnose(ctx)),
			c.Revoke(ctx, holdfast.Holder{Name: "k"}, nil), errorOf(c.Waiters(ctx, "k")), c.RWMutex("k", nil).RDo(ctx, noop), c.Close(ctx),
		} {
			e.wantErr(err, holdfast.ErrInvalid)
		}
		if c.ID() != "" || c.Store() != "" || c.Inherit() != nil {
			t.Errorf("%#v describes a store", c)
		}
	}
	for _, m := range []*holdfast.Mutex{nil, {}} {
		e.wantErr(m.Do(ctx, noop), holdfast.ErrInvalid)
		e.wantErr(m.TryDo(ctx, noop), holdfast.ErrInvalid)
	}
	for _, s := range []*holdfast.Semaphore{nil, {}} {
		e.wantErr(s.Do(ctx, 1, noop), holdfast.ErrInvalid)
		e.wantErr(s.TryDo(ctx, 1, noop), holdfast.ErrInvalid)
	}
	for _, rw := range []*holdfast.RWMutex{nil, {}} {
		for _, err := range []error{rw.Do(ctx, noop), rw.TryDo(ctx, noop), rw.RDo(ctx, noop), rw.TryRDo(ctx, noop)} {
			e.wantErr(err, holdfast.ErrInvalid)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }
