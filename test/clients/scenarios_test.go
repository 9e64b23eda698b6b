//go:build unix

package clients

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A scenario has one expected result for Go, Python and Node. Each line of its steps is one of these:
//
//	a1 lock $k => granted $token   sends a request to the actor a for its call 1, and checks the reply
//	b1 lock $k                     does not wait for the reply
//	b1 => granted                  only checks the next reply
//	sh COMMAND => WORDS            runs a command, which must succeed and print those words
//	until COMMAND => WORDS         repeats a command until it does
//	set handle COMMAND             puts a command's output into a variable
//
// The actors a and b are two processes in the language under test, and go, python and node are
// three more. ./actor/actor.go lists the requests and replies. A reply must start with the expected
// words, where _ is any word, x|y is either, and a new variable takes the word in its place. $k and
// $m are unused names, and $pid_a and $log_a are an actor's process and standard error.
type scenario struct {
	name        string
	needs       need
	steps       string
	differences []difference
}

type need uint8

const (
	realTime     need = 1 << iota // it waits for seconds or has a short TTL, so only the soak runs it
	ownActor                      // it stops or ends the actor a
	server                        // on SQLite, the locks of a dead program are always free
	handles                       // the store can detach a lock
	noHandles                     // the store cannot
	privateAgent                  // the actors use connect
)

// A difference replaces a text in the steps for some languages. docs/reference/guarantees.md lists them.
type difference struct{ languages, usual, instead, reason string }

func (sc scenario) stepsFor(t *testing.T, language string) string {
	steps := sc.steps
	for _, d := range sc.differences {
		if d.reason == "" || !strings.Contains(sc.steps, d.usual) {
			t.Errorf("the difference %q needs a reason and a step", d.usual)
		}
		if slices.Contains(strings.Fields(d.languages), language) {
			steps = strings.ReplaceAll(steps, d.usual, d.instead)
		}
	}
	return steps
}

// offered returns the needs that a store and a kind of agent meet.
func offered(store stores.Store, canDetach bool, agent string) need {
	met := ownActor
	for n, ok := range map[need]bool{
		realTime:     testutil.Soak,
		server:       !store.Has(stores.Embedded),
		handles:      canDetach,
		noHandles:    !canDetach,
		privateAgent: agent == "private",
	} {
		if ok {
			met |= n
		}
	}
	return met
}

// The gate runs the quick scenarios on the embedded store, and the soak runs all on those that have every kind.
func TestScenarios(t *testing.T) {
	t.Parallel()
	setups := []string{"go", "python/private", "node/private"}
	if testutil.Soak {
		setups = append(setups, "python/shared", "node/shared")
	}
	for _, store := range stores.Without(stores.Quorum) {
		for _, setup := range setups {
			if testutil.Soak || store.Has(stores.Embedded) {
				language, agent, _ := strings.Cut(setup, "/")
				t.Run(store.Name+"/"+setup, func(t *testing.T) { playScenarios(t, store, language, agent) })
			}
		}
	}
}

// playScenarios runs all scenarios at once, because they mostly wait, and lets them share their actors.
func playScenarios(t *testing.T, store stores.Store, language, agent string) {
	s := newSite(t, store.Name)
	met := offered(store, admin.Of(s.client()).CanDetach(), agent)
	common := s.newCast(language, agent)
	common["a"]() // A start could take too long between two steps.
	common["b"]()
	var plays sync.WaitGroup
	defer plays.Wait()
	for _, sc := range scenarios {
		if sc.needs&^met != 0 {
			continue
		}
		plays.Go(func() {
			t.Run(sc.name, func(t *testing.T) {
				own, actors := &site{T: t, dir: t.TempDir(), url: s.url, env: s.env}, maps.Clone(common)
				if sc.needs&ownActor != 0 {
					actors["a"] = own.newCast(language, agent)["a"]
				}
				own.newPlay(actors).perform(sc.stepsFor(t, language))
			})
		})
	}
}
