package sqlitestore_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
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
	testutil.Eventually(t, "the error matches ErrBusy", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := s.Ping(ctx)
		if !errors.Is(err, driver.ErrUnavailable) {
			t.Fatalf("Ping = %v, want ErrUnavailable", err)
		}
		return errors.Is(err, sqlitestore.ErrBusy)
	})
}
