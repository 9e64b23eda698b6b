package slogmonitor_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/monitor/slogmonitor"
)

// The tests in the parent directory check the levels of faults.

type requestKey struct{}

// requestHandler adds a value of the context to each record, and removes the time.
type requestHandler struct{ slog.Handler }

func (h requestHandler) Handle(ctx context.Context, r slog.Record) error {
	r.Time = time.Time{}
	if request := ctx.Value(requestKey{}); request != nil {
		r.Add("request", request)
	}
	return h.Handler.Handle(ctx, r)
}

func newLogger(out *strings.Builder, level slog.Level) *slog.Logger {
	return slog.New(requestHandler{slog.NewTextHandler(out, &slog.HandlerOptions{Level: level})})
}

func TestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		lab := holdfasttest.New()
		defer lab.Close()
		c := lab.Client(&holdfast.Options{Monitors: []holdfast.Monitor{slogmonitor.New(newLogger(&out, slog.LevelDebug))}})
		c.Delay(time.Second)
		l, err := c.Mutex("a=b", nil).Lock(context.WithValue(t.Context(), requestKey{}, 7))
		if err != nil {
			t.Fatal(err)
		}
		lab.Revoke("a=b")
		synctest.Wait()
		l.Unlock()
		hold := fmt.Sprintf(`lock="a=b" kind=mutex owner=%s fencing_token=%d`, c.ID()[:8], l.Token())
		want := `level=DEBUG msg="holdfast: requested" lock="a=b" kind=mutex request=7
level=DEBUG msg="holdfast: acquired" ` + hold + ` waited=1s request=7
level=WARN msg="holdfast: lost" ` + hold + ` cause=revoked error="` + holdfast.ErrRevoked.Error() + `" request=7
level=DEBUG msg="holdfast: released" ` + hold + ` held=1s request=7
`
		if out.String() != want {
			t.Errorf("got:\n%swant:\n%s", &out, want)
		}
	})
}

func TestDefaultLoggerIsReadLate(t *testing.T) {
	var out strings.Builder
	m := slogmonitor.New(nil)
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(newLogger(&out, slog.LevelInfo))
	m.Observe(t.Context(), holdfast.Event{Kind: holdfast.SubscriptionDown})
	m.Observe(t.Context(), holdfast.Event{Kind: holdfast.SubscriptionUp})
	if want := "level=WARN msg=\"holdfast: subscription down\"\nlevel=INFO msg=\"holdfast: subscription up\"\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestRoutineEventsCostNoAllocation(t *testing.T) {
	var out strings.Builder
	m := slogmonitor.New(newLogger(&out, slog.LevelInfo))
	n := testing.AllocsPerRun(100, func() {
		for _, kind := range []holdfast.EventKind{holdfast.Requested, holdfast.Acquired, holdfast.Released, holdfast.GivenBack, holdfast.StoodBack} {
			m.Observe(t.Context(), holdfast.Event{Kind: kind, Name: "a", LockKind: "mutex", Token: 1, Ends: kind == holdfast.Released})
		}
	})
	if n > 0 || out.Len() > 0 {
		t.Errorf("got %v allocations and the output %q, want neither", n, &out)
	}
}
