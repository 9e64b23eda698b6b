package output

import (
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestBlockersOfSemaphore(t *testing.T) {
	heldBy := func(limit, wanted int, permits ...int) Blockers {
		var hs []holdfast.Holder
		for i, n := range permits {
			hs = append(hs, holdfast.Holder{Kind: KindPermit, Owner: string(rune('a' + i)), Permits: n, Limit: limit})
		}
		b := HeldBy(hs...)
		b.Wanted = wanted
		return b
	}
	for want, b := range map[string]Blockers{
		"has 1 of 1 permit in use by client a":                                 heldBy(1, 1, 1),
		"has 3 of 3 permits in use by client a and client b":                   heldBy(3, 2, 2, 1),
		"has 3 of 3 permits in use by client a, client b and client c":         heldBy(3, 1, 1, 1, 1),
		"has 5 of 5 permits in use by client a, client b, client c and 2 more": heldBy(5, 1, 1, 1, 1, 1, 1),
		"has 2 of 3 permits in use by client a, and this run needs 2":          heldBy(3, 2, 2),
		"has 2 permits in use by client a":                                     heldBy(0, 0, 2),
		"has too few free permits":                                             {Holder: new(Holder), Kind: KindPermit},
		"is reserved for its first waiter, client a":                           ReservedFor(holdfast.Waiter{Kind: KindPermit, Owner: "a"}),
	} {
		if got := b.Verb() + " " + b.ForWaiter(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
