package docs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// This file holds the manual's Go blocks and the tests that run them.

// These need the reader's servers, so they are only compiled.
var _, _ = withOwnClient, withOwnCluster

func withOwnClient(addr string) (*holdfast.Client, error) {
	rdb := redis.NewClient(&redis.Options{
		Addr:                  addr,
		ContextTimeoutEnabled: true, // saves a goroutine per request
		PipelinePoolSize:      -1,   // saves up to three extra connections
	})
	return redisstore.New(rdb, &redisstore.Options{Prefix: "app:"})
}

func withOwnCluster(addrs []string) (*holdfast.Client, error) {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:                      addrs,
		ContextTimeoutEnabled:      true,
		ClusterStateReloadInterval: time.Second, // the default is a minute
		DialTimeout:                time.Second,
		ReadTimeout:                time.Second,
		DialerRetries:              1,
	})
	return redisstore.New(rdb, nil)
}

// open returns an in-memory client that is closed when the test ends.
func open(t *testing.T) *holdfast.Client {
	t.Helper()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := locks.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return locks
}

func report(ctx context.Context, locks *holdfast.Client) error {
	m := locks.Mutex("report", &holdfast.MutexOptions{AtLeast: time.Minute, MaxHold: time.Hour})
	err := m.TryDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		return writeReport(ctx)
	})
	if errors.Is(err, holdfast.ErrHeld) {
		return nil // already running, or started less than a minute ago
	}
	return err
}

func checkStore(ctx context.Context, locks *holdfast.Client) error {
	found, err := locks.Diagnose(ctx)
	if err != nil {
		return err
	}
	if worst := found[0]; worst.Severity == holdfast.Critical {
		return fmt.Errorf("%s: %s", worst.Found, worst.Remedy)
	}
	return nil
}

func TestDoctorGuide(t *testing.T) {
	if err := checkStore(t.Context(), open(t)); err != nil {
		t.Error(err)
	}
}

// reports counts calls of writeReport.
var reports int

func writeReport(context.Context) error {
	reports++
	return nil
}

func TestCronGuide(t *testing.T) {
	reports = 0
	locks := open(t)
	for range 3 {
		if err := report(t.Context(), locks); err != nil {
			t.Fatal(err)
		}
	}
	if reports != 1 {
		t.Errorf("%d reports were written, want 1", reports)
	}
}

func addInterest(ctx context.Context, locks *holdfast.Client, db *sql.DB, id string) error {
	return locks.Do(ctx, "account:"+id, func(ctx context.Context, lease *holdfast.Lease) error {
		balance, err := readBalance(ctx, db, id, lease.Token())
		if err != nil {
			return err
		}
		return setBalance(ctx, db, id, balance+balance/100, lease.Token())
	})
}

func readBalance(ctx context.Context, db *sql.DB, id string, token int64) (balance int64, err error) {
	err = db.QueryRowContext(ctx,
		`UPDATE account SET token = ? WHERE id = ? AND token <= ? RETURNING balance`,
		token, id, token).Scan(&balance)
	return balance, err // sql.ErrNoRows: stale token, or no such account
}

func setBalance(ctx context.Context, db *sql.DB, id string, balance, token int64) error {
	r, err := db.ExecContext(ctx,
		`UPDATE account SET balance = ? WHERE id = ? AND token = ?`, balance, id, token)
	if err != nil {
		return err
	}
	if n, err := r.RowsAffected(); err != nil || n == 1 {
		return err
	}
	return fmt.Errorf("account %s: stale token %d", id, token)
}

// openAccounts returns a database in which account "a" has a balance of 1000.
func openAccounts(t *testing.T) *sql.DB {
	t.Helper()
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	db.SetMaxOpenConns(1) // each connection would have its own database
	_, err = db.Exec(`CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER, token INTEGER);
		INSERT INTO account VALUES ('a', 1000, 0)`)
	if err != nil {
		t.Fatal(err)
	}
	return db
}

func TestTokenGuide(t *testing.T) {
	db, locks := openAccounts(t), open(t)
	for range 2 {
		if err := addInterest(t.Context(), locks, db, "a"); err != nil {
			t.Fatal(err)
		}
	}
	if err := setBalance(t.Context(), db, "a", 0, 1); err == nil {
		t.Error("a write with the first token was accepted after one with the second")
	}
	var got int64
	if err := db.QueryRow(`SELECT balance FROM account`).Scan(&got); got != 1020 || err != nil {
		t.Errorf("balance %d, error %v, want 1020", got, err)
	}
}

// The old holder must not write between the new holder's read and write.
func TestTokenGuideFencesRead(t *testing.T) {
	const oldToken, newToken = 1, 2
	ctx, db := t.Context(), openAccounts(t)
	for _, token := range []int64{oldToken, newToken} {
		if _, err := readBalance(ctx, db, "a", token); err != nil {
			t.Fatal(err)
		}
	}
	if err := setBalance(ctx, db, "a", 0, oldToken); err == nil {
		t.Error("the old holder's write succeeded after the new holder's read")
	}
	if _, err := readBalance(ctx, db, "a", oldToken); !errors.Is(err, sql.ErrNoRows) {
		t.Errorf("the old holder's read returned %v, want sql.ErrNoRows", err)
	}
	if err := setBalance(ctx, db, "a", 1010, newToken); err != nil {
		t.Errorf("the new holder's write failed: %v", err)
	}
}

func work(ctx context.Context, locks *holdfast.Client, steps []func(context.Context) error) error {
	err := locks.Do(ctx, "steps", func(ctx context.Context, lease *holdfast.Lease) error {
		for _, step := range steps {
			if err := lease.Check(); err != nil {
				return err
			}
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, holdfast.ErrLost) {
		return fmt.Errorf("the last step may be incomplete: %w", err)
	}
	return err
}

func TestWorkStopsWhenTheNetworkFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // runs in virtual time
		lab := holdfasttest.New()
		defer lab.Close()
		worker, rival := lab.Client(nil), lab.Client(nil)

		started := 0
		step := func(ctx context.Context) error {
			if started++; started == 2 {
				worker.Partition()
				<-ctx.Done() // blocks until the lease's deadline
			}
			return nil
		}
		err := work(t.Context(), worker.Client, []func(context.Context) error{step, step, step})
		if !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("work returned %v, want ErrLost", err)
		}
		if started != 2 {
			t.Errorf("%d steps started, want 2", started)
		}
		if _, err := rival.Mutex("steps", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryLock within the margin returned %v, want ErrHeld", err)
		}
	})
}
