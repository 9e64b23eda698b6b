//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/fstest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/machine"
)

// The last release runs with or without XDG_STATE_HOME, and so does a client that was opened before
// or after it.
func TestDefaultDirectoryBesideTheLatestRelease(t *testing.T) {
	root := machine.Root
	defer func() { machine.Root = root }()
	machine.Root = fstest.MapFS{}
	t.Setenv("container", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	for name, oldHasState := range map[string]bool{"shell": true, "cron": false} {
		t.Run(name, func(t *testing.T) {
			home, state, ctx := t.TempDir(), t.TempDir(), t.Context()
			t.Setenv("HOME", home)
			profile := "HOME=" + strconv.Quote(home)
			if oldHasState {
				profile += " XDG_STATE_HOME=" + strconv.Quote(state)
			}
			old := cli{filepath.Join(t.TempDir(), "holdfast"), "sqlite:"}
			script := fmt.Sprintf("#!/bin/sh\nexport %s\nexec %q \"$@\"\n", profile, latest.command(t))
			must(t, os.WriteFile(old.bin, []byte(script), 0o700))
			var clients []*holdfast.Client
			openBoth := func() {
				for _, stateHome := range []string{state, ""} {
					t.Setenv("XDG_STATE_HOME", stateHome)
					clients = append(clients, open(t, "sqlite:", holdfast.Options{}))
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
				ran, err := c.Once("hourly", time.Hour, nil).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
				if ran || err != nil {
					t.Errorf("client %d: the job has run again: %v, %v", i, ran, err)
				}
				if job, err := admin.Of(c).Job("paused").State(ctx); !job.Paused() {
					t.Errorf("client %d: State = %+v, %v; want a pause", i, job, err)
				}
				_, err = c.Latch("latch", nil).CountDown(ctx)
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
