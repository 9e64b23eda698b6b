// Jobber runs jobs under locks of all kinds until its standard input ends. It is built against
// the latest release and the current code.
//
//	jobber LOG ID [pool]
//
// Each job appends "begin NAME JOB WEIGHT TIME" to LOG, and then "end" or "lost" with the same
// name and job. Jobs may overlap if their weights add up to at most 60. With "pool", the client
// uses a pool of the program's own.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/postgresstore"
)

const (
	exclusive = 60
	names     = 32
	stopping  = 2500 * time.Millisecond // how long a job works on after its lease has ended
)

func main() {
	out, err := os.OpenFile(os.Args[1], os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	ctx, cancel := context.WithCancel(context.Background())
	client, err := open(ctx, os.Getenv("HOLDFAST_STORE"), len(os.Args) > 3)
	check(err)
	var wg sync.WaitGroup
	for worker := range 6 {
		longest := []time.Duration{40 * time.Millisecond, 12 * time.Second}[worker%2]
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				time.Sleep(60 * time.Millisecond)
				if lease, weight, err := lock(ctx, client, rand.N(names)); err == nil {
					work(ctx, out, lease, fmt.Sprint(os.Args[2], "/", worker, "/", i), weight, rand.N(longest))
				}
			}
		})
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	cancel()
	wg.Wait()
}

func open(ctx context.Context, store string, ownPool bool) (*holdfast.Client, error) {
	if !ownPool {
		return holdfast.Open(ctx, store, &holdfast.Options{NoPing: true})
	}
	if strings.HasPrefix(store, "postgres") {
		pool, err := pgxpool.New(ctx, store)
		check(err)
		return postgresstore.New(pool, nil)
	}
	u, err := url.Parse(store)
	check(err)
	db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s", u.User, u.Host, u.Path))
	check(err)
	return mysqlstore.New(db, nil)
}

// lock asks for name number n, which decides the kind of lock.
func lock(ctx context.Context, c *holdfast.Client, n int) (l *holdfast.Lease, weight int, err error) {
	name, wait, first := fmt.Sprint("job", n), 100*time.Millisecond, rand.N(2) == 0
	switch {
	case n%4 == 0:
		l, err = c.Mutex(name, nil).TryLock(ctx)
	case n%4 == 1:
		l, err = c.Mutex(name, &holdfast.MutexOptions{Wait: wait, Fair: first}).Lock(ctx)
	case n%4 == 2:
		permits := 1 + rand.N(2)
		l, err = c.Semaphore(name, 3, nil).TryAcquire(ctx, permits)
		return l, permits * exclusive / 3, err
	case first:
		l, err = c.RWMutex(name, nil).TryRLock(ctx)
		return l, 1, err
	default:
		l, err = c.RWMutex(name, &holdfast.RWMutexOptions{Wait: wait}).Lock(ctx)
	}
	return l, exclusive, err
}

func work(ctx context.Context, out *os.File, lease *holdfast.Lease, job string, weight int, length time.Duration) {
	record := func(event string) {
		_, err := fmt.Fprintln(out, event, lease.Name(), job, weight, time.Now().Format("04:05.000"))
		check(err)
	}
	record("begin")
	select {
	case <-time.After(length):
	case <-ctx.Done():
	case <-lease.Context().Done():
	}
	if lease.Check() == nil {
		record("end")
	} else {
		time.Sleep(stopping)
		record("lost")
	}
	_ = lease.Unlock() // It fails during an outage.
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
