// Contender locks one name from several goroutines until its standard input ends. It is
// built against both the release and the current code.
//
//	contender LOG ID GOROUTINES
//
// Each holder appends the line "ID GOROUTINE TOKEN FINGERPRINT TIME" to LOG twice, so
// that overlapping holds show as interleaved lines.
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
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
)

func main() {
	out, err := os.OpenFile(os.Args[1], os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	goroutines, err := strconv.Atoi(os.Args[3])
	check(err)
	ctx, cancel := context.WithCancel(context.Background())
	client, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	check(err)
	// The TTL outlasts the test, so expiry cannot hide a missed release.
	m := client.Mutex("job", &holdfast.MutexOptions{TTL: time.Hour})
	var wg sync.WaitGroup
	for i := range goroutines {
		wg.Go(func() {
			for {
				lease, err := m.Lock(ctx)
				if err != nil && ctx.Err() != nil {
					return
				}
				check(err)
				record(out, fmt.Sprintln(os.Args[2], i, lease.Token(), lease.Fingerprint(), time.Now().UnixNano()))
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

func record(out *os.File, line string) {
	_, err := out.WriteString(line)
	check(err)
	time.Sleep(100 * time.Microsecond)
	_, err = out.WriteString(line)
	check(err)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
