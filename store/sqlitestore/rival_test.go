//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// defaultStore returns the default store of a process with this XDG_STATE_HOME, below which an
// earlier release has left a store.
func defaultStore(t *testing.T, stateHome string) *Store {
	t.Helper()
	if stateHome != "" {
		leaveStore(t, stateHome)
	}
	t.Setenv("XDG_STATE_HOME", stateHome)
	s, err := NewStore(nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close(context.Background()) })
	return s
}

// twoDefaults returns the stores of a user's shell and cron job. The latter does not exist yet.
func twoDefaults(t *testing.T) (shell, cron *Store) {
	return defaultStore(t, newLogin(t).state), defaultStore(t, "")
}

func TestDefaultDirectoriesExcludeEachOther(t *testing.T) {
	mutex := func() driver.Request { return shareRequest(driver.Mutex, time.Hour) }
	read := func() driver.Request { return shareRequest(driver.Read, time.Hour) }
	write := func() driver.Request { return shareRequest(driver.Write, time.Hour) }
	permits := func(n, capacity int) func() driver.Request {
		return func() driver.Request { return permitRequest(n, capacity, time.Hour) }
	}
	for name, tt := range map[string]struct {
		first, second func() driver.Request
		want          string
	}{
		"mutexes":           {mutex, mutex, "held by"},
		"readers":           {read, read, "<nil>"},
		"reader and writer": {read, write, "held by"},
		"writer and reader": {write, read, "held by"},
		"mutex and reader":  {mutex, read, "held by"},
		"permits that fit":  {permits(2, 3), permits(1, 3), "<nil>"},
		"too many permits":  {permits(2, 3), permits(2, 3), "held by"},
		"another limit":     {permits(1, 3), permits(1, 4), (&driver.LimitError{InUse: 3, Wanted: 4}).Error()},
		"permit and mutex":  {permits(1, 3), mutex, (&driver.KindError{InUse: driver.Permit, Wanted: driver.Mutex}).Error()},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := twoDefaults(t)
			for range 2 {
				held, err := a.Try(t.Context(), tt.first())
				if err != nil {
					t.Fatal(err)
				}
				g, err := b.Try(t.Context(), tt.second())
				if !strings.Contains(fmt.Sprint(err), tt.want) {
					t.Fatalf("Try = %v, want %q", err, tt.want)
				}
				if err == nil {
					mustRelease(t, b, g.Hold)
				}
				mustRelease(t, a, held.Hold)
				a, b = b, a
			}
		})
	}
}

func TestPermitsOfBothDefaultDirectoriesAddUp(t *testing.T) {
	shell, cron := twoDefaults(t)
	mustPermit(t, shell, 1, 3, time.Hour)
	mustPermit(t, cron, 1, 3, time.Hour)
	mustPermit(t, shell, 1, 3, time.Hour)
	for _, s := range []*Store{shell, cron} {
		if _, err := s.Try(t.Context(), permitRequest(1, 3, time.Hour)); !isBusy(err) {
			t.Errorf("Try = %v, want Busy", err)
		}
	}
}

func isBusy(err error) bool {
	_, busy := errors.AsType[*driver.Busy](err)
	return busy
}

func TestMinimumHoldCountsInTheOtherDefaultDirectory(t *testing.T) {
	shell, cron := twoDefaults(t)
	h := mustTry(t, shell, "k", time.Hour).Hold
	h.Rest = time.Hour
	mustRelease(t, shell, h)
	if b := mustBeBusy(t, cron, "k"); !b.Resting {
		t.Errorf("got %+v, want a resting lock", b)
	}
}

