//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"context"
	"errors"
	"testing"
	"testing/fstest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/machine"
)

// The last release runs with or without XDG_STATE_HOME, and so does a client that was opened before
// or after it.
func TestDefaultDirectoryBesideTheLatestRelease(t *testing.T) {
	old := cli{latest.command(t), "sqlite:"}
	root := machine.Root
	defer func() { machine.Root = root }()
	machine.Root = fstest.MapFS{}
	t.Setenv("container", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	for name, oldHasState := range map[string]bool{"shell": true, "cron": false} {
		t.Run(name, func(t *testing.T) {
			state, ctx := t.TempDir(), t.Context()
			t.Setenv("HOME", t.TempDir())
			var clients []*holdfast.Client
			openBoth := func() {
				for _, stateHome := range []string{state, ""} {
					t.Setenv("XDG_STATE_HOME", stateHome)
					clients = append(clients, open(t, "sqlite:", holdfast.Options{}))
				}
				if oldHasState {
					t.Setenv("XDG_STATE_HOME", state)
				}
			}
			openBoth()
			holder := old.hold(t, "job")
			old.run(t, 0, "run --every 1h hourly -- true")
			old.run(t, 0, "run --every 1h paused -- true")
			old.run(t, 0, "jobs --pause paused")
			old.run(t, 0, "latch set latch 4")
			openBoth()

			for i, c := range clients {
				if _, err := c.Mutex("job", nil).TryLock(ctx); !errors.Is(err, holdfast.ErrHeld) {
					t.Errorf("client %d: TryLock = %v, want ErrHeld", i, err)
				}
				for name, period := range map[string]time.Duration{"hourly": time.Hour, "paused": time.Millisecond} {
					ran, err := c.Once(name, period, nil).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
					if ran || err != nil {
						t.Errorf("client %d: %s has run: %v, %v", i, name, ran, err)
					}
				}
				_, err := c.Latch("latch", nil).CountDown(ctx)
				must(t, err)
				handle := old.run(t, 0, "acquire --json --ttl 1h detached").withField(t, "handle")["handle"].(string)
				must(t, c.Release(ctx, holdfast.Handle(handle)))
			}
			old.run(t, 0, "latch wait --no-wait latch")
			holder.release(t)
			for _, c := range clients {
				must(t, c.Do(ctx, "job", func(context.Context, *holdfast.Lease) error {
					old.run(t, 75, "run --no-wait job -- true")
					return nil
				}))
			}
		})
	}
}
