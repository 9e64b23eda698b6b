package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// A Query selects and orders locks.
type Query struct {
	Text       string
	Kind       string // one of listing.Kinds, or empty
	State      string // the name of one of States, or empty
	Sort       string // a key of orders
	Descending bool
}

// ByProblem is the default order of pages.
const ByProblem = "problem"

var orders = map[string]func(a, b *Lock) int{
	ByProblem: byProblem,
	"name":    byName,
	"kind":    func(a, b *Lock) int { return strings.Compare(listing.Kind(a.Kind()), listing.Kind(b.Kind())) },
	"holder":  func(a, b *Lock) int { return strings.Compare(a.holderName(), b.holderName()) },
	"age":     func(a, b *Lock) int { return cmp.Compare(a.age(), b.age()) },
	"left":    func(a, b *Lock) int { return cmp.Compare(a.left(), b.left()) },
	"waiters": func(a, b *Lock) int { return cmp.Compare(a.Waiters, b.Waiters) },
}

// ParseQuery reads the parameters q, kind, state and sort.
func ParseQuery(v url.Values, defaultSort string) (Query, error) {
	q := Query{Text: v.Get("q"), Kind: listing.Kind(v.Get("kind")), State: v.Get("state")}
	q.Sort, q.Descending = strings.CutPrefix(cmp.Or(v.Get("sort"), defaultSort), "-")
	if orders[q.Sort] == nil {
		return q, fmt.Errorf("unknown sort order %.40q; use name, kind, holder, age, left, waiters or problem, with a leading - to reverse it", v.Get("sort"))
	}
	return q, cmp.Or(checkChoice("kind", q.Kind, listing.Kinds), checkChoice("state", q.State, stateNames()))
}

func checkChoice(name, value string, choices []string) error {
	if value == "" || slices.Contains(choices, value) {
		return nil
	}
	return fmt.Errorf("unknown %s %.40q; use one of %s", name, value, strings.Join(choices, ", "))
}

// Values returns the parameters of the page for q.
func (q Query) Values() url.Values {
	v := url.Values{"q": {q.Text}, "kind": {q.Kind}, "state": {q.State}}
	maps.DeleteFunc(v, func(_ string, values []string) bool { return values[0] == "" })
	if q.Descending {
		v.Set("sort", "-"+q.Sort)
	} else if q.Sort != ByProblem {
		v.Set("sort", q.Sort)
	}
	return v
}

// admits applies the filters.
func (q Query) admits(l *Lock) bool {
	return (q.Kind == "" || l.hasKind(q.Kind)) && (q.State == "" || l.inState(q.State))
}

// Search returns the locks that match q. A lock whose name is q.Text comes first, and is found
// even if s does not list it. The error says why such a lock may be missing.
func (r *Reader) Search(ctx context.Context, s *Snapshot, q Query) (found []*Lock, err error) {
	text := newMatcher(q.Text)
	for _, l := range s.Locks {
		if l.Name != q.Text && q.admits(l) && text.lock(l) {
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
	if exact.Kind() != "" && q.admits(exact) {
		found = slices.Insert(found, 0, exact)
	}
	notALock := errors.Is(err, holdfast.ErrInvalid) || errors.Is(err, holdfast.ErrKind)
	if notALock || s.Err != nil { // the latter is reported with s
		err = nil
	}
	return found, err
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
