package redisstore_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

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
				if err := kept.Extend(s.Context(), time.Hour); err != nil {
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

// A renewal does not restore a lock that the server has lost, and the next token is
// greater although the counter is gone too.
func TestExtendAfterFlush(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		l := s.lock(s.open(), "k", long)
		s.Do("FLUSHALL")
		if err := l.Extend(s.Context(), time.Hour); !errors.Is(err, holdfast.ErrLost) {
			s.Fatalf("Extend: %v, want ErrLost", err)
		}
		s.ends(l, holdfast.ErrLost)
		s.grows(l.Token(), s.token(s.open(), "k"))
	})
}
