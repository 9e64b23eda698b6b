package interop

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// An rwPair is one name that Redisson's RReadWriteLock and Holdfast's RWMutex share.
type rwPair struct {
	pair
	ours    *holdfast.Client
	sharded bool
}

// An rwSide is one thread of either library. A TTL of 0 selects a short one with renewal.
type rwSide interface {
	// start begins to acquire the lock. The result says whether it did.
	start(kind string, ttl, wait time.Duration) <-chan bool
	unlock(kind string)
	downgrade(ttl time.Duration)
}

// rwEndless is a TTL or wait that no test outlasts. Redisson's waiters retry only after a
// message or the TTL.
const rwEndless = time.Hour

type redissonSide struct {
	p      rwPair
	thread string
}

func (s redissonSide) start(kind string, ttl, wait time.Duration) <-chan bool {
	reply := s.p.d.Send(Request{Op: "lock", Thread: s.thread, Kind: kind, Name: s.p.name, TTL: ttl.Milliseconds(), Wait: wait.Milliseconds()})
	acquired := make(chan bool, 1)
	go func() {
		select {
		case r := <-reply:
			if !r.OK {
				s.p.Errorf("Redisson's %s lock: %s", kind, r.Error)
			}
			acquired <- r.Acquired()
		case <-s.p.Context().Done():
		}
	}()
	return acquired
}

func (s redissonSide) unlock(kind string) {
	s.p.Helper()
	s.p.d.Must(Request{Op: "unlock", Thread: s.thread, Kind: kind, Name: s.p.name})
}

func (s redissonSide) downgrade(ttl time.Duration) {
	s.p.take(s, "read", ttl)
	s.unlock("write")
}

type holdfastSide struct {
	p     rwPair
	lease *holdfast.Lease
}

func (s *holdfastSide) start(kind string, ttl, wait time.Duration) <-chan bool {
	if ttl == 0 {
		ttl = watchdog * time.Millisecond
	}
	rw := s.p.ours.RWMutex(s.p.name, &holdfast.RWMutexOptions{TTL: ttl})
	lock := map[string]func(context.Context) (*holdfast.Lease, error){"read": rw.RLock, "write": rw.Lock}[kind]
	if wait == 0 {
		lock = map[string]func(context.Context) (*holdfast.Lease, error){"read": rw.TryRLock, "write": rw.TryLock}[kind]
	}
	acquired := make(chan bool, 1)
	go func() {
		var err error
		if s.lease, err = lock(s.p.Context()); err != nil && !errors.Is(err, holdfast.ErrHeld) && s.p.Context().Err() == nil {
			s.p.Errorf("Holdfast's %s lock: %v", kind, err)
		}
		acquired <- err == nil
	}()
	return acquired
}

func (s *holdfastSide) unlock(string) {
	s.p.Helper()
	if err := s.lease.Unlock(); err != nil {
		s.p.Error(err)
	}
}

func (s *holdfastSide) downgrade(time.Duration) {
	if err := s.lease.Downgrade(s.p.Context()); err != nil {
		s.p.Error(err)
	}
}

func (p rwPair) redisson(thread string) rwSide { return redissonSide{p, thread} }
func (p rwPair) holdfast(string) rwSide        { return &holdfastSide{p: p} }

// An rwLibrary returns a side for each name of a thread.
type rwLibrary func(thread string) rwSide

func newRWPair(p pair, url string) rwPair {
	ours, err := holdfast.Open(p.Context(), url, nil)
	if err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() { _ = ours.Close(p.Context()) }) // the context has ended, so it does not wait for leases
	return rwPair{p, ours, strings.HasPrefix(url, "redis+cluster")}
}

func eachRWPair(t *testing.T, f func(p rwPair)) {
	eachRedisson(t, func(p pair) { f(newRWPair(p, "redis://"+p.redis.Addr())) })
}

// bothWays runs f with Redisson first and then with Holdfast first.
func (p rwPair) bothWays(f func(p rwPair, first, other rwLibrary)) {
	f(p, p.redisson, p.holdfast)
	if p.Failed() {
		p.Fatal("failed with Redisson first")
	}
	p.checkFree()
	f(p, p.holdfast, p.redisson)
	p.checkFree()
}

func (p rwPair) take(s rwSide, kind string, ttl time.Duration) rwSide {
	p.Helper()
	if !testutil.Receive(p, "a reply", s.start(kind, ttl, 0)) {
		p.Fatalf("%T was refused the %s lock", s, kind)
	}
	return s
}

func (p rwPair) refuse(s rwSide, kinds ...string) {
	p.Helper()
	for _, kind := range kinds {
		if testutil.Receive(p, "a reply", s.start(kind, rwEndless, 0)) {
			p.Fatalf("%T got the %s lock beside a conflicting hold", s, kind)
		}
	}
}

