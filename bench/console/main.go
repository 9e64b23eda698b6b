// Console measures the web console with 1,000 and with 10,000 held locks on Redis.
//
// This process starts the server and holds the locks. Each measurement runs the console in a
// process of its own. It needs Linux and redis-server, which HOLDFAST_REDIS_SERVER can replace.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

var (
	rounds = flag.Int("rounds", 50, "the number of timed refreshes")
	watch  = flag.Duration("watch", 10*time.Second, "how long pages stay open before memory is measured")
	store  = flag.String("store", "", "internal: measure the console of the store at this `URL`")
	locks  = flag.Int("locks", 0, "internal: the number of locks in that store")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	run := compare
	switch {
	case *rounds < 1:
		log.Fatal("-rounds is less than 1")
	case *store != "":
		run = measure
	}
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func compare(ctx context.Context) error {
	url, stop, err := startRedis()
	if err != nil {
		return err
	}
	defer stop()
	holder, err := holdfast.Open(ctx, url, &holdfast.Options{Label: "bench"})
	if err != nil {
		return err
	}

	fmt.Println("| held locks | refresh, median | peak memory |\n| ---: | ---: | ---: |")
	var leases []*holdfast.Lease
	var results []result
	for _, n := range []int{1000, 10000} {
		for len(leases) < n {
			// The TTL is long, so that renewals do not compete with the console for the CPU.
			lease, err := holder.Mutex(fmt.Sprint("orders/", len(leases)), &holdfast.MutexOptions{TTL: time.Hour}).TryLock(ctx)
			if err != nil {
				return err
			}
			leases = append(leases, lease)
		}
		r, err := measureInChild(url, n)
		if err != nil {
			return err
		}
		results = append(results, r)
		fmt.Printf("| %d | %.1f ms | %.0f MB |\n", n, r.Refresh.Seconds()*1000, r.Megabytes)
	}
	runtime.KeepAlive(leases)
	fmt.Printf("\nThe refresh time grows %.1f× (target: at most 12×). Memory peaks at %.0f MB (target: under 100 MB).\n",
		results[1].Refresh.Seconds()/results[0].Refresh.Seconds(), results[1].Megabytes)
	return nil
}

func measureInChild(url string, n int) (r result, err error) {
	self, err := os.Executable()
	if err != nil {
		return r, err
	}
	child := exec.Command(self, "-store", url, "-locks", fmt.Sprint(n), "-rounds", fmt.Sprint(*rounds), "-watch", watch.String())
	child.Stderr = os.Stderr
	out, err := child.Output()
	if err != nil {
		return r, fmt.Errorf("measure %d locks: %w", n, err)
	}
	err = json.Unmarshal(out, &r)
	return r, err
}

func startRedis() (url string, stop func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	addr := l.Addr().String()
	l.Close()
	dir, err := os.MkdirTemp("", "holdfast-bench")
	if err != nil {
		return "", nil, err
	}
	server := &servertest.Process{
		Path: cmp.Or(os.Getenv("HOLDFAST_REDIS_SERVER"), "redis-server"), Dir: dir,
		Args:  []string{"--port", servertest.Port(addr), "--bind", "127.0.0.1", "--save", ""},
		Ready: func() error { return servertest.Listening(addr) },
	}
	if err := server.Start(); err != nil {
		os.RemoveAll(dir)
		return "", nil, err
	}
	return "redis://" + addr, func() { server.Kill(); os.RemoveAll(dir) }, nil
}
