package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// TryLock returns a HeldError instead of waiting. Client.Holder returns more details
// about the holder.
func ExampleMutex_TryLock() {
	server := memstore.NewServer()
	first, err := memstore.New(server, &memstore.Options{Client: holdfast.Options{Label: "worker 1"}})
	if err != nil {
		log.Fatal(err)
	}
	defer first.Close(context.Background())
	second, err := memstore.New(server, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer second.Close(context.Background())

	lease, err := first.Mutex("import", nil).Lock(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	defer lease.Unlock()

	_, err = second.Mutex("import", nil).TryLock(context.Background())
	if held, ok := errors.AsType[*holdfast.HeldError](err); ok {
		fmt.Println("held as a", held.Kind, "for at most 30 s:", time.Until(held.Until) <= 30*time.Second)
	}
	holder, err := second.Holder(context.Background(), "import")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("held by", holder.Label)
	// Output:
	// held as a mutex for at most 30 s: true
	// held by worker 1
}

// A wait that times out matches both ErrHeld and context.DeadlineExceeded.
func ExampleHeldError() {
	locks, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())
	lease, err := locks.Mutex("import", nil).Lock(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	defer lease.Unlock()

	m := locks.Mutex("import", &holdfast.MutexOptions{Wait: 10 * time.Millisecond})
	_, err = m.Lock(context.Background())
	fmt.Println("held:", errors.Is(err, holdfast.ErrHeld))
	fmt.Println("timed out:", errors.Is(err, context.DeadlineExceeded))
	// Output:
	// held: true
	// timed out: true
}

// Use Lock for work that does not fit in one function. Its context limits only the
// wait, not the lease.
func ExampleMutex_Lock() {
	locks, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

	m := locks.Mutex("lock:invoice:42", &holdfast.MutexOptions{TTL: 10 * time.Second})
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	lease, err := m.Lock(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("holding", lease.Name())
	if err := lease.Unlock(); err != nil {
		log.Fatal(err) // ErrLost: the work may have run without the lock
	}
	// Output: holding lock:invoice:42
}

// A bound context is canceled when the lock is lost. Call Check just before an
// irreversible action.
func ExampleLease_Bind() {
	lab := holdfasttest.New()
	defer lab.Close()
	lease, err := lab.Client(nil).Mutex("report", &holdfast.MutexOptions{TTL: 3 * time.Second}).Lock(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	defer lease.Unlock()

	ctx := lease.Bind(context.Background()) // pass it to calls made under the lock
	lab.Lose("report")                      // the store loses the lock
	<-ctx.Done()

	fmt.Println("lost:", errors.Is(context.Cause(ctx), holdfast.ErrLost))
	if err := lease.Check(); err != nil {
		fmt.Println("report not sent")
	}
	// Output:
	// lost: true
	// report not sent
}

// AtLeast keeps the lock after a short job ends, so a cron job that starts on several
// machines at the same time runs on only one.
func ExampleMutexOptions_atLeast() {
	server := memstore.NewServer()
	for range 3 {
		locks, err := memstore.New(server, nil)
		if err != nil {
			log.Fatal(err)
		}
		defer locks.Close(context.Background())
		job := locks.Mutex("nightly-report", &holdfast.MutexOptions{AtLeast: time.Minute})
		err = job.TryDo(context.Background(), func(context.Context, *holdfast.Lease) error {
			fmt.Println("report sent")
			return nil
		})
		if errors.Is(err, holdfast.ErrHeld) {
			fmt.Println("skipped")
		}
	}
	// Output:
	// report sent
	// skipped
	// skipped
}

// Reentrant lets a function that holds a lock call another that acquires it. It is
// off by default because goroutines that share a context would share the lock.
func ExampleMutexOptions_reentrant() {
	locks, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

	account := locks.Mutex("account:7", &holdfast.MutexOptions{Reentrant: true})
	withdraw := func(ctx context.Context, amount int) error {
		return account.Do(ctx, func(context.Context, *holdfast.Lease) error {
			fmt.Println("withdraw", amount)
			return nil
		})
	}
	err = account.Do(context.Background(), func(ctx context.Context, _ *holdfast.Lease) error {
		if err := withdraw(ctx, 20); err != nil { // ctx carries the lease
			return err
		}
		return withdraw(ctx, 30)
	})
	fmt.Println(err)
	// Output:
	// withdraw 20
	// withdraw 30
	// <nil>
}

// A lock cannot stop a process that pauses between its last check and its write.
// A resource that checks the token of each read and write rejects the late write.
func ExampleLease_Token() {
	ctx := context.Background()
	lab := holdfasttest.New()
	defer lab.Close()

	var guard fence.Memory // compares lease.Token() with the greatest token so far
	balance := 100
	lockAndRead := func() (lease *holdfast.Lease, read int) {
		lease, err := lab.Client(nil).Mutex("account", nil).Lock(ctx)
		if err != nil {
			log.Fatal(err)
		}
		if err := guard.Run(ctx, lease, func() error { read = balance; return nil }); err != nil {
			log.Fatal(err)
		}
		return lease, read
	}
	write := func(lease *holdfast.Lease, n int) error {
		return guard.Run(ctx, lease, func() error { balance = n; return nil })
	}

	paused, a := lockAndRead()
	defer paused.Unlock()
	lab.Lose("account") // as if the lock had expired
	next, b := lockAndRead()
	defer next.Unlock()

	fmt.Println("paused holder rejected:", errors.Is(write(paused, a+1), fence.ErrStale))
	fmt.Println("new holder:", write(next, b+10))
	fmt.Println("balance:", balance)
	// Output:
	// paused holder rejected: true
	// new holder: <nil>
	// balance: 110
}
