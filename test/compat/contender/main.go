// Contender locks one name from several goroutines until its standard input ends. It is
// built against the latest release and the current code.
//
//	contender LOG ID GOROUTINES WORKLOAD TTL
//
// Each holder appends the line "ID GOROUTINE TOKEN FINGERPRINT WEIGHT TIME REQUESTED" to LOG when
// it begins and again when it ends. Holds may overlap if their weights add up to at most 300.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

// exclusive is the weight of a hold that no other may overlap.
const exclusive = 300

// sharedHolds has the stores on which others need more than a few milliseconds to join a hold.
// Each grant there is a write that may conflict, and waiters on S3 poll.
var sharedHolds = map[string]time.Duration{
	"kubernetes": 50 * time.Millisecond, "mongodb": 50 * time.Millisecond, "s3": 150 * time.Millisecond,
}

type lockFunc func(context.Context) (*holdfast.Lease, error)

// A workload returns the call with which a goroutine acquires the lock, and the weight of its holds.
type workload func(c *holdfast.Client, ttl time.Duration, goroutine int) (lock lockFunc, weight int)

var workloads = map[string]workload{
	"mutex": mutex, "fair": fair, "read-write": readWrite, "permits": permits,
}

func main() {
	out, err := os.OpenFile(os.Args[1], os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	goroutines, err := strconv.Atoi(os.Args[3])
	check(err)
	ttl, err := time.ParseDuration(os.Args[5])
	check(err)
	ctx, cancel := context.WithCancel(context.Background())
	client, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	check(err)
	var wg sync.WaitGroup
	for i := range goroutines {
		lock, weight := workloads[os.Args[4]](client, ttl, i)
		length := 100 * time.Microsecond
		if weight != exclusive {
			length = max(5*time.Millisecond, sharedHolds[client.Store()]) // long enough for others to join
		}
		wg.Go(func() {
			for {
				requested := time.Now().UnixNano()
				lease, err := lock(ctx)
				if err != nil && ctx.Err() != nil {
					return
				}
				check(err)
				record(out, fmt.Sprintln(os.Args[2], i, lease.Token(), lease.Fingerprint(), weight, time.Now().UnixNano(), requested), length)
				check(lease.Unlock())
			}
		})
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	cancel()
	wg.Wait()
	check(client.Close(context.Background()))
}

func record(out *os.File, line string, length time.Duration) {
	_, err := out.WriteString(line)
	check(err)
	time.Sleep(length)
	_, err = out.WriteString(line)
	check(err)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
