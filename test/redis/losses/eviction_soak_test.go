//go:build soak && unix

package losses

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

var volatile = evicting("volatile-lru", lone)

// onEvictingSites returns a trial for each sort of site that evicts only keys with a TTL.
func onEvictingSites(run func(*rig)) []trial {
	return []trial{
		{"lone", volatile, run},
		{"cluster", evicting("volatile-lru", cluster), run},
		{"hidden policy", withoutInfo(evicting("volatile-ttl", lone)), run},
	}
}

func (s *site) wantHeld(k kind, c call) {
	s.Helper()
	if _, err := k(s.Context(), c); !errors.Is(err, holdfast.ErrHeld) {
		s.Fatalf("%s: got %v, want ErrHeld", c.name, err)
	}
}

func TestEvictionAdmitsNoSecondHolder(t *testing.T) {
	runTrials(t, onEvictingSites(func(r *rig) {
		r.ttl = 12 * time.Second
		r.begin()
		r.evict(r.names()...)
		client := r.client()
		for _, c := range r.contests {
			r.wantHeld(c.rival, call{Client: client, name: c.name})
		}
		r.wantLost()
	}))
}

func TestEvictedLockOfCrashedHolderLastsItsTTL(t *testing.T) {
	runTrials(t, []trial{{"lone", volatile, func(r *rig) {
		const ttl = 4 * time.Second
		crashed := r.client()
		r.use(crashed) // The first lock waits for the pause.
		expiry := time.Now().Add(ttl)
		for _, p := range r.pairs {
			r.contests = append(r.contests, &contest{pair: p, stopped: expiry, done: make(chan struct{})})
			r.take(p.holder, call{Client: crashed, name: p.name, ttl: ttl})
		}
		abandon(crashed)
		r.evict(r.names()...)
		r.challenge()
		for _, c := range r.contests {
			close(c.done)
		}
		r.wantNoOverlap()
	}}})
}

func TestEvictedDetachedLockStaysHeld(t *testing.T) {
	runTrials(t, onEvictingSites(func(r *rig) {
		const ttl = 3 * time.Second
		owner, rival := r.client(), r.client()
		detach := func(name string, ttl time.Duration) holdfast.Handle {
			h, err := r.take(mutex, call{Client: owner, name: r.name(name), ttl: ttl}).Detach(r.Context())
			servertest.Check(r, err)
			return h
		}
		released, renewed, adopted := detach("released", time.Hour), detach("renewed", ttl), detach("adopted", ttl)
		_, err := owner.Renew(r.Context(), renewed, time.Hour)
		servertest.Check(r, err)
		l, err := r.client().Adopt(r.Context(), adopted, &holdfast.AdoptOptions{TTL: time.Hour})
		servertest.Check(r, err)
		expiry := time.Now().Add(ttl)
		expired := detach("expired", ttl)
		r.evict(released.Name(), renewed.Name(), adopted.Name(), expired.Name())

		r.take(mutex, call{Client: rival, name: expired.Name(), wait: 2 * ttl})
		if early := time.Until(expiry); early > 0 {
			r.Errorf("the lock was granted %v before its TTL had ended", early)
		}
		for name, release := range map[string]func() error{
			released.Name(): func() error { return owner.Release(r.Context(), released) },
			renewed.Name():  func() error { return owner.Release(r.Context(), renewed) },
			adopted.Name():  l.Unlock,
		} {
			r.wantHeld(mutex, call{Client: rival, name: name})
			if err := release(); !errors.Is(err, holdfast.ErrLost) {
				r.Errorf("%s: the release returned %v, want ErrLost", name, err)
			}
			r.take(mutex, call{Client: rival, name: name, wait: time.Second})
		}
	}))
}

func TestEvictionRepeatsNoJob(t *testing.T) {
	runTrials(t, onEvictingSites(func(r *rig) {
		now := time.Now().Truncate(time.Second)
		tick, period := r.name("tick"), r.name("period")
		runJobs := func(want bool) {
			c := r.client()
			for _, job := range []*holdfast.Once{c.OnceAt(tick, holdfast.Tick{Time: now, Next: now.Add(time.Hour)}, nil), c.Once(period, time.Hour, nil)} {
				if ran, err := job.TryDo(r.Context(), work); ran != want || err != nil {
					r.Errorf("%s: got %v, %v, want %v", job.Name(), ran, err, want)
				}
			}
		}
		runJobs(true)
		r.evict()
		runJobs(false)
	}))
}

func TestUnlockNowFreesAnEvictedName(t *testing.T) {
	runTrials(t, []trial{{"lone", volatile, func(r *rig) {
		r.stopping = time.Hour
		r.hold()
		r.evict(r.names()...)
		r.revokeNow(r.names()...)
		r.wantFree()
	}}})
}