func TestOneOfTwoSimultaneousGrantsCounts(t *testing.T) {
	shell, cron := twoDefaults(t)
	stores := []*Store{shell, cron}
	var requests [2]driver.Request
	var holds [2]driver.Hold
	for i, s := range stores { // Both have committed, and neither has looked yet.
		s.timing.rival = time.Hour
		odb, err := s.currentDB(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		requests[i] = newRequest("k", time.Hour)
		h, _, err := odb.acquire(t.Context(), requests[i])
		if err != nil {
			t.Fatal(err)
		}
		holds[i] = driver.Hold{Name: "k", Kind: driver.Mutex, Owner: h.owner, Token: h.token}
	}
	var errs [2]error
	var wg sync.WaitGroup
	for i, s := range stores {
		wg.Go(func() { errs[i] = s.confirm(t.Context(), requests[i], holds[i]) })
	}
	wg.Wait()
	if errs[0] != nil || !isBusy(errs[1]) {
		t.Errorf("got %v, want the earlier grant and Busy", errs)
	}
}

func TestWaiterForTheOtherDefaultDirectoryTakesNoGrants(t *testing.T) {
	shell, cron := twoDefaults(t)
	held := mustTry(t, shell, "k", time.Hour)
	r := newRequest("k", time.Hour)
	r.After = mustBeBusy(t, cron, "k")
	const lastToken = "SELECT value FROM meta WHERE key = 'floor'"
	before := queryInt(t, cron, lastToken)
	if _, err := cron.Try(t.Context(), r); !isBusy(err) || queryInt(t, cron, lastToken) != before {
		t.Errorf("Try = %v, want Busy without a grant", err)
	}
	mustRelease(t, shell, held.Hold)
	if err := cron.Wait(t.Context(), r, r.After); err != nil {
		t.Fatal(err)
	}
	if _, err := cron.Try(t.Context(), r); err != nil {
		t.Errorf("Try = %v after the release", err)
	}
}

func TestDirectoryThatAnOlderClientRecordedCounts(t *testing.T) {
	shell, cron := twoDefaults(t)
	mustTry(t, shell, "k", time.Hour)
	err := errors.Join(os.RemoveAll(cron.dir.File("other-defaults")), os.WriteFile(cron.dir.File("other-default"), []byte(shell.dir.Path), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	mustBeBusy(t, cron, "k")
}

func TestFurtherStateHomeNeitherHidesNorJoinsTheFirst(t *testing.T) {
	shell, cron := twoDefaults(t)
	mustTry(t, shell, "k", time.Hour)
	mustRelease(t, cron, mustTry(t, cron, "other", time.Hour).Hold)
	isolated := defaultStore(t, t.TempDir())
	mustRelease(t, isolated, mustTry(t, isolated, "k", time.Hour).Hold)
	mustBeBusy(t, cron, "k")
}

func TestTwoPathsOfOneDefaultDirectoryAreNoRivals(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	if err := errors.Join(os.MkdirAll(home+"/.local/state", 0o700), os.Symlink(".local/state", home+"/link")); err != nil {
		t.Fatal(err)
	}
	mustTry(t, defaultStore(t, home+"/link"), "a", time.Hour)
	mustTry(t, defaultStore(t, ""), "b", time.Hour)
}

func TestReplacedOtherDefaultDirectoryIsReadAgain(t *testing.T) {
	shell, cron := twoDefaults(t)
	mustTry(t, shell, "k", time.Hour)
	mustBeBusy(t, cron, "k")
	if err := os.RemoveAll(shell.dir.Path); err != nil {
		t.Fatal(err)
	}
	mustTry(t, defaultStore(t, filepath.Dir(shell.dir.Path)), "new", time.Hour)
	mustBeBusy(t, cron, "new")
	mustTry(t, cron, "k", time.Hour)
}

func TestUnreadableOtherDefaultDirectoryLeavesNoGrant(t *testing.T) {
	shell, cron := twoDefaults(t)
	err := errors.Join(cron.dir.Prepare(), os.WriteFile(cron.dir.DatabasePath(), []byte(strings.Repeat("no database ", 20)), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	_, err = shell.Try(t.Context(), newRequest("k", time.Hour))
	if !errors.Is(err, driver.ErrCorrupt) || !strings.Contains(err.Error(), dirURL(shell.dir.Path)) {
		t.Errorf("Try = %v, want ErrCorrupt with the URL of its own directory", err)
	}
	if n := queryInt(t, shell, "SELECT count(*) FROM holds"); n != 0 {
		t.Errorf("%d holds are left", n)
	}
}

func TestStateHomeLeavesNothingInAMissingOrForeignHome(t *testing.T) {
	parent := t.TempDir()
	homes := []string{parent + "/missing"}
	if os.Geteuid() == 0 && os.Chown(parent, 65534, 65534) == nil { // as under sudo
		homes = append(homes, parent)
	}
	for _, home := range homes {
		t.Setenv("HOME", home)
		mustTry(t, defaultStore(t, t.TempDir()), "k", time.Hour)
	}
	if left, _ := os.ReadDir(parent); len(left) > 0 {
		t.Errorf("%v was created", left)
	}
}

func TestLinksToMissingDirectoriesDoNotAccumulate(t *testing.T) {
	shell, cron := twoDefaults(t)
	mustTry(t, shell, "k", time.Hour)
	const missing = 40
	for range missing {
		d := defaultStore(t, t.TempDir()).dir
		if err := os.RemoveAll(d.Path); err != nil {
			t.Fatal(err)
		}
		d.RecordDefault()
	}
	if links, _ := os.ReadDir(cron.dir.File("other-defaults")); len(links) > missing/2 {
		t.Errorf("%d links are left", len(links))
	}
	mustBeBusy(t, cron, "k")
}
