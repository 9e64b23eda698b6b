//go:build unix

package cases_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// With the helpers the whole body runs under the lock, a late commit included,
// and has a fencing number at hand.
func TestB007CommitUnderTheLock(t *testing.T) {
	eachStore(t, func(w *world) {
		a, b := w.client(), w.client()
		committed := 0
		entered := make(chan struct{})
		done := make(chan error, 1)
		go func() {
			done <- a.Mutex("row", w.ttl(10)).Do(context.Background(), func(_ context.Context, l *holdfast.Lease) error {
				close(entered)
				tx := committed + 1
				w.pass(w.s(0.2))
				committed = tx
				if l.Token() == 0 {
					w.Error("there is no fencing number")
				}
				return nil
			})
		}()
		<-entered
		w.is(b.Mutex("row", w.ttl(10)).Do(context.Background(), func(context.Context, *holdfast.Lease) error {
			committed++
			return nil
		}), nil)
		w.is(<-done, nil)
		if committed != 2 {
			w.Errorf("the row is %d, want 2: an update was lost", committed)
		}
	})
	eachProcess(t, "command", func(w *world) {
		a := w.run("row", "--", "sh", "-c", `
			n=$(cat "$1" 2>/dev/null || echo 0); : >"$1.begun"; sleep 0.2; echo $((n+1)) >"$1"; echo "$HOLDFAST_TOKEN"`, "sh", w.file("row"))
		w.soon(w.s(10), "a is in its transaction", func() bool {
			_, err := os.Stat(w.file("row.begun"))
			return err == nil
		})
		b := w.run("row", "--", "sh", "-c", `n=$(cat "$1"); echo $((n+1)) >"$1"`, "sh", w.file("row"))
		b.exits(w.s(20), 0)
		a.exits(w.s(20), 0)
		if got := w.text("row"); got != "2\n" {
			w.Errorf("the row is %q, want 2: an update was lost", got)
		}
		if strings.TrimSpace(a.out.String()) == "" {
			w.Error("the command has no fencing number")
		}
	})
}

// A store that gives no answer and a lock that is taken are two errors and two
// exit codes.
func TestB159UnreachableIsNotTaken(t *testing.T) {
	eachStore(t, func(w *world) {
		a, b := w.client(), w.client()
		for _, told := range []error{nil, driver.ErrUnavailable} {
			b.net.Partition(told)
			_, err := b.Mutex("k", w.ttl(8)).TryLock(context.Background())
			w.is(err, holdfast.ErrUnavailable)
			w.isnt(err, holdfast.ErrHeld)
			b.net.Heal()
		}
		a.lock("k", w.ttl(60))
		_, err := b.Mutex("k", w.ttl(8)).TryLock(context.Background())
		w.is(err, holdfast.ErrHeld)
		w.isnt(err, holdfast.ErrUnavailable)
	})
	inFolder(t, "command", func(w *world) {
		w.client().lock("k", w.ttl(60))
		taken := w.run("--no-wait", "k", "--", "touch", w.file("started"))
		taken.exits(w.s(20), 75)
		tx, err := w.database().Begin() // by another program, which keeps everybody out
		w.is(err, nil)
		_, err = tx.Exec(w.statement("age.sql"))
		w.is(err, nil)
		silent := w.run("--no-wait", "free", "--", "touch", w.file("started"))
		silent.exits(w.s(60), 69)
		w.is(tx.Rollback(), nil)
		if _, err := os.Stat(w.file("started")); !errors.Is(err, os.ErrNotExist) {
			w.Error("a command was started without the lock")
		}
	})
	inOwnRedis(t, "command redis", redistest.Spec{}, func(w *world) {
		w.client().lock("k", w.ttl(60))
		w.run("--no-wait", "k", "--", "touch", w.file("started")).exits(w.s(20), 75)
		w.redis.Stop()
		silent := w.run("--no-wait", "free", "--", "touch", w.file("started"))
		silent.exits(w.s(60), 69)
		w.redis.Kill()
		refused := w.run("--no-wait", "free", "--", "touch", w.file("started"))
		refused.exits(w.s(60), 69)
		if _, err := os.Stat(w.file("started")); !errors.Is(err, os.ErrNotExist) {
			w.Error("a command was started without the lock")
		}
	})
}