// wokenBy makes sides wait, and checks that they all acquire the lock soon after free.
func (p rwPair) wokenBy(free func(), kind string, sides ...rwSide) {
	p.Helper()
	numSub := map[bool]string{false: "NUMSUB", true: "SHARDNUMSUB"}[p.sharded]
	subscribers := func() int64 { return p.redis.Do("PUBSUB", numSub, "redisson_rwlock:{"+p.key+"}").([]any)[1].(int64) }
	testutil.Eventually(p, "earlier waiters have unsubscribed", func() bool { return subscribers() == 0 })
	var results []<-chan bool
	for _, s := range sides {
		results = append(results, s.start(kind, rwEndless, rwEndless))
	}
	testutil.Eventually(p, "the waiters have subscribed", func() bool { return subscribers() > 0 })
	time.Sleep(300 * time.Millisecond) // they retry once after subscribing
	for _, c := range results {
		if len(c) > 0 {
			p.Fatalf("a waiter for the %s lock has returned while the lock is held", kind)
		}
	}
	free()
	freed := time.Now()
	for _, c := range results {
		if !testutil.Receive(p, "the waiter acquires the lock", c) {
			p.Fatal("the waiter gave up")
		}
	}
	// Holdfast's waiters would find the lock free at their next refresh, after 10 s.
	if late := time.Since(freed); late > beforeIdlePoll/2 {
		p.Errorf("the waiters missed their wake-up: they got the lock %v after it was free", late)
	}
}

// checkFree checks that only the token counter and Redisson's latches remain.
func (p rwPair) checkFree() {
	p.Helper()
	for _, key := range p.redis.Do("KEYS", "*"+p.name+"*").([]any) {
		if key := key.(string); !strings.HasSuffix(key, ":hf:token") && !strings.HasPrefix(key, "redisson_unlock_latch:") {
			p.Errorf("key %s remains", key)
		}
	}
}

// checkSharing checks that readers share the lock, and that each release or downgrade wakes
// the other library's waiters.
func checkSharing(p rwPair, first, other rwLibrary) {
	a, b := p.take(first("a"), "read", rwEndless), p.take(other("b"), "read", rwEndless)
	p.refuse(first("c"), "write")
	p.refuse(other("c"), "write")
	b.unlock("read")
	writer := other("writer")
	p.wokenBy(func() { a.unlock("read") }, "write", writer)
	p.refuse(first("c"), "read", "write")

	readers := []rwSide{first("a"), first("b"), first("c")}
	for _, downgrade := range []bool{false, true} {
		p.wokenBy(func() {
			if downgrade {
				writer.downgrade(rwEndless)
			} else {
				writer.unlock("write")
			}
		}, "read", readers...)
		for _, r := range readers {
			r.unlock("read")
		}
		if !downgrade {
			p.take(writer, "write", rwEndless)
		}
	}
	p.refuse(first("c"), "write")
	writer.unlock("read")
}

func TestRedissonSharesReadWriteLock(t *testing.T) {
	eachRWPair(t, func(p rwPair) { p.bothWays(checkSharing) })
}

// In a cluster both sides publish to a single shard.
func TestRedissonSharesReadWriteLockInCluster(t *testing.T) {
	eachRedisson(t, func(p pair) {
		c := redistest.SharedCluster(p)
		nodes := strings.Join(c.Addrs(), ",")
		p.redis, p.d = c.Master(p.key), p.peer.Start(p, nodes)
		newRWPair(p, "redis+cluster://"+nodes).bothWays(checkSharing)
	})
}

// A reader that leaves sets the lock's TTL to that of the other library's readers.
func TestRedissonReaderLeaves(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		p.bothWays(func(p rwPair, first, other rwLibrary) {
			staying := []rwSide{p.take(first("a"), "read", 10*time.Minute), p.take(first("b"), "read", 20*time.Minute)}
			if r, ok := staying[0].(redissonSide); ok { // its second hold has a key of its own
				staying = append(staying, p.take(r, "read", 20*time.Minute))
				staying[1].unlock("read")
				staying = slices.Delete(staying, 1, 2)
			}
			for _, ttl := range []time.Duration{time.Minute, time.Hour} {
				p.take(other("c"), "read", ttl).unlock("read")
				if left := p.remainingTTL(); left < 18*time.Minute || left > 21*time.Minute {
					p.Errorf("the lock has %v left after a reader with a TTL of %v, want 20m", left, ttl)
				}
			}
			for _, s := range staying {
				p.refuse(other("c"), "write")
				s.unlock("read")
			}
		})
	})
}

