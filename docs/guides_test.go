package docs

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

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
