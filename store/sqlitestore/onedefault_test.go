//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/machine"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// A login is a user whose shell has XDG_STATE_HOME, and whose cron jobs lack it.
type login struct {
	*testing.T
	home, state string
}

func newLogin(t *testing.T) login {
	root := machine.Root
	t.Cleanup(func() { machine.Root = root })
	machine.Root = fstest.MapFS{}
	t.Setenv("container", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	l := login{t, t.TempDir(), t.TempDir()}
	t.Setenv("HOME", l.home)
	return l
}

func (l login) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func (l login) open(url, stateHome string) *holdfast.Client {
	l.Helper()
	l.Setenv("XDG_STATE_HOME", stateHome)
	c, err := Open(l.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
	l.must(err)
	l.Cleanup(func() { c.Close(context.Background()) })
	return c
}

func (l login) shell() *holdfast.Client { return l.open("sqlite:", l.state) }
func (l login) cron() *holdfast.Client  { return l.open("sqlite:", "") }

// apart returns clients of the two directories that know nothing of each other.
func (l login) apart() (inState, inHome *holdfast.Client) {
	return l.open(dirURL(l.state+"/holdfast"), ""), l.open(dirURL(l.home+"/.local/state/holdfast"), "")
}

func (l login) wantRun(c *holdfast.Client, name string, want bool) {
	l.Helper()
	ran, err := c.Once(name, time.Hour, nil).Do(l.Context(), func(context.Context, *holdfast.Lease) error { return nil })
	if ran != want || err != nil {
		l.Errorf("%s has run: %v, %v; want %v", name, ran, err, want)
	}
}

func (l login) wantCount(c *holdfast.Client, name string, want int) {
	l.Helper()
	if n, err := c.Latch(name, nil).Count(l.Context()); n != want || err != nil {
		l.Errorf("the count of %s is %d, %v; want %d", name, n, err, want)
	}
}

func (l login) detach(c *holdfast.Client, name string) holdfast.Handle {
	l.Helper()
	lease, err := c.Mutex(name, &holdfast.MutexOptions{TTL: time.Hour}).TryLock(l.Context())
	l.must(err)
	h, err := lease.Detach(l.Context())
	l.must(err)
	return h
}

func TestNewUserHasOneDefaultDirectory(t *testing.T) {
	l := newLogin(t)
	shell, cron := l.shell(), l.cron()
	l.wantRun(shell, "hourly", true)
	l.wantRun(cron, "hourly", false)
	l.must(shell.Release(t.Context(), l.detach(cron, "k")))
	if left, _ := os.ReadDir(l.state); len(left) > 0 {
		t.Errorf("%v was created below XDG_STATE_HOME", left)
	}
}

func TestStateHomeDecidesInAContainer(t *testing.T) {
	l := newLogin(t)
	machine.Root = fstest.MapFS{".dockerenv": {}}
	l.wantRun(l.cron(), "hourly", true)
	l.wantRun(l.shell(), "hourly", true)
	l.must(errorOf(os.Stat(l.state + "/holdfast/locks.db")))
}

func TestStateHomeDecidesIfTheHomeCannotHoldAStore(t *testing.T) {
	for name, spoil := range map[string]func(home string) error{
		"missing":   os.Remove,
		"no folder": func(home string) error { return os.WriteFile(home+"/.local", nil, 0o600) },
		"read-only": func(home string) error {
			if os.Geteuid() == 0 {
				return os.Chown(home, 65534, 65534)
			}
			return os.Chmod(home, 0o500)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogin(t)
			l.must(spoil(l.home))
			l.wantRun(l.shell(), "hourly", true)
			l.must(errorOf(os.Stat(l.state + "/holdfast/locks.db")))
		})
	}
}

// The doctor of v0.10.0 told users to give their cron jobs the path of the shell's directory.
func TestShellKeepsSharingWithProcessThatHasItsPath(t *testing.T) {
	l := newLogin(t)
	byPath, _ := l.apart()
	shell := l.shell()
	l.detach(shell, "k")
	if _, err := byPath.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("TryLock = %v, want ErrHeld", err)
	}
	l.wantRun(shell, "hourly", true)
	l.wantRun(byPath, "hourly", false)
}

