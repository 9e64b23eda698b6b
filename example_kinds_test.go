package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Readers share the lock, and a writer has it alone.
func ExampleRWMutex() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	catalog := locks.RWMutex("catalog", nil)
	first, err := catalog.RLock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	second, err := catalog.RLock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	_, err = catalog.TryLock(ctx)
	fmt.Println("a writer must wait:", errors.Is(err, holdfast.ErrHeld))

	if err := errors.Join(first.Unlock(), second.Unlock()); err != nil {
		log.Fatal(err)
	}
	err = catalog.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("writing with token", lease.Token())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// a writer must wait: true
	// writing with token 3
}

// A writer lets readers in while it reads what it has written.
func ExampleLease_Downgrade() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	rebuild := func(context.Context) error { fmt.Println("rebuilt"); return nil }
	export := func(context.Context) error { fmt.Println("exported"); return nil }

	catalog := locks.RWMutex("catalog", nil)
	err = catalog.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		if err := rebuild(ctx); err != nil {
			return err
		}
		if err := lease.Downgrade(ctx); err != nil {
			return err
		}
		return export(ctx) // other readers may run now, but no writer
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// rebuilt
	// exported
}

// All clients together use at most four GPUs.
func ExampleSemaphore() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	train := func(context.Context) error {
		_, err := locks.Semaphore("gpus", 4, nil).TryAcquire(ctx, 2)
		fmt.Println("another job:", err)
		return nil
	}

	gpus := locks.Semaphore("gpus", 4, nil)
	err = gpus.Do(ctx, 3, func(ctx context.Context, lease *holdfast.Lease) error {
		return train(ctx) // ctx is canceled if the permits are lost
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// another job: lock "gpus": not enough free permits
}

// A transfer locks both accounts. One in the other direction cannot deadlock with it.
func ExampleMulti() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	from, to := "account:7", "account:3"
	transfer := func(_ context.Context, from, to *holdfast.Lease) error {
		fmt.Println("from", from.Name(), "to", to.Name()) // each lease has its own token for the fence
		return nil
	}

	accounts := locks.Multi([]string{from, to}, nil)
	err = accounts.Do(ctx, func(ctx context.Context, held *holdfast.MultiLease) error {
		return transfer(ctx, held.Lease(from), held.Lease(to))
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// from account:7 to account:3
}

// The leader publishes its address, and others look it up.
func ExampleElection() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	schedule := func(ctx context.Context, _ int64) error {
		leader, err := locks.Election("scheduler", nil).Leader(ctx) // any process can ask
		fmt.Println("the leader is at", leader.Value)
		return err
	}

	election := locks.Election("scheduler", nil)
	err = election.Do(ctx, "10.0.0.7:8080", func(ctx context.Context, lease *holdfast.Lease) error {
		return schedule(ctx, lease.Token()) // ctx is canceled if the leader is deposed
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: the leader is at 10.0.0.7:8080
}

// A follower sends its requests to whoever leads.
func ExampleElection_Observe() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())
	election := locks.Election("scheduler", nil)
	lease, err := election.Campaign(ctx, "10.0.0.7:8080")
	if err != nil {
		log.Fatal(err)
	}
	route := func(address string) {
		fmt.Printf("sending to %q\n", address)
		if address == "" {
			cancel()
		} else if err := lease.Unlock(); err != nil { // the leader resigns
			log.Fatal(err)
		}
	}

	follow := func() error {
		for leader, err := range election.Observe(ctx) {
			if err != nil {
				return err // for example, ctx is done
			}
			route(leader.Value) // leader.Token is 0 while there is no leader
		}
		return nil
	}
	fmt.Println(follow())
	// Output:
	// sending to "10.0.0.7:8080"
	// sending to ""
	// observe "scheduler": context canceled
}

// Every server calls Do from its own scheduler, and one of them sends the report.
func ExampleClient_OnceAt() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	sendReport := func(context.Context) error { return nil }

	hourly := schedule.MustParse("CRON_TZ=UTC 0 * * * *")
	report := locks.OnceAt("report", hourly.Tick(time.Now()), nil)
	ran, err := report.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		return sendReport(ctx)
	})
	fmt.Println(ran, err)

	_, err = report.Start(ctx) // as another server would
	fmt.Println(errors.Is(err, holdfast.ErrNotDue))
	// Output:
	// true <nil>
	// true
}

// Any request may ask for a report, but one is sent at most once an hour.
func ExampleOnce() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	sendReport := func(context.Context) error { return nil }

	for range 2 {
		report := locks.Once("report", time.Hour, nil)
		ran, err := report.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
			return sendReport(ctx)
		})
		fmt.Println(ran, err)
	}
	// Output:
	// true <nil>
	// false <nil>
}

// A coordinator waits for three workers, which may run on other machines.
func ExampleLatch() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	startWorkers := func() {
		for range 3 {
			go func() {
				if _, err := locks.Latch("import:42", nil).CountDown(ctx); err != nil {
					log.Fatal(err)
				}
			}()
		}
	}

	coordinate := func() error {
		done := locks.Latch("import:42", &holdfast.LatchOptions{Wait: time.Hour})
		if _, err := done.Set(ctx, 3); err != nil {
			return err
		}
		startWorkers() // each calls CountDown
		return done.Wait(ctx)
	}
	if err := coordinate(); err != nil {
		log.Fatal(err)
	}
	remaining, err := locks.Latch("import:42", nil).Count(ctx)
	fmt.Println("remaining:", remaining, err)
	// Output: remaining: 0 <nil>
}

// One process acquires a lock, and another continues with the same token.
func ExampleLease_Detach() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	var job struct{ Lock holdfast.Handle }
	deploy := func(_ context.Context, token int64) error {
		fmt.Println("deploying with token", token)
		return nil
	}

	produce := func() error {
		lease, err := locks.Mutex("deploy", &holdfast.MutexOptions{TTL: 10 * time.Minute}).Lock(ctx)
		if err != nil {
			return err
		}
		defer lease.Unlock() // does nothing once the lease is detached
		job.Lock, err = lease.Detach(ctx)
		return err
	}
	consume := func() error {
		lease, err := locks.Adopt(ctx, job.Lock, nil)
		if err != nil {
			return err // ErrLost if the lock has expired, or another worker adopted it
		}
		defer lease.Unlock()
		return deploy(lease.Context(), lease.Token())
	}
	fmt.Println(produce(), consume())
	// Output:
	// deploying with token 1
	// <nil> <nil>
}
