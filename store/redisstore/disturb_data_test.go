package redisstore_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The server forgets a lock. Its holder learns by its next renewal, long before
// its deadline, and does not take it again.
func TestForgotten(t *testing.T) {
	for name, forget := range map[string]func(*site){
		"flushed": func(s *site) { s.Do("FLUSHALL") },
		"deleted": func(s *site) { s.Do("DEL", s.key("k")) },
		"evicted": (*site).fill,
	} {
		t.Run(name, func(t *testing.T) {
			spec := redistest.Spec{Args: words("--maxmemory 3mb --maxmemory-policy allkeys-lru")}
			onEachLayout(t, spec, func(s *site) {
				a, b := s.open(), s.open()
				o := &holdfast.MutexOptions{TTL: 6 * time.Second}
				l := s.lock(a, "k", o)
				forget(s)
				deadline := l.Deadline()
				s.ends(l, holdfast.ErrLost, 0)
				if !time.Now().Before(deadline) {
					s.Errorf("the holder learned at its deadline only, %v late", time.Since(deadline))
				}
				if got := s.Do("EXISTS", s.key("k")); got != int64(0) {
					s.Error("the key is back")
				}
				if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
					s.Errorf("Unlock: %v, want ErrLost", err)
				}
				next := s.lock(b, "k", o)
				if next.Token() <= l.Token() {
					s.Errorf("token %d after %d", next.Token(), l.Token())
				}
				s.unlock(next)
			})
		})
	}
}

// fill makes the server evict the lock.
func (s *site) fill() {
	s.Helper()
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr()})
	defer rdb.Close()
	filler := strings.Repeat("x", 1000)
	s.until("evicted", func() bool {
		pipe := rdb.Pipeline()
		for range 500 {
			pipe.Do(s.Context(), "EVAL", "return redis.call('SET', 'filler:' .. redis.call('INCR', 'fillers'), ARGV[1])", 0, filler)
		}
		_, _ = pipe.Exec(s.Context()) // it may be full for a moment
		return s.Do("EXISTS", s.key("k")) == int64(0)
	})
}

// Who waits for a lock that the server forgets gets it when its TTL is over, or at the
// next look: nobody tells of it.
func TestForgottenWhileWaiting(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		a, b := s.open(), s.open()
		l := s.lock(a, "k", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(s.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		s.subscribed(s.channel("k"))
		s.Do("FLUSHALL")
		select {
		case err := <-granted:
			if err != nil {
				s.Error(err)
			}
		case <-time.After(limit):
			s.Errorf("not granted within %v", limit)
		}
		s.ends(l, holdfast.ErrLost, 0)
	})
}

// Whatever stands at a token counter's key that no counter is, nothing is
// granted, and the error says what to do.
func TestCorruptCounter(t *testing.T) {
	everywhere(t, func(s *site) {
		c := s.open()
		for what, command := range corruptions {
			s.corrupt(what, command)
			for call, f := range map[string]func() (*holdfast.Lease, error){
				"Lock":    func() (*holdfast.Lease, error) { return c.Mutex(what, nil).Lock(s.Context()) },
				"TryLock": func() (*holdfast.Lease, error) { return c.Mutex(what, nil).TryLock(s.Context()) },
			} {
				_, err := f()
				if !errors.Is(err, holdfast.ErrCorrupt) {
					s.Errorf("%s: %s: %v, want ErrCorrupt", what, call, err)
					continue
				}
				for _, part := range []string{s.counter(what), said(command), "with room for more below 2^53", "delete that key"} {
					if !strings.Contains(err.Error(), part) {
						s.Errorf("%s: the error does not say %q: %v", what, part, err)
					}
				}
			}
			if left := s.pttl(s.key(what)); left != -2 {
				s.Errorf("%s: something was taken: the lock's PTTL is %d", what, left)
			}
			s.Do("DEL", s.counter(what))
			s.unlock(s.lock(c, what, nil))
		}
	})
}

// A lock whose counter becomes unreadable is kept, shown, taken away and freed as
// any.
func TestCounterCorruptedWhileHeld(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b := s.open(), s.open()
		for what, command := range corruptions {
			s.Run(what, func(t *testing.T) {
				t.Parallel()
				s := s.with(t)
				kept, broken := s.lock(a, what, long), what+" broken"
				taken := s.lock(a, broken, long)
				s.corrupt(what, command)
				s.corrupt(broken, command)
				if err := kept.Extend(s.Context(), 3*limit); err != nil {
					s.Errorf("renewed: %v", err)
				}
				s.unlock(kept)
				if left := s.pttl(s.key(what)); left != -2 {
					s.Errorf("not freed: the lock's PTTL is %d", left)
				}
				if err := b.Revoke(s.Context(), s.holder(b, broken), nil); err != nil {
					s.Error(err)
				}
				if h := s.holder(b, broken); !h.Revoked {
					s.Errorf("not revoked: %+v", h)
				}
				s.unlock(taken)
			})
		}
	})
}

var corruptions = map[string]string{
	"a word":    "SET KEY abc",
	"too great": "SET KEY 9007199254740991",
	"negative":  "SET KEY -5",
	"a float":   "SET KEY 1e3",
	"endless":   "SET KEY 99999999999999999999",
	"a list":    "RPUSH KEY 1",
	"a hash":    "HSET KEY a 1",
}

// said is how the error names what a command has put there.
func said(command string) string {
	w := words(command)
	switch w[0] {
	case "RPUSH":
		return "a list"
	case "HSET":
		return "a hash"
	}
	return strconv.Quote(w[len(w)-1])
}

// corrupt puts something at a lock's token counter.
func (s *site) corrupt(name, command string) {
	s.Helper()
	s.Do("DEL", s.counter(name))
	s.Do(list(command, s.counter(name))...)
}
