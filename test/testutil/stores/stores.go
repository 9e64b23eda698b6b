// Package stores is the list of stores for tests that run on every store.
//
// A test ranges over [All], or selects stores by a [Trait], so a new store joins it with a
// row in list.go or list_soak.go. A test that needs more of each store than a URL, such as
// its own faults, keeps its own list and calls [CheckCovered].
package stores

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// A Store is a kind of store, with the ways to start it.
type Store struct {
	Name string // of subtests; for the stores in All, it is also the scheme of the URL

	base   string // the name by which STORE selects it, if not Name
	traits Trait
	start  func(tb testing.TB, password string) Deployment
	share  func(testing.TB) string // nil if each test needs its own servers
}

// A Trait is a property by which tests select stores.
type Trait uint

const (
	// Embedded means that the store has no server.
	Embedded Trait = 1 << iota
	// Handoff means that the store has both direct and local hand-off.
	Handoff
	// Polling means that waiters poll, and that only fair calls take tickets.
	Polling
	// Quorum means that the store has no queue, and no kinds but mutexes and elections.
	Quorum
	// Conditional means that the store is a backend of kvstore, so writes are scarce.
	Conditional
)

// A Deployment is an empty store whose servers belong to one test.
type Deployment struct {
	URL     string
	Servers []Server // those that the URL names

	another func(testing.TB) string // nil if the servers have room for only one store
}

// Link returns a URL that reaches each server through a link of its own.
func (d Deployment) Link(tb testing.TB) (url string, links []*servertest.Link) {
	var pairs []string
	for _, server := range d.Servers {
		link := servertest.NewLink(tb, server.Addr())
		links, pairs = append(links, link), append(pairs, server.Addr(), link.Addr())
	}
	return strings.NewReplacer(pairs...).Replace(d.URL), links
}

// A Server is a process of a deployment.
type Server interface {
	Addr() string
	Kill()
	Freeze()
	Thaw()
}

// All returns the [Selected] stores that processes can share.
func All() []Store {
	return slices.DeleteFunc(slices.Clone(all), func(s Store) bool { return !Selected(s.Name) })
}

// With returns the stores that have the trait.
func With(t Trait) []Store {
	return slices.DeleteFunc(All(), func(s Store) bool { return !s.Has(t) })
}

// Without returns the stores that lack the trait.
func Without(t Trait) []Store {
	return slices.DeleteFunc(All(), func(s Store) bool { return s.Has(t) })
}

// Named returns one of [All]. It panics if the name is unknown.
func Named(name string) Store {
	for _, s := range all {
		if s.Name == name {
			s.base = name
			return s
		}
	}
	panic("stores: unknown store " + name)
}

// Has reports whether the store has the trait.
func (s Store) Has(t Trait) bool { return s.traits&t != 0 }

// URL returns the URL of an empty store. Its server may be shared with other tests.
func (s Store) URL(tb testing.TB) string {
	tb.Helper()
	SkipUnlessSelected(tb, cmp.Or(s.base, s.Name))
	if s.share == nil {
		return s.Start(tb).URL
	}
	return s.share(tb)
}

// Start starts servers that the test may kill. They are killed when the test ends.
func (s Store) Start(tb testing.TB) Deployment {
	tb.Helper()
	return s.StartWithPassword(tb, "")
}

// Beside returns another empty store, on the servers of d if they can keep the two apart.
func (s Store) Beside(tb testing.TB, d Deployment) Deployment {
	tb.Helper()
	if d.another == nil {
		return s.Start(tb)
	}
	d.URL = d.another(tb)
	return d
}

// StartWithPassword is like Start, but any servers require the password, and the URL has it.
func (s Store) StartWithPassword(tb testing.TB, password string) Deployment {
	tb.Helper()
	SkipUnlessSelected(tb, cmp.Or(s.base, s.Name))
	return s.start(tb, password)
}

// Variant returns the store under another name, with params added to the query of its URLs.
func (s Store) Variant(name, params string) Store {
	extend := func(url string) string {
		if strings.Contains(url, "?") {
			return url + "&" + params
		}
		return url + "?" + params
	}
	return Store{
		Name: name, base: cmp.Or(s.base, s.Name), traits: s.traits,
		start: func(tb testing.TB, password string) Deployment {
			d := s.start(tb, password)
			d.URL, d.another = extend(d.URL), nil
			return d
		},
		share: func(tb testing.TB) string { return extend(s.URL(tb)) },
	}
}

// CheckCovered fails the test unless each of [All] is either in a test's own list of names,
// or has a reason for its absence.
func CheckCovered(tb testing.TB, names []string, reasons map[string]string) {
	tb.Helper()
	for _, s := range all {
		switch covered, reason := slices.Contains(names, s.Name), reasons[s.Name]; {
		case !covered && reason == "":
			tb.Errorf("these tests do not run on %s; add it, or give a reason", s.Name)
		case covered && reason != "":
			tb.Errorf("these tests run on %s; remove the reason for its absence", s.Name)
		}
	}
}
