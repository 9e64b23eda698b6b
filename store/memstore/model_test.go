package memstore_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// model is a minimal specification of the driver contract for one lock name.
type model struct {
	owner     string // "" when free
	token     int64  // the latest token granted
	expires   time.Time
	tombstone bool
	revoked   bool
}

func (m *model) expire() {
	if !time.Now().Before(m.expires) {
		*m = model{token: m.token}
	}
}

func (m *model) holds(owner string) bool { return m.owner == owner && !m.tombstone }

func (m *model) extend(ttl time.Duration) {
	if t := time.Now().Add(ttl); t.After(m.expires) {
		m.expires = t
	}
}

func (m *model) endHold(minHold time.Duration) {
	if minHold > 0 {
		m.tombstone, m.expires = true, time.Now().Add(minHold)
		return
	}
	*m = model{token: m.token}
}

// machine is a rapid state machine that compares a store with one model per name.
type machine struct {
	store    driver.Store
	names    map[string]*model
	maxToken int64 // the highest token of all names
}

// draw picks a name and an owner from small sets, so that operations collide.
func (s *machine) draw(t *rapid.T) (string, *model, string) {
	name := rapid.SampledFrom([]string{"x", "y"}).Draw(t, "name")
	owner := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "owner")
	m := s.names[name]
	if m == nil {
		m = &model{}
		s.names[name] = m
	}
	m.expire()
	return name, m, owner
}

func drawDuration(t *rapid.T, label string) time.Duration {
	return time.Duration(rapid.IntRange(1, 10).Draw(t, label)) * time.Second
}

func (s *machine) Try(t *rapid.T) {
	name, m, owner := s.draw(t)
	ttl := drawDuration(t, "ttl")
	r := driver.Request{Name: name, Kind: driver.Mutex, Owner: owner, TTL: ttl}
	r.Floor = rapid.Int64Range(0, s.maxToken+2).Draw(t, "floor")
	g, err := s.store.Try(t.Context(), r)
	switch {
	case m.owner == "":
		s.checkGranted(t, m, g, err, r)
		*m = model{owner: owner, token: g.Hold.Token, expires: time.Now().Add(ttl)}
	case m.holds(owner) && !m.revoked:
		if err != nil || g.Hold.Token != m.token {
			t.Fatalf("Try by the holder = %+v, %v; want token %d", g, err, m.token)
		}
		m.extend(ttl)
	default:
		s.checkBusy(t, m, err)
	}
}

func (s *machine) checkGranted(t *rapid.T, m *model, g driver.Grant, err error, r driver.Request) {
	if err != nil {
		t.Fatalf("Try of a free lock: %v", err)
	}
	if g.Hold.Token <= m.token || g.Hold.Token <= r.Floor {
		t.Fatalf("token %d after %d with floor %d", g.Hold.Token, m.token, r.Floor)
	}
	s.maxToken = max(s.maxToken, g.Hold.Token)
}

func (s *machine) checkBusy(t *rapid.T, m *model, err error) {
	var b *driver.Busy
	if !errors.As(err, &b) {
		t.Fatalf("Try of a held lock = %v, want Busy", err)
	}
	if b.Owner != m.owner || b.Resting != m.tombstone || b.Left != time.Until(m.expires) {
		t.Fatalf("Busy = %+v, want %+v", b, m)
	}
}

func (s *machine) Renew(t *rapid.T) {
	name, m, owner := s.draw(t)
	ttl := drawDuration(t, "ttl")
	var want error
	switch {
	case !m.holds(owner):
		want = driver.ErrGone
	case m.revoked:
		want = driver.ErrRevoked
	default:
		m.extend(ttl)
	}
	s.store.Renew(t.Context(), []driver.Hold{{Name: name, Owner: owner, TTL: ttl}}, func(_ int, v driver.Validity, err error) {
		if !errors.Is(err, want) {
			t.Fatalf("Renew: %v, want %v", err, want)
		}
		if err == nil && !v.Sent.Add(v.TTL).Equal(m.expires) {
			t.Fatalf("valid until %v, want %v", v.Sent.Add(v.TTL), m.expires)
		}
	})
}

func (s *machine) Release(t *rapid.T) {
	name, m, owner := s.draw(t)
	minHold := time.Duration(rapid.IntRange(0, 3).Draw(t, "minHold")) * time.Second
	rel, err := s.store.Release(t.Context(), driver.Hold{Name: name, Owner: owner, Rest: minHold})
	want := driver.Released{Freed: m.holds(owner), Token: m.token}
	if err != nil || rel != want {
		t.Fatalf("Release: %+v, %v; want %+v", rel, err, want)
	}
	if want.Freed {
		m.endHold(minHold)
	}
}

func (s *machine) Break(t *rapid.T) {
	name, m, owner := s.draw(t)
	token := m.token + rapid.Int64Range(-1, 0).Draw(t, "off")
	now := rapid.Bool().Draw(t, "now")
	var want error
	if m.owner != owner || m.token != token {
		want = driver.ErrGone
	}
	if err := s.store.Break(t.Context(), name, owner, token, now); !errors.Is(err, want) {
		t.Fatalf("Break: %v, want %v", err, want)
	}
	switch {
	case want != nil:
	case now:
		m.endHold(0)
	default:
		m.revoked = true
	}
}

func (s *machine) Sleep(t *rapid.T) { <-time.After(drawDuration(t, "time") / 2) }

// Check compares the result of Inspect with the models.
func (s *machine) Check(t *rapid.T) {
	var want, got []string
	for _, name := range []string{"x", "y"} {
		if m := s.names[name]; m != nil {
			if m.expire(); m.owner != "" {
				want = append(want, fmt.Sprint(name, m.owner, m.token, time.Until(m.expires), m.tombstone, m.revoked))
			}
		}
	}
	hs, err := s.store.Inspect(t.Context(), "")
	if err != nil {
		t.Fatalf("Inspect: %v", err)
	}
	for _, h := range hs {
		got = append(got, fmt.Sprint(h.Name, h.Owner, h.Token, h.Left, h.Resting, h.Revoked))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("Inspect = %v, want %v", got, want)
	}
}

// noDeadline hides T.Deadline, which must not be called in a synctest bubble.
type noDeadline struct{ testing.TB }

func TestModel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(noDeadline{t}, func(t *rapid.T) {
			s := &machine{store: memstore.NewServer().Store(), names: map[string]*model{}}
			t.Repeat(map[string]func(*rapid.T){
				"Try": s.Try, "Renew": s.Renew, "Release": s.Release, "Break": s.Break, "Sleep": s.Sleep, "": s.Check,
			})
		})
	})
}
