//go:build soak

package main

import (
	"database/sql"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// sleepers writes a crontab of daily jobs with one tick, which add a line to the file runs at their end.
func (e *testEnv) sleepers(jobs int, length time.Duration) {
	times, crontab := soon(), ""
	for i := range jobs {
		crontab += fmt.Sprintf("%s sleep %g; echo %d >>runs\n", times, length.Seconds(), i)
	}
	e.write("crontab", crontab)
}

// shareServer runs the jobs on three replicas, while another client keeps connecting.
func shareServer(t *testing.T, url string, jobs int, length time.Duration) {
	e, begin := newTestEnv(t), time.Now()
	e.sleepers(jobs, length)
	replicas := []*process{e.replica(url), e.replica(url), e.replica(url)}
	count := func(text string) (n int) {
		for _, r := range replicas {
			n += strings.Count(r.err.String(), text)
		}
		return n
	}
	tries := 0
	for ; count(`"event":"finished"`) < jobs && time.Since(begin) < 5*time.Minute; tries++ {
		if err := ping(t, url); err != nil {
			t.Errorf("after %v, another client was refused: %v", time.Since(begin), err)
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Logf("the jobs took %v, and another client tried %d times to connect", time.Since(begin), tries)
	stopAll(replicas...)
	if ran, succeeded := strings.Count(e.read("runs"), "\n"), count(`"outcome":"succeeded"`); ran != jobs || succeeded != jobs {
		t.Errorf("of %d jobs, %d ran to their end and %d succeeded", jobs, ran, succeeded)
	}
}

func TestDaemonsLeaveRoomOnADefaultPostgres(t *testing.T) {
	stores.SkipUnlessSelected(t, "postgres")
	shareServer(t, pgtest.Start(t, pgtest.Options{Settings: []string{"max_connections=100"}}).DatabaseURL(t), 100, time.Minute)
}

// busyPostgres returns a default server of whose 100 connections an application keeps 86.
func busyPostgres(t *testing.T) (url string) {
	stores.SkipUnlessSelected(t, "postgres")
	url = pgtest.Start(t, pgtest.Options{Settings: []string{"max_connections=100"}}).DatabaseURL(t)
	db, err := sql.Open("pgx", url)
	servertest.Check(t, err)
	t.Cleanup(func() { db.Close() })
	for range 86 {
		conn, err := db.Conn(t.Context())
		servertest.Check(t, err)
		t.Cleanup(func() { conn.Close() })
	}
	return url
}

func TestDaemonStartsAJobBesideALongOneOnABusyPostgres(t *testing.T) {
	url, e := busyPostgres(t), newTestEnv(t)
	tick := time.Now().Add(10 * time.Second).Truncate(time.Second)
	e.write("crontab", soon()+"hold up stop\n"+tick.Format("5 4 15 * * * * ")+"echo ran >>runs\n")
	r := e.replica(url)
	e.awaitFile("up")
	e.awaitFile("runs")
	late := time.Since(tick)
	t.Logf("the second job ran %v after its tick", late)
	if late > 5*time.Second {
		t.Errorf("that is too late:\n%s", r.err)
	}
	e.write("stop", "now")
	stopAll(r)
}

func TestDaemonsLeaveRoomOnABusyPostgres(t *testing.T) {
	shareServer(t, busyPostgres(t), 40, 3*time.Second)
}

func TestDaemonsLeaveRoomWithinASmallLimit(t *testing.T) {
	selected := maps.Clone(limitedStores)
	maps.DeleteFunc(selected, func(name string, _ func(testing.TB) string) bool { return !stores.Selected(strings.Fields(name)[0]) })
	for name, newURL := range sample.PickMap(t.Name(), 1, selected) {
		t.Run(name, func(t *testing.T) { shareServer(t, newURL(t), 15, 2*time.Second) })
	}
}

func TestDaemonsJobHasFewConnections(t *testing.T) {
	const jobs = 5
	check := func(t *testing.T, url string, each int, connections func() int) {
		e := newTestEnv(t)
		e.sleepers(jobs, 5*time.Second)
		r := e.replica(url)
		testutil.Eventually(t, "all jobs run", func() bool { return strings.Count(r.err.String(), `"event":"started"`) == jobs })
		time.Sleep(2 * time.Second)
		const ofDaemon = 3
		if n := connections(); n > each*jobs+ofDaemon {
			t.Errorf("a replica and %d jobs have %d connections, want %d for each job", jobs, n, each)
		}
		stopAll(r)
	}
	t.Run("redis", func(t *testing.T) {
		stores.SkipUnlessSelected(t, "redis")
		s := redistest.Start(t, redistest.Spec{})
		check(t, s.URL(), 2, s.Clients)
	})
	t.Run("postgres", func(t *testing.T) {
		stores.SkipUnlessSelected(t, "postgres")
		url := pgtest.Shared(t).DatabaseURL(t)
		check(t, url, 1, func() int {
			n, _ := strconv.Atoi(pgtest.Exec(t, url, "SELECT count(*) - 1 FROM pg_stat_activity WHERE usename = current_user"))
			return n
		})
	})
}

func TestDaemonIsReadyOnAFullServer(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	e.write("crontab", everySecond+"echo ran >>runs")
	r := e.replica(s.URL(), "--listen", "127.0.0.1:0")
	e.awaitFile("runs")
	s.Do("CONFIG", "SET", "maxclients", 1)
	for begin := time.Now(); time.Since(begin) < 5*time.Second; time.Sleep(200 * time.Millisecond) {
		if text := readiness(t, r); text != "ok" {
			t.Fatalf("/readyz says %q", text)
		}
	}
	stopAll(r)
}
