package sqlitestore_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// A timeout behind many writers must not blame the last one.
func TestBusyStore(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	s := open(t, dir)
	mustTry(t, s, "n", time.Hour)
	testutil.ImitateSQLiteWriters(t, dir)
	// On a busy machine, the timeout can end before the first attempt.
	testutil.Eventually(t, "the error matches ErrBusy and ErrOutpaced", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := s.Ping(ctx)
		if !errors.Is(err, driver.ErrUnavailable) {
			t.Fatalf("Ping = %v, want ErrUnavailable", err)
		}
		return errors.Is(err, sqlitestore.ErrBusy) && errors.Is(err, lockerr.ErrOutpaced)
	})
}

func TestSlowWriterIsNotCalledStopped(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	s, writer := open(t, dir), start(t, dir)
	defer writer.Kill()
	mustTry(t, s, "n", time.Hour)
	writer.Want("ok", "ping")
	writer.Want("ok", "stall")
	ping := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		return s.Ping(ctx)
	}
	testutil.Eventually(t, "the error names the writer", func() bool {
		err := ping()
		if !errors.Is(err, sqlitestore.ErrBusy) || strings.Contains(err.Error(), "is stopped") {
			t.Fatalf("Ping = %v, want ErrBusy", err)
		}
		if errors.Is(err, lockerr.ErrOutpaced) {
			t.Fatalf("Ping = %v, which matches ErrOutpaced although no writer has finished", err)
		}
		return strings.Contains(err.Error(), "locked by pid")
	})
	writer.Freeze()
	testutil.Eventually(t, "the error says that the writer is stopped", func() bool {
		err := ping()
		return errors.Is(err, driver.ErrUnavailable) && !errors.Is(err, sqlitestore.ErrBusy) && strings.Contains(err.Error(), "which is stopped")
	})
}

// A process that gets no CPU time can miss its deadline before it has tried.
func TestLateRequestIsBusy(t *testing.T) {
	t.Parallel()
	s := open(t, tempDir(t))
	mustTry(t, s, "n", time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if err := s.Ping(ctx); !errors.Is(err, sqlitestore.ErrBusy) {
		t.Errorf("Ping = %v, want ErrBusy", err)
	}
	late := driver.Request{Name: "late", Kind: driver.Mutex, Owner: "client:1", TTL: time.Hour, NotAfter: time.Now().Add(-time.Second)}
	if _, err := s.Try(t.Context(), late); !errors.Is(err, sqlitestore.ErrBusy) {
		t.Errorf("Try = %v, want ErrBusy", err)
	}
}
