package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/listing"
)

// A Query selects and orders locks.
type Query struct {
	Text       string // part of a name, or of a holder's host, program, label, owner or fingerprint
	Sort       string // a key of orders
	Descending bool
}

var orders = map[string]func(a, b *Lock) int{
	"name":    byName,
	"kind":    func(a, b *Lock) int { return strings.Compare(listing.Kind(a.Kind()), listing.Kind(b.Kind())) },
	"holder":  func(a, b *Lock) int { return strings.Compare(a.holderName(), b.holderName()) },
	"age":     func(a, b *Lock) int { return cmp.Compare(a.age(), b.age()) },
	"left":    func(a, b *Lock) int { return cmp.Compare(a.left(), b.left()) },
	"waiters": func(a, b *Lock) int { return cmp.Compare(a.Waiters, b.Waiters) },
}

// ParseQuery reads the parameters q and sort.
func ParseQuery(v url.Values) (Query, error) {
	q := Query{Text: v.Get("q")}
	q.Sort, q.Descending = strings.CutPrefix(cmp.Or(v.Get("sort"), "name"), "-")
	if orders[q.Sort] == nil {
		return q, fmt.Errorf("unknown sort order %.40q; use name, kind, holder, age, left or waiters, with a leading - to reverse it", v.Get("sort"))
	}
	return q, nil
}

// Values is the inverse of ParseQuery.
func (q Query) Values() url.Values {
	v := make(url.Values)
	if q.Text != "" {
		v.Set("q", q.Text)
	}
	if q.Descending {
		v.Set("sort", "-"+q.Sort)
	} else if q.Sort != "name" {
		v.Set("sort", q.Sort)
	}
	return v
}

// Search returns the locks that match q. A lock whose name is q.Text comes first, and is found
// even if s does not list it. The error says why such a lock may be missing.
func (r *Reader) Search(ctx context.Context, s *Snapshot, q Query) (found []*Lock, err error) {
	text := strings.ToLower(strings.TrimSpace(q.Text))
	for _, l := range s.Locks {
		if l.Name != q.Text && l.matches(text) {
			found = append(found, l)
		}
	}
	order := orders[q.Sort]
	slices.SortFunc(found, func(a, b *Lock) int {
		if q.Descending {
			return cmp.Or(order(b, a), byName(a, b))
		}
		return cmp.Or(order(a, b), byName(a, b))
	})
	if q.Text == "" {
		return found, nil
	}
	exact, err := r.Lock(ctx, s, q.Text)
	if exact.Kind() != "" {
		found = slices.Insert(found, 0, exact)
	}
	notALock := errors.Is(err, holdfast.ErrInvalid) || errors.Is(err, holdfast.ErrKind)
	if notALock || s.Err != nil { // the latter is reported with s
		err = nil
	}
	return found, err
}

func (l *Lock) matches(lower string) bool {
	has := func(s string) bool { return strings.Contains(strings.ToLower(s), lower) }
	return lower == "" || has(l.Name) || slices.ContainsFunc(l.Holds, func(h holdfast.Holder) bool {
		return has(h.Host) || has(h.Program) || has(h.Label) || h.Owner == lower || h.Fingerprint == lower
	})
}

func byName(a, b *Lock) int { return strings.Compare(a.Name, b.Name) }

func (l *Lock) holderName() string {
	if len(l.Holds) == 0 {
		return ""
	}
	return cmp.Or(l.Holds[0].Label, l.Holds[0].Program, l.Holds[0].Owner)
}

func (l *Lock) age() time.Duration {
	if l.Since.IsZero() {
		return -1
	}
	return l.ReadAt.Sub(l.Since)
}

func (l *Lock) left() time.Duration {
	if l.Until.IsZero() {
		return math.MaxInt64
	}
	return l.Until.Sub(l.ReadAt)
}
