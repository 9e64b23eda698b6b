package unlockcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestResetForgetsATickInTheFuture(t *testing.T) {
	for _, year := range []int{2001, 9999} {
		synctest.Test(t, func(t *testing.T) {
			s := memstore.NewServer().Store()
			u, stderr := newTestUnlocker(t, s)
			data := fmt.Appendf(nil, `{"kind":"once","token":7,"outcome":"succeeded","schedule":"CRON_TZ=UTC @daily",`+
				`"tick":"%d-01-01T00:00:00Z","next":"%[1]d-01-02T00:00:00Z","started":"%[1]d-01-01T00:00:00Z"}`, year)
			if _, err := s.(driver.ValueStore).Put(t.Context(), driver.Put{Name: "k", Version: 1, Data: data}); err != nil {
				t.Fatal(err)
			}
			runTick := func() (bool, error) {
				tick := schedule.MustParse("CRON_TZ=UTC @daily").Tick(time.Now())
				return u.Store.Client.OnceAt("k", tick, nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
			}
			if _, err := runTick(); !errors.Is(err, holdfast.ErrRefused) {
				t.Fatalf("before the reset, Do = %v, want ErrRefused", err)
			}

			u.reset = true
			u.token = new(int64(8))
			want := fmt.Sprintf("(tick %d-01-01 00:00:00 UTC, succeeded, token 7)", year)
			if text := clitest.ErrorText(u.unlock(t.Context(), "k")); !strings.Contains(text, want) {
				t.Errorf("with another token, unlock = %q, want %q", text, want)
			}
			*u.token = 7
			if err := u.unlock(t.Context(), "k"); err != nil || !strings.Contains(stderr.String(), "so any tick may run") {
				t.Errorf("unlock = %v with %q, want a message about ticks", err, stderr)
			}
			if strings.Contains(stderr.String(), "cron --run") {
				t.Errorf("unlock printed %q, although no daemon has the job", stderr)
			}
			if ran, err := runTick(); !ran || err != nil {
				t.Errorf("after the reset, Do = %v, %v", ran, err)
			}
		})
	}
}

func TestResetForgetsAPausedJobWithoutARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u, stderr := newTestUnlocker(t, memstore.NewServer().Store())
		job, daily := admin.Of(u.Store.Client).Job("shop/k"), schedule.MustParse("CRON_TZ=UTC @daily")
		want := func(err error, parts ...string) {
			t.Helper()
			for _, part := range parts {
				if text := clitest.ErrorText(err) + stderr.String(); !strings.Contains(text, part) {
					t.Errorf("got %q, want %q in it", text, part)
				}
			}
			stderr.Reset()
		}
		want(jobtest.Register(t.Context(), u.Store.Client, "shop/k", daily.Tick(daily.Next(time.Now()))))
		want(u.unlock(t.Context(), "shop/k"), "use holdfast jobs --run")
		want(job.Pause(t.Context()))
		want(u.unlock(t.Context(), "shop/k"), "use holdfast jobs --resume")

		u.reset, u.yes = true, true
		want(u.unlock(t.Context(), "k"), `did you mean "shop/k"?`)
		want(u.unlock(t.Context(), "shop/k"), `job "shop/k" was forgotten; the job's pause has ended`, "waits for the next tick", "cron --run")
		if _, err := admin.Of(u.Store.Client).Record(t.Context(), "shop/k"); !errors.Is(err, holdfast.ErrNotHeld) {
			t.Errorf("after the reset, Record = %v, want ErrNotHeld", err)
		}
	})
}
