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
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// Do and "holdfast run" hold the lock for the whole body, including a late commit,
// and provide a fencing token.
func TestB007CommitUnderTheLock(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		committed := 0
		entered := make(chan struct{})
		done := make(chan error, 1)
		go func() {
			done <- a.Mutex("row", e.ttl(10)).Do(context.Background(), func(_ context.Context, l *holdfast.Lease) error {
				close(entered)
				tx := committed + 1
				e.sleep(e.sec(0.2))
				committed = tx
				if l.Token() == 0 {
					e.Error("lease has no fencing token")
				}
				return nil
			})
		}()
		<-entered
		e.noErr(b.Mutex("row", e.ttl(10)).Do(context.Background(), func(context.Context, *holdfast.Lease) error {
			committed++
			return nil
		}))
		e.noErr(<-done)
		if committed != 2 {
			e.Errorf("the row is %d, want 2: an update was lost", committed)
		}
	})
	eachProcess(t, "command", func(e *env) {
		a := e.run("row", "--", "sh", "-c", `
			n=$(cat "$1" 2>/dev/null || echo 0); : >"$1.begun"; sleep 0.2; echo $((n+1)) >"$1"; echo "$HOLDFAST_TOKEN"`, "sh", e.file("row"))
		e.eventually(e.sec(10), "a is in its transaction", func() bool {
			_, err := os.Stat(e.file("row.begun"))
			return err == nil
		})
		b := e.run("row", "--", "sh", "-c", `n=$(cat "$1"); echo $((n+1)) >"$1"`, "sh", e.file("row"))
		b.wantExit(e.sec(20), 0)
		a.wantExit(e.sec(20), 0)
		if got := e.readFile("row"); got != "2\n" {
			e.Errorf("the row is %q, want 2: an update was lost", got)
		}
		if strings.TrimSpace(a.stdout.String()) == "" {
			e.Error("HOLDFAST_TOKEN is empty")
		}
	})
}

// An unreachable store and a held lock produce different errors and exit codes.
func TestB159UnavailableDiffersFromHeld(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		for _, netErr := range []error{nil, driver.ErrUnavailable} {
			b.net.Partition(netErr)
			_, err := b.Mutex("k", e.ttl(8)).TryLock(context.Background())
			e.wantErr(err, holdfast.ErrUnavailable)
			e.wantNotErr(err, holdfast.ErrHeld)
			b.net.Heal()
		}
		a.lock("k", e.ttl(60))
		_, err := b.Mutex("k", e.ttl(8)).TryLock(context.Background())
		e.wantErr(err, holdfast.ErrHeld)
		e.wantNotErr(err, holdfast.ErrUnavailable)
	})
	inSQLite(t, "command", func(e *env) {
		e.client().lock("k", e.ttl(60))
		taken := e.run("--no-wait", "k", "--", "touch", e.file("started"))
		taken.wantExit(e.sec(20), 75)
		tx, err := e.database().Begin() // simulates another program that blocks all writers
		e.noErr(err)
		_, err = tx.Exec(e.testdata("age.sql"))
		e.noErr(err)
		unresponsive := e.run("--no-wait", "free", "--", "touch", e.file("started"))
		unresponsive.wantExit(e.sec(60), 69)
		e.noErr(tx.Rollback())
		if _, err := os.Stat(e.file("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started without the lock")
		}
	})
	inOwnRedis(t, "command redis", redistest.Spec{}, func(e *env) {
		e.client().lock("k", e.ttl(60))
		e.run("--no-wait", "k", "--", "touch", e.file("started")).wantExit(e.sec(20), 75)
		e.redis.Freeze()
		unresponsive := e.run("--no-wait", "free", "--", "touch", e.file("started"))
		unresponsive.wantExit(e.sec(60), 69)
		e.redis.Kill()
		refused := e.run("--no-wait", "free", "--", "touch", e.file("started"))
		refused.wantExit(e.sec(60), 69)
		if _, err := os.Stat(e.file("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started without the lock")
		}
	})
}
