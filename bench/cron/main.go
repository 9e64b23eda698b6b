//go:build unix

// Cron measures what "holdfast cron" costs when three replicas share many daily jobs with one tick,
// and compares that with the first release that had it. It needs redis-server, PostgreSQL and the git
// history, and runs from the folder bench.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

var (
	jobs    = flag.Int("jobs", 100, "the number of jobs")
	length  = flag.Duration("for", time.Minute, "how long each job sleeps")
	rounds  = flag.Int("rounds", 3, "how often each version runs")
	store   = flag.String("store", "redis", "redis or postgres")
	release = flag.String("release", "", "the release's command, instead of building it")
	current = flag.String("current", "", "the current command, instead of building it")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if *jobs < 1 || *rounds < 1 || *store != "redis" && *store != "postgres" {
		log.Fatal("-jobs and -rounds must be positive, and -store must be redis or postgres")
	}
	stop, err := servertest.Run(compare)
	if stop(); err != nil {
		log.Fatal(err)
	}
}

func compare(tb testing.TB) {
	dir, err := os.MkdirTemp("", "holdfast-bench")
	servertest.Check(tb, err)
	tb.Cleanup(func() { os.RemoveAll(dir) })
	if *release == "" {
		*release = build(tb, filepath.Join(dir, "release"), `git archive `+contestants.CronRelease.Commit+` | tar -xC "$0"; cd "$0"`)
	}
	if *current == "" {
		*current = build(tb, filepath.Join(dir, "current"), ":")
	}
	fmt.Println("| version | CPU time | connections of a job | last start |\n| --- | ---: | ---: | ---: |")
	var cpu [2]time.Duration
	for range *rounds {
		for i, v := range [][2]string{{contestants.CronRelease.Name, *release}, {"current", *current}} {
			r := measure(tb, v[1], dir, startServer(tb))
			cpu[i] += r.cpu
			fmt.Printf("| %s | %.2f s | %.2f | %.1f s |\n", v[0], r.cpu.Seconds(), r.connections, r.lastStart.Seconds())
		}
	}
	fmt.Printf("\nThe CPU time is %.2f of the release's (target on Redis: at most 0.6).\n", cpu[1].Seconds()/cpu[0].Seconds())
}

// build compiles the command into a new folder, after a script that may go to other sources.
func build(tb testing.TB, dir, prepare string) string {
	cmd := exec.Command("sh", "-ec", `mkdir "$0"; `+prepare+`; CGO_ENABLED=0 go build -trimpath -o "$0/holdfast" ./cmd/holdfast`, dir)
	cmd.Dir, cmd.Stderr = "..", os.Stderr
	servertest.Check(tb, cmd.Run())
	return filepath.Join(dir, "holdfast")
}

// A server is an empty store with connections to spare.
type server struct {
	url         string
	connections func() int // of Holdfast's clients
}

func startServer(tb testing.TB) server {
	if *store == "redis" {
		s := redistest.Start(tb, redistest.Spec{})
		return server{s.URL(), s.Clients}
	}
	s := pgtest.Start(tb, pgtest.Options{Settings: []string{fmt.Sprint("max_connections=", 100+4**jobs)}})
	return server{s.DatabaseURL(tb), func() int {
		n, err := strconv.Atoi(s.Exec(tb, "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'holdfast'"))
		servertest.Check(tb, err)
		return n
	}}
}