func TestLocksWorkInASteadyCache(t *testing.T) {
	runTrials(t, []trial{{"lone", volatile, func(r *rig) {
		r.ttl = 6 * time.Second
		entry, c, rdb := strings.Repeat("x", 8<<10), r.client(), r.redis()
		written := 0
		write := func() {
			written++
			servertest.Check(r, rdb.Set(r.Context(), fmt.Sprint("cache:", written), entry, time.Hour).Err())
		}
		for infoNumber(r.master, "evicted_keys") == 0 {
			for range 50 {
				write()
			}
		}
		// Redis evicts the oldest of a few random keys, so the entries must be older than the locks.
		time.Sleep(2 * time.Second)
		r.begin()
		before := infoNumber(r.master, "evicted_keys")
		for range 150 {
			write()
			r.use(c)
			time.Sleep(20 * time.Millisecond)
		}
		if infoNumber(r.master, "evicted_keys") == before {
			r.Error("the cache has stopped evicting")
		}
		r.wantKept()
	}}})
}

// redis returns a go-redis client of the master, with all permissions.
func (s *site) redis() *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: s.master.Addr()})
	s.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// lasting returns the number of entries in each key that has no TTL.
func (s *site) lasting() (entries map[string]int64, total int64) {
	entries = map[string]int64{}
	for _, key := range s.master.Do("KEYS", "*").([]any) {
		if s.master.Do("PTTL", key) != int64(-1) {
			continue
		}
		n := int64(1)
		if count, ok := map[any]string{"hash": "HLEN", "zset": "ZCARD", "set": "SCARD", "list": "LLEN"}[s.master.Do("TYPE", key)]; ok {
			n = s.master.Do(count, key).(int64)
		}
		entries[key.(string)] = n
		total += n
	}
	return entries, total
}

func TestExpiredRecordsDoNotPileUp(t *testing.T) {
	const each, ttl = 10, 3 * time.Second
	s := newSite(t, variant{}, volatile)
	c, crashed := s.client(), s.client()
	s.use(c)
	_, before := s.lasting()
	store, err := redisstore.NewStore(s.redis(), nil)
	servertest.Check(t, err)
	defer store.Close(t.Context())
	for i := range each {
		for _, p := range s.allPairs()[1:] { // A leader's value outlasts its lease.
			s.take(p.holder, call{Client: crashed, name: fmt.Sprint(p.name, i), ttl: ttl})
		}
		_, err := store.Put(t.Context(), driver.Put{Name: fmt.Sprint("value", i), Version: 1, Data: []byte("data"), TTL: driver.MinValueTTL})
		servertest.Check(t, err)
	}
	abandon(crashed)
	if entries, total := s.lasting(); total <= before {
		t.Fatalf("no record is safe from eviction: %v", entries)
	}
	time.Sleep(driver.MinValueTTL)
	if !testutil.Poll(func() bool {
		s.use(c)
		_, total := s.lasting()
		return total <= before
	}) {
		entries, _ := s.lasting()
		t.Errorf("want %d entries without a TTL, got %v", before, entries)
	}
}

func TestServerThatCannotEvictGetsNoRecords(t *testing.T) {
	run := func(r *rig) {
		c := r.client()
		r.use(c)
		before, _ := r.lasting()
		r.hold()
		_, err := c.Once("job", time.Hour, nil).TryDo(r.Context(), work)
		servertest.Check(r, err)
		if after, _ := r.lasting(); !maps.Equal(after, before) {
			r.Errorf("the keys without a TTL have changed from %v to %v", before, after)
		}
	}
	unlimited := func(policy string) func(*site) {
		return func(s *site) {
			lone(s)
			s.master.Do("CONFIG", "SET", "maxmemory-policy", policy)
		}
	}
	runTrials(t, []trial{
		{"noeviction", evicting("noeviction", lone), run},
		{"volatile without a limit", unlimited("volatile-lru"), run},
		{"allkeys without a limit", unlimited("allkeys-lru"), run},
	})
}

// wantRefused checks that a try and a waiting call fail at once, and name the setting that accepts the risk.
func (s *site) wantRefused(k kind, c *holdfast.Client, setting string) {
	s.Helper()
	for _, wait := range []time.Duration{0, time.Minute} {
		s.wantPrompt(func() {
			_, err := k(s.Context(), call{Client: c, name: "refused", wait: wait})
			if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), setting) {
				s.Fatalf("got %v, want ErrRefused that names %s", err, setting)
			}
		})
	}
}

func TestServerThatEvictsAnyKeyGrantsNothing(t *testing.T) {
	run := func(r *rig) {
		c := r.client()
		for _, p := range r.pairs {
			r.wantRefused(p.holder, c, "eviction=accept")
		}
		if ran, err := c.Once("job", time.Hour, nil).TryDo(r.Context(), work); ran || !errors.Is(err, holdfast.ErrRefused) {
			r.Errorf("a job: got %v, %v, want ErrRefused", ran, err)
		}

		h, err := r.take(mutex, call{Client: r.client("eviction=accept"), name: "accepted"}).Detach(r.Context())
		servertest.Check(r, err)
		_, err = c.Renew(r.Context(), h, time.Hour)
		servertest.Check(r, err)
		_, err = c.Holder(r.Context(), h.Name())
		servertest.Check(r, err)
		testutil.Eventually(r, "the lock is listed", func() bool {
			holders, err := c.Holders(r.Context())
			servertest.Check(r, err)
			return len(holders) == 1
		})
		servertest.Check(r, c.Release(r.Context(), h))
	}
	runTrials(t, []trial{{"lone", evicting("allkeys-lru", lone), run}, {"cluster", evicting("allkeys-random", cluster), run}})
}
