package holdfast_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

func granted[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// wantLogged compares the text log of v with a pattern.
func wantLogged(t *testing.T, v any, pattern string) {
	t.Helper()
	var b strings.Builder
	slog.New(slog.NewTextHandler(&b, nil)).Info("m", "v", v)
	if !regexp.MustCompile(`msg=m ?` + pattern + `\n$`).MatchString(b.String()) {
		t.Errorf("a %T is logged as %q, want %s", v, &b, pattern)
	}
}

func TestLeasesLogTheirLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		c, ctx, now := lab.Client(nil), t.Context(), time.Now().UTC()
		tick := holdfast.Tick{Time: now, Next: now.Add(time.Hour)}
		for lease, pattern := range map[interface{ Unlock() error }]string{
			granted(c.Mutex("m", nil).Lock(ctx)):                `v.name=m v.kind=mutex v.token=\d+`,
			granted(c.Semaphore("s", 3, nil).Acquire(ctx, 2)):   `v.name=s v.kind=permit v.token=\d+ v.permits=2`,
			granted(c.Multi([]string{"a", "b"}, nil).Lock(ctx)): `v.0.name=a .* v.1.name=b .*`,
			granted(c.OnceAt("j", tick, nil).Start(ctx)):        `v.name=j .* v.attempt=1 v.tick=2000-01-01T00:00:00.000Z`,
		} {
			wantLogged(t, lease, pattern)
			lease.Unlock()
			wantLogged(t, lease, pattern)
		}
		for _, failed := range []any{(*holdfast.Lease)(nil), (*holdfast.MultiLease)(nil), (*holdfast.Run)(nil)} {
			wantLogged(t, failed, "")
		}
	})
}

func TestHandleHidesItsSecretOnlyInLogs(t *testing.T) {
	lab := holdfasttest.New()
	defer lab.Close()
	h := granted(granted(lab.Client(nil).Mutex("m", nil).Lock(t.Context())).Detach(t.Context()))
	wantLogged(t, h, fmt.Sprint("v.name=m v.token=", h.Token()))
	wantLogged(t, h[:len(h)-1], "v=malformed")
	wantLogged(t, struct{ Lock holdfast.Handle }{h}, `v="{Lock:\[name=m token=\d+\]}"`)

	const verbs = "%s %[1]v %[1]q %#[1]v %.5[1]s"
	if got, want := fmt.Sprintf(verbs, h), fmt.Sprintf(verbs, string(h)); got != want {
		t.Errorf("printed as %s, want %s", got, want)
	}
	if got, _ := json.Marshal(h); string(got) != `"`+string(h)+`"` {
		t.Errorf("encoded as %s, want the whole handle", got)
	}
}