func TestRecordsOfTwoDefaultDirectoriesCountInBoth(t *testing.T) {
	l, ctx := newLogin(t), t.Context()
	inState, inHome := l.apart()
	l.wantRun(inState, "of the shell", true)
	l.wantRun(inHome, "of cron", true)
	l.must(admin.Of(inState).Job("paused").Pause(ctx))
	l.must(jobtest.Register(ctx, inHome, "paused", schedule.MustParse("@hourly").Tick(time.Now())))
	l.must(errorOf(inState.Latch("closed", nil).Set(ctx, 2)))
	l.must(errorOf(inHome.Latch("closed", nil).Set(ctx, 0)))

	shell, cron := l.shell(), l.cron()
	for _, c := range []*holdfast.Client{shell, cron} {
		for _, name := range []string{"of the shell", "of cron", "paused"} {
			l.wantRun(c, name, false)
		}
		l.wantCount(c, "closed", 2)
		if all, err := admin.Of(c).Records(ctx); len(all) != 4 {
			t.Errorf("Records = %+v, %v; want four", all, err)
		}
	}

	l.must(admin.Of(cron).Job("paused").Resume(ctx, holdfast.Tick{}))
	l.wantRun(shell, "paused", true)
	l.must(cron.Once("of the shell", time.Hour, nil).Reset(ctx))
	l.wantRun(inState, "of the shell", true) // No copy is left that could come back.
	l.wantRun(cron, "of the shell", false)
}

func TestCountDownsInTwoDefaultDirectoriesCountOnceEach(t *testing.T) {
	const each = 10
	l := newLogin(t)
	l.apart()
	clients := []*holdfast.Client{l.shell(), l.cron(), l.shell(), l.cron()}
	l.must(errorOf(clients[0].Latch("k", nil).Set(t.Context(), len(clients)*each)))
	var wg sync.WaitGroup
	var seen sync.Map
	for _, c := range clients {
		latch := c.Latch("k", &holdfast.LatchOptions{Wait: testutil.Timeout})
		wg.Go(func() {
			for range each {
				left, err := latch.CountDown(t.Context())
				if _, again := seen.LoadOrStore(left, true); again || err != nil {
					t.Errorf("CountDown = %d, %v; repeated: %v", left, err, again)
				}
			}
			if err := latch.Wait(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}

func TestWaitForValueOfTheOtherDefaultDirectoryBlocksUntilItChanges(t *testing.T) {
	shell, cron := twoDefaults(t)
	put := func(version int64) {
		if _, err := shell.Put(t.Context(), driver.Put{Name: "k", IfAtMost: version, Version: version, Data: []byte("x")}); err != nil {
			t.Fatal(err)
		}
	}
	put(1)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := cron.WaitValue(ctx, "k", 1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("WaitValue = %v without a change", err)
	}
	done := make(chan error, 1)
	go func() { done <- cron.WaitValue(t.Context(), "k", 1) }()
	put(2)
	if err := testutil.Receive(t, "the end of the wait", done); err != nil {
		t.Error(err)
	}
}

func TestHandleWorksInTheOtherDefaultDirectory(t *testing.T) {
	l, ctx := newLogin(t), t.Context()
	l.apart()
	a, b := l.shell(), l.cron()
	for range 2 {
		h := l.detach(a, "k")
		l.must(errorOf(b.Renew(ctx, h, 2*time.Hour)))
		l.must(b.Release(ctx, h))
		if err := b.Release(ctx, h); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("a second Release = %v, want ErrLost", err)
		}

		lease, err := b.Adopt(ctx, l.detach(a, "k"), nil)
		l.must(err)
		l.must(lease.Extend(ctx, 2*time.Hour))
		for _, c := range []*holdfast.Client{a, b} {
			if _, err := c.Mutex("k", nil).TryLock(ctx); !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock = %v, want ErrHeld", err)
			}
		}
		l.must(lease.Unlock())
		a, b = b, a
	}
}

func TestTokensGrowAcrossDefaultDirectories(t *testing.T) {
	shell, cron := twoDefaults(t)
	r := newRequest("k", time.Hour)
	r.Floor = time.Now().Add(time.Hour).UnixMicro() // as if the clock had been set back since
	first, err := shell.Try(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	mustRelease(t, shell, first.Hold)
	if next := mustTry(t, cron, "k", time.Hour); next.First <= first.Last {
		t.Errorf("token %d follows %d", next.First, first.Last)
	}
}

// leaveStore creates the store that v0.10.0 had below a value of XDG_STATE_HOME.
func leaveStore(t *testing.T, stateHome string) {
	t.Helper()
	d := statedir.Dir{Path: filepath.Join(stateHome, "holdfast")}
	if err := errors.Join(d.Prepare(), d.CreateDatabase()); err != nil {
		t.Fatal(err)
	}
}