// Readers of both libraries renew their holds. A dead one does not outlast its TTL.
func TestRedissonReadersRenewAndDie(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		p.d = p.peer.Start(p, p.redis.Addr()) // this process is killed below
		theirs, ours := p.take(p.redisson("a"), "read", 0), p.take(p.holdfast(""), "read", 0)
		dead, err := p.ours.RWMutex(p.name, &holdfast.RWMutexOptions{TTL: shortTTL * time.Millisecond, NoRenew: true}).RLock(p.Context())
		if err != nil {
			p.Fatal(err)
		}
		for end := time.Now().Add(3 * watchdog * time.Millisecond); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
			p.refuse(p.redisson("b"), "write")
		}
		if held := p.d.Must(Request{Op: "isheld", Thread: "a", Kind: "read", Name: p.name}); string(held.Value) != "true" {
			p.Error("Redisson has lost its read lock")
		}
		holders, err := p.ours.Holders(p.Context())
		holders = slices.DeleteFunc(holders, func(h holdfast.Holder) bool { return h.Name != p.name })
		if err != nil || len(holders) != 2 || !holders[0].Foreign || holders[1].Token == dead.Token() {
			p.Errorf("Holders = %+v, %v; want the two live readers", holders, err)
		}
		theirs.unlock("read")
		p.take(theirs, "read", 0)
		p.d.Kill()
		testutil.Eventually(p, "the killed reader has expired", func() bool {
			return len(p.redis.Do("KEYS", "{"+p.key+"}:*:rwlock_timeout:1").([]any)) == 1
		})
		ours.unlock("read")
		p.checkFree()
	})
}

// Redisson reports Holdfast's holds by their kinds, and its forceUnlock ends them.
func TestRedissonSeesHoldfastReadWriteLock(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		query := func(op, kind string) bool {
			return string(p.d.Must(Request{Op: op, Kind: kind, Name: p.name}).Value) == "true"
		}
		for kind, otherKind := range map[string]string{"read": "write", "write": "read"} {
			s := p.take(p.holdfast(""), kind, 0).(*holdfastSide)
			if !query("islocked", kind) || query("islocked", otherKind) || query("isheld", kind) {
				p.Errorf("Redisson misreports Holdfast's %s lock", kind)
			}
			if !query("force", kind) {
				p.Fatalf("forceUnlock did not find the %s lock", kind)
			}
			testutil.Receive(p, "the end of the lease", s.lease.Context().Done())
			if err := s.lease.Unlock(); !errors.Is(err, holdfast.ErrLost) {
				p.Errorf("Unlock: %v, want ErrLost", err)
			}
		}
	})
}

// A revoked reader keeps writers out when Redisson's reader leaves.
func TestRevokeBesideRedissonReader(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		p.bothWays(func(p rwPair, first, _ rwLibrary) {
			revoked := p.take(first("a"), "read", rwEndless)
			revoke := func(o *holdfast.RevokeOptions) {
				h, err := p.ours.Holder(p.Context(), p.name)
				if err = errors.Join(err, p.ours.Revoke(p.Context(), h, o)); err != nil {
					p.Fatal(err)
				}
			}
			revoke(nil)
			p.take(p.redisson("b"), "read", time.Minute).unlock("read")
			if left := p.remainingTTL(); left < rwEndless/2 {
				p.Errorf("the revoked reader has %v left", left)
			}
			writer := p.redisson("c")
			p.wokenBy(func() { revoke(&holdfast.RevokeOptions{Now: true}) }, "write", writer)
			writer.unlock("write")
			if _, ok := revoked.(redissonSide); ok {
				if r := p.d.Call(Request{Op: "unlock", Thread: "a", Kind: "read", Name: p.name}); r.OK {
					p.Error("Redisson has released a revoked hold")
				}
			}
		})
	})
}

// Writers of both libraries increment a counter, and Holdfast's readers never see it change.
func TestRedissonWritersAndHoldfastReaders(t *testing.T) {
	eachRWPair(t, func(p rwPair) {
		const total = 600
		theirs := p.d.Send(Request{Op: "count", Kind: "write", Name: p.name, Key: p.counterKey(), TTL: longTTL, Total: total, Threads: 4})
		testutil.Eventually(p, "Redisson has started", func() bool { return p.counter() > 0 })
		rw := p.ours.RWMutex(p.name, nil)
		var increments [2]int
		var wg sync.WaitGroup
		for i := range 6 {
			do := rw.RDo
			if i < len(increments) {
				do = rw.Do
			}
			wg.Go(func() {
				for n := 0; n < total && !p.Failed(); time.Sleep(2 * time.Millisecond) {
					err := do(p.Context(), func(context.Context, *holdfast.Lease) error {
						if n = p.counter(); i < len(increments) && n < total {
							p.redis.Do("SET", p.counterKey(), n+1)
							increments[i]++
						} else if p.counter() != n {
							return errors.New("the counter has changed while the lock was held")
						}
						return nil
					})
					if err != nil {
						p.Error(err)
					}
				}
			})
		}
		wg.Wait()
		var result countResult
		if r := p.d.Await(theirs); !r.OK || json.Unmarshal(r.Value, &result) != nil {
			p.Fatalf("count: %+v", r)
		}
		ours := increments[0] + increments[1]
		if p.Logf("Redisson made %d increments and Holdfast %d", result.Done, ours); result.Done+ours != total {
			p.Errorf("the increments do not add up to %d", total)
		}
	})
}
