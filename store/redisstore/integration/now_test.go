package integration

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func TestNowIsTheServersTimeOrUnknown(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, adjustableClock), redisstore.HashLayout)
	store := e.newStore()
	e.Skew(-24 * time.Hour)
	if now, err := store.Now(t.Context(), "k"); err != nil || time.Since(now).Round(time.Hour) != 24*time.Hour {
		t.Errorf("Now = %v, %v; want a day ago", now, err)
	}
	e.Do("ACL", "SETUSER", "default", "-time")
	if now, err := store.Now(t.Context(), "k"); err != nil || !now.IsZero() {
		t.Errorf("without TIME, Now = %v, %v; want the zero time", now, err)
	}
}
