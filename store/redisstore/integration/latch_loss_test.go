package integration

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A latchStory changes the latch "k" as each kind of client does, and loses data as Redis does.
type latchStory struct {
	*testEnv
	store    *redisstore.Store
	snapshot map[any]any
	rounds   int
}

func (s *latchStory) roundKey() string { return s.slotPrefix("k") + ":hf:round" }

func (s *latchStory) keys() []any { return s.Do("KEYS", s.prefix+"*").([]any) }

// play runs steps, which are separated by commas.
func (s *latchStory) play(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		switch step {
		case "set":
			s.updateLatch(s.store, "k", driver.SetLatch)
		case "open":
			s.updateLatch(s.store, "k", driver.ClearLatch)
		case "many rounds":
			for range driver.LatchStamps {
				s.play("set, open")
			}
		case "v0.9.0 sets":
			s.rounds++
			s.Do("MSET", s.key("k"), 2, s.roundKey(), s.rounds)
		case "v0.9.0 opens", "v0.9.0 reads":
			s.Do("DEL", s.key("k"), s.roundKey())
		case "Redisson sets":
			s.Do("SET", s.key("k"), 2)
		case "Redisson opens":
			s.Do("DEL", s.key("k"))
		case "save":
			s.snapshot = map[any]any{}
			for _, key := range s.keys() {
				s.snapshot[key] = s.Do("DUMP", key)
			}
		case "crash":
			s.Do(append([]any{"DEL", s.key("k")}, s.keys()...)...)
			for key, dump := range s.snapshot {
				s.Do("RESTORE", key, 0, dump)
			}
		case "evict":
			s.Do("CONFIG", "SET", "maxmemory", 1)
			testutil.Eventually(s, "all keys with a TTL are evicted", func() bool {
				info := s.Do("INFO", "keyspace").(string)
				return strings.Count(info, "expires=") == strings.Count(info, "expires=0,")
			})
		default:
			s.Fatalf("unknown step %q", step)
		}
	}
}

// checkWait starts a waiter between two lists of steps, and lets it read again only at the end.
func (e *testEnv) checkWait(before, during string, want error) {
	s, link := &latchStory{testEnv: e, store: e.newStore()}, redistest.NewLink(e, e.Addr())
	s.play(before)
	latch := e.openAt(link.Addr()).Latch("k", nil)
	done := async(func() error { return latch.Wait(waitContext(e)) })
	testutil.Eventually(e, "the waiter knows its stamp", func() bool { return len(link.Requests("\r\nwait\r\n")) > 1 })
	link.HoldRequests()
	s.play(during)
	link.Reset() // as in a crash, which also makes the waiter read at once
	link.Resume()
	if err := testutil.Receive(e, "the end of the wait", done); !errors.Is(err, want) {
		e.Errorf("Wait = %v, want %v", err, want)
	}
}

func TestWaiterTellsLostLatchFromOpenedOne(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		before, during string
		want           error
	}{
		{"set", "crash", holdfast.ErrUnknown},
		{"v0.9.0 sets", "crash", holdfast.ErrUnknown},
		{"Redisson sets", "crash", holdfast.ErrUnknown},
		{"set", "crash, set", holdfast.ErrUnknown},
		{"set", "crash, set, open", holdfast.ErrUnknown},
		{"set", "crash, Redisson sets", holdfast.ErrUnknown},
		{"set, open, save, set", "crash", holdfast.ErrUnknown},
		{"set, save, open, set", "crash", holdfast.ErrUnknown},
		{"many rounds, save, set", "crash", holdfast.ErrUnknown},
		{"Redisson sets, open, save, Redisson sets", "crash", holdfast.ErrUnknown},

		{"set", "v0.9.0 opens", nil},
		{"set", "v0.9.0 opens, v0.9.0 sets", nil},
		{"set", "Redisson opens, v0.9.0 reads", nil},
		{"v0.9.0 sets", "v0.9.0 opens", nil},
		{"Redisson sets", "Redisson opens", nil},
		{"set", "open, many rounds, set", nil},
		{"set, save", "crash, v0.9.0 opens", nil},
		{"v0.9.0 sets, save", "crash, Redisson opens", nil},
		{"Redisson sets, save", "crash, open", nil},
	} {
		t.Run(c.before+", wait, "+c.during, func(t *testing.T) {
			t.Parallel()
			newEnv(t, redistest.Shared(t), redisstore.HashLayout).checkWait(c.before, c.during, c.want)
		})
	}
}

func newEvictingEnv(t *testing.T) *testEnv {
	spec := redistest.Spec{Args: strings.Fields("--maxmemory 100mb --maxmemory-policy volatile-lru")}
	return newEnv(t, redistest.Start(t, spec), redisstore.HashLayout)
}

func TestEvictionDoesNotMakeOpenedLatchLookLost(t *testing.T) {
	t.Parallel()
	for _, during := range []string{"open, evict", "evict, open, evict", "v0.9.0 opens, evict"} {
		t.Run(during, func(t *testing.T) {
			t.Parallel()
			newEvictingEnv(t).checkWait("set", during, nil)
		})
	}
}

func TestStampsDoNotPileUpOnEvictingServer(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	store, index := e.newStore(), e.prefix+"{hf:stamps}"
	stamps := func(name string) string { return e.slotPrefix(name) + ":hf:stamps" }
	e.updateLatch(store, "old", driver.SetLatch)
	e.updateLatch(store, "recent", driver.SetLatch)
	e.Do("ZINCRBY", index, -2*time.Hour.Milliseconds(), stamps("old"))
	e.updateLatch(store, "new", driver.SetLatch)
	if old, recent, listed := e.pttl(stamps("old")), e.pttl(stamps("recent")), e.Do("ZCARD", index); old < 0 || recent != -1 || listed != int64(2) {
		t.Errorf("the PTTLs are %d and %d, and %d keys are listed; want a TTL, none and 2", old, recent, listed)
	}

	done := async(func() error { return e.open().Latch("old", nil).Wait(waitContext(t)) })
	testutil.Eventually(t, "a waiter has removed the TTL", func() bool { return e.pttl(stamps("old")) == -1 })
	e.updateLatch(store, "old", driver.ClearLatch)
	e.noError(nil, testutil.Receive(t, "the end of the wait", done))

	e.Do("ACL", "SETUSER", "default", "-zadd")
	e.updateLatch(store, "unlisted", driver.SetLatch)
	if ttl := e.pttl(stamps("unlisted")); ttl < 0 {
		t.Errorf("stamps that cannot be listed have a PTTL of %d", ttl)
	}
}
