//go:build linux

package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

type stoppedClock time.Time

func (c stoppedClock) Now() time.Time { return time.Time(c) }

// A machine whose clock is a day ahead is the first to use the store.
func TestFastClockNeverStopsAJobInSilence(t *testing.T) {
	t.Parallel()
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url, tomorrow := s.URL(t), time.Now().Add(24*time.Hour)
			locks, err := holdfast.Open(t.Context(), url, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer locks.Close(t.Context())
			tick := holdfast.Tick{Time: tomorrow, Next: tomorrow.Add(time.Hour)}
			job := locks.OnceAt("job", tick, &holdfast.OnceOptions{Clock: stoppedClock(tomorrow)})
			_, err = job.Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })

			wantErr, wantExit, wantText := holdfast.ErrRefused, 0, "ran\n"
			if hasNoClock := s.Has(stores.Embedded) || s.Name == "etcd"; hasNoClock {
				wantErr, wantExit, wantText = nil, exit.Refused, "holdfast unlock --reset job"
			}
			if !errors.Is(err, wantErr) {
				t.Fatalf("Do = %v, want %v", err, wantErr)
			}
			run := newTestEnv(t).holdfast("--store", url, "--schedule", "@hourly", "job", "--", "echo", "ran").start()
			if run.wantExit(wantExit); !strings.Contains(run.out.String()+run.err.String(), wantText) {
				t.Errorf("the next run printed %q and %q, want %q", run.out, run.err, wantText)
			}
		})
	}
}
