//go:build soak && unix

package console_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func heapInUse() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// With -v, it prints the figures of bench/README.md.
func TestThousandsOfJobsWith20Runs(t *testing.T) {
	var record []byte
	inBubble(t, func(e *env) { // in the year 2000, so the copies are overdue
		c := e.client("")
		for range 20 {
			e.endRun(e.startRun(c, "job", tickOf("@hourly")), errDiskFull)
			e.pass(2 * time.Hour)
		}
		v, err := e.network.Get(e.Context(), "job")
		e.check(err)
		record = v.Data
	})
	newStores := map[string]func(*testing.T) (driver.Store, error){
		"memory": func(*testing.T) (driver.Store, error) { return memstore.NewServer().Store(), nil },
		"redis": func(t *testing.T) (driver.Store, error) {
			o, err := redis.ParseURL(redistest.Start(t, redistest.Spec{}).URL())
			if err != nil {
				return nil, err
			}
			rdb := redis.NewClient(o)
			t.Cleanup(func() { _ = rdb.Close() })
			return redisstore.NewStore(rdb, nil)
		},
	}
	for _, c := range []struct {
		store string
		n     int
	}{{"memory", 1000}, {"memory", 10000}, {"redis", 1000}, {"redis", 10000}} {
		t.Run(fmt.Sprint(c.store, "-", c.n), func(t *testing.T) {
			e, n := &env{T: t}, c.n
			store, err := newStores[c.store](t)
			e.check(err)
			locks := e.open(store, "")
			for i := range n {
				_, err := store.(driver.ValueStore).Put(t.Context(), driver.Put{Name: orderName(i), Version: 1, Data: record})
				e.check(err)
			}
			heap, began := heapInUse(), time.Now()
			e.startOn(locks, console.Options{Refresh: time.Hour})
			e.get("/metrics").shows(fmt.Sprintf("jobs_omitted{healthy=\"false\"} %d\n", n-1000))
			took := time.Since(began)
			t.Logf("first read: %v, %d KB of heap, %d bytes per record", took, (heapInUse()-heap)>>10, len(record))
			e.get("/jobs").shows(fmt.Sprintf("1–50 of %d,000 jobs", n/1000), "20 failed")
			for _, target := range []string{"/jobs", "/", "/metrics", "/api/v1/jobs"} {
				var times []time.Duration
				var size int
				for range 5 {
					began := time.Now()
					size = e.get(target).status(200).Body.Len()
					times = append(times, time.Since(began))
				}
				slices.Sort(times)
				t.Logf("%s: median %v, %d KB", target, times[2], size>>10)
			}
		})
	}
}

func TestTenThousandJobsArePausedResumedAndForgotten(t *testing.T) {
	t.Parallel()
	e, store := &env{T: t}, redistest.Start(t, redistest.Spec{}).URL()
	locks := e.own(holdfast.Open(t.Context(), store, nil))
	var names []string
	for i := range 10000 {
		names = append(names, fmt.Sprintf("php-%.5x", sha256.Sum256(fmt.Append(nil, i))))
	}
	fakereplica.New(t, locks, "shop", "web-1").Load(names...)
	e.startOn(locks, console.Options{AllowRevoke: true, Refresh: time.Hour})
	for _, path := range []string{"/pause-jobs", "/resume-jobs", "/forget-jobs"} {
		began := time.Now()
		r := e.get(path + "?q=shop/*").shows("10,000 jobs?")
		size, asked, requests := len(r.form().Encode()), time.Since(began), 0
		if size > 1<<19 {
			t.Errorf("the form has %d bytes, which is near what nginx accepts", size)
		}
		for ; r.Code != http.StatusSeeOther; requests++ {
			if r = e.post(path, r.form()); r.Code != http.StatusSeeOther {
				r.status(http.StatusConflict).omits("The change failed")
			}
		}
		t.Logf("%s: %v for the question, %d KB in the form, %v in all, %d requests", path, asked, size>>10, time.Since(began), requests)
	}
	if left, err := admin.Of(locks).Records(t.Context()); len(left) > 0 || err != nil {
		t.Errorf("%d jobs are left: %v", len(left), err)
	}
}
