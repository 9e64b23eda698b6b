package wait

import (
	"errors"
	"io/fs"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/machine"
)

func TestLoadDoesNotExemptAStoreThatAsksForRetries(t *testing.T) {
	defer func(root fs.FS) { machine.Root = root }(machine.Root)
	machine.Root = fstest.MapFS{"proc/stat": {Data: []byte("cpu0 1\nprocs_running 99\n")}}
	temporary := func(err error) error { return lockerr.Matching(err, driver.ErrTemporary) }
	for name, c := range map[string]struct {
		err     error
		starved bool
	}{
		"throttling":        {temporary(driver.ErrRefused), false},
		"a gateway's error": {temporary(driver.ErrUnknown), false},
		"a timeout":         {&lockerr.NoReplyError{Err: driver.ErrUnknown}, true},
		"no connection":     {lockerr.Matching(temporary(driver.ErrRefused), lockerr.ErrNoConnection), true},
		"a lost race":       {lockerr.Matching(temporary(driver.ErrUnknown), lockerr.ErrOutpaced), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := MarkStarved(func() error { time.Sleep(3 * time.Second); return lockerr.FromStore(c.err) })
			if got := errors.Is(err, errStarved); got != c.starved {
				t.Errorf("%s: starved = %v, want %v", name, got, c.starved)
			}
		})
	}
}

func TestRetriesOfAWaitHonorRetryAfter(t *testing.T) {
	if got := retryDelay(lockerr.WithRetryAfter(driver.ErrTemporary, 5*time.Second), 1); got != 5*time.Second {
		t.Errorf("the delay is %v, want 5s", got)
	}
}
