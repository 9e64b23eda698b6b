package registry

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A hold that ends within flushInterval causes no background request.
func TestShortHoldsAreNotListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Config{})
		TestHooks{r}.PauseRegistry()
		req := driver.Request{Name: "n", Kind: driver.Mutex, Owner: "owner", TTL: time.Minute}
		r.Acquired(req, 1, time.Now().Add(req.TTL), false)
		time.Sleep(flushInterval - 1)
		if r.update(new(transport.Node)) != nil || r.revocations != nil {
			t.Error("a short hold caused a request")
		}
		r.Released(req.Owner, 0)
		if r.update(new(transport.Node)) != nil {
			t.Error("the release of a short hold caused a request")
		}
	})
}

func TestAnAwaitedLockIsWrittenOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, n := New(Config{}), new(transport.Node)
		TestHooks{r}.PauseRegistry()
		r.snapshot(n)
		r.AddWaiters("n", 1)
		if s := r.update(n); s == nil || fmt.Sprint(s.record.Wanted) != "[n]" {
			t.Fatalf("the record is %+v, want one with the lock n", s)
		}
		for _, delta := range []int{-1, 1, -1} {
			if r.AddWaiters("n", delta); r.update(n) != nil {
				t.Error("another wait for the lock, or its end, caused a request")
			}
		}
		for i := range 2 * maxWanted {
			r.AddWaiters(fmt.Sprint(i), 1)
		}
		if s := r.update(n); len(s.record.Wanted) != maxWanted || r.update(n) != nil {
			t.Errorf("the record has %d locks, want %d in one write", len(s.record.Wanted), maxWanted)
		}
	})
}

func TestRecordSizeIsBounded(t *testing.T) {
	const holds = 3000
	var rec, stored clientRecord
	for i := range int64(holds) {
		rec.Holds = append(rec.Holds, holdRecord{Name: fmt.Sprintf("%01000d", i), Since: holds - i})
	}
	text := rec.encode()
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	if len(text) > maxRecordSize || len(stored.Holds)+stored.More != holds || stored.Holds[0].Since != 1 {
		t.Errorf("%d bytes list %d holds from time %d and omit %d", len(text), len(stored.Holds), stored.Holds[0].Since, stored.More)
	}
}

func TestWriteRateIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const seconds = 600
		r, written := New(Config{}), 0
		for range seconds * time.Second / flushInterval {
			r.dirty = true
			if r.update(new(transport.Node)) != nil {
				r.countWrite(maxRecordSize)
				written += maxRecordSize
			}
			time.Sleep(flushInterval)
		}
		if rate := written / seconds; rate < writeRate || rate > writeRate*11/10 {
			t.Errorf("wrote %d bytes per second, want about %d", rate, writeRate)
		}
	})
}

func TestListedHoldNeedsNoFlushesUntilItChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, begin := New(Config{Transport: new(transport.Transport)}), time.Now()
		r.started = true // The test takes the place of flushLoop.
		timer := time.NewTimer(flushInterval)
		r.Acquired(driver.Request{Name: "n", Owner: "owner"}, 1, begin.Add(time.Minute), false)
		if r.deactivateIfIdle(timer) {
			t.Error("the flushes ended before the hold was listed")
		}
		r.holds["owner"].listed, r.writtenAt = true, begin
		r.listHolds(begin)
		if idle := r.deactivateIfIdle(timer); !idle || (<-timer.C).Sub(begin) != refreshInterval {
			t.Errorf("idle is %v, and the next flush came after %v, want %v", idle, time.Since(begin), refreshInterval)
		}
		if r.Released("owner", 0); !r.active {
			t.Error("the release did not start the flushes again")
		}
	})
}

// The program may close its Redis client and abandon the lock client.
func TestFlushesEndWithTheLastHoldWithoutAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rdb, tasks := redis.NewClient(&redis.Options{Addr: "127.0.0.1:1"}), task.NewGroup()
		rdb.Close()
		defer tasks.Stop()
		r := New(Config{Transport: transport.New(rdb, tasks, transport.Config{}), Tasks: tasks, OnTick: func() {}})
		want := func(after time.Duration, running bool) {
			t.Helper()
			time.Sleep(after)
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.started != running {
				t.Errorf("after %v, flushLoop is running: %t", after, r.started)
			}
		}
		for range 2 {
			r.Acquired(driver.Request{Name: "n", Owner: "owner"}, 1, time.Now().Add(time.Minute), false)
			want(50*time.Second, true)
			want(20*time.Second, false)
		}
	})
}

// The work may take longer to stop than the hold had left.
func TestHoldThatWasMissingInTimeHasNotExpired(t *testing.T) {
	for after, want := range map[time.Duration]bool{time.Minute - 1: false, time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			r := New(Config{})
			TestHooks{r}.PauseRegistry()
			h := r.Acquired(driver.Request{Name: "n", Owner: "owner"}, 1, time.Now().Add(time.Second), false)
			r.Renewed(driver.Hold{Owner: "owner", TTL: time.Minute}, time.Now(), time.Minute)
			time.Sleep(after)
			r.Missing("owner")
			r.Released("owner", time.Hour)
			time.Sleep(time.Minute)
			if got := r.MayHaveExpired(h); got != want {
				t.Errorf("missing after %v: MayHaveExpired = %t", after, got)
			}
		})
	}
}
