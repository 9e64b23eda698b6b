package docs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// This file runs the blocks of guides/library.md on Unlock, timeouts and holders, and checks its tables.

func export(ctx context.Context, locks *holdfast.Client, write func(context.Context) error) (err error) {
	lease, err := locks.Mutex("lock:export", nil).Lock(ctx)
	if err != nil {
		return err // You hold nothing, so there is nothing to unlock.
	}
	defer func() {
		if unlockErr := lease.Unlock(); errors.Is(unlockErr, holdfast.ErrLost) {
			err = errors.Join(err, unlockErr)
		}
	}()
	return write(lease.Bind(ctx)) // This context is also canceled when the lease ends.
}

func report(ctx context.Context, locks *holdfast.Client, build func(context.Context, *holdfast.Lease) error) error {
	mutex := locks.Mutex("lock:report", &holdfast.MutexOptions{
		Wait:    10 * time.Second, // then Do returns ErrHeld
		MaxHold: 5 * time.Minute,  // then the context of build is canceled, and Do returns ErrMaxHold
	})
	return mutex.Do(ctx, build)
}

func describe(ctx context.Context, locks *holdfast.Client, name string) (string, error) {
	holder, err := locks.Holder(ctx, name)
	if errors.Is(err, holdfast.ErrNotHeld) {
		return "free", nil
	}
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("held by process %d on %q", holder.PID, holder.Host), nil
}

// inLab runs test in virtual time, with two clients of one store.
func inLab(t *testing.T, test func(t *testing.T, lab *holdfasttest.Lab, worker, rival *holdfasttest.Client)) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		test(t, lab, lab.Client(nil), lab.Client(nil))
	})
}

func TestExportReportsALossThatOnlyUnlockFinds(t *testing.T) {
	inLab(t, func(t *testing.T, lab *holdfasttest.Lab, worker, _ *holdfasttest.Client) {
		err := export(t.Context(), worker.Client, func(ctx context.Context) error {
			lab.Lose("lock:export")
			return ctx.Err()
		})
		if !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("got %v, want ErrLost", err)
		}
	})
}

func TestExportSucceedsAndFreesItsLockAfterAnUnconfirmedRelease(t *testing.T) {
	inLab(t, func(t *testing.T, _ *holdfasttest.Lab, worker, rival *holdfasttest.Client) {
		servertest.Check(t, export(t.Context(), worker.Client, func(context.Context) error {
			worker.Partition()
			return nil
		}))
		worker.Heal()

		lease, err := rival.Mutex("lock:export", &holdfast.MutexOptions{Wait: 10 * time.Second}).Lock(t.Context())
		if err != nil {
			t.Fatalf("the lock was not released before its TTL: %v", err)
		}
		servertest.Check(t, lease.Unlock())
	})
}

func TestReportLimitsTheWaitAndTheWork(t *testing.T) {
	inLab(t, func(t *testing.T, _ *holdfasttest.Lab, worker, rival *holdfasttest.Client) {
		start := time.Now()
		want := func(err, target error, after time.Duration) {
			t.Helper()
			if took := time.Since(start).Round(time.Second); !errors.Is(err, target) || took != after {
				t.Errorf("got %v after %v, want %v after %v", err, took, target, after)
			}
		}
		err := report(t.Context(), worker.Client, func(ctx context.Context, _ *holdfast.Lease) error {
			want(report(t.Context(), rival.Client, nil), holdfast.ErrHeld, 10*time.Second)
			select {
			case <-ctx.Done():
			case <-time.After(time.Hour):
			}
			return ctx.Err()
		})
		want(err, holdfast.ErrMaxHold, 5*time.Minute)
	})
}

func TestDescribeNamesTheHolderOrSaysFree(t *testing.T) {
	inLab(t, func(t *testing.T, _ *holdfasttest.Lab, worker, rival *holdfasttest.Client) {
		want := func(prefix string) {
			t.Helper()
			if got, err := describe(t.Context(), rival.Client, "lock:a"); !strings.HasPrefix(got, prefix) {
				t.Errorf("got %q and %v, want %q", got, err, prefix)
			}
		}
		servertest.Check(t, worker.Do(t.Context(), "lock:a", func(context.Context, *holdfast.Lease) error {
			want(fmt.Sprintf("held by process %d on ", os.Getpid()))
			return nil
		}))
		want("free")
	})
}

func TestGoGuideHasARowForEachOptionAndError(t *testing.T) {
	var rows strings.Builder
	for line := range strings.Lines(read(t, "docs/guides/library.md")) {
		if cells := strings.Split(line, "|"); len(cells) > 2 {
			rows.WriteString(cells[1])
		}
	}
	var names []string
	for _, options := range []reflect.Type{reflect.TypeFor[holdfast.MutexOptions](), reflect.TypeFor[holdfast.Options]()} {
		for field := range options.Fields() {
			if field.IsExported() {
				names = append(names, field.Name)
			}
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^\t(Err\w+) = `).FindAllStringSubmatch(read(t, "errors.go"), -1) {
		names = append(names, m[1])
	}
	for _, name := range names {
		if !strings.Contains(rows.String(), "`"+name+"`") {
			t.Errorf("no table of the guide has a row for %s", name)
		}
	}
}
