package drillcmd

import (
	"fmt"
	"time"
)

// recoveryLimit is the time after which the guarantees expect progress from a healthy store.
const recoveryLimit = 5 * time.Second

// A plan has the names and the pace of a drill. The help states its load.
type plan struct {
	store    string // as Client.Store returns it
	prefix   string
	ttl      time.Duration
	holders  int           // the clients that keep leases
	beat     time.Duration // the unit of the workers' pace
	busyHold time.Duration // the length of a turn on the busy name
	visit    time.Duration // how often a client connects anew
	slow     time.Duration // a request that takes longer is an interruption

	triples []triple
	busy    string // all holders contend for it
	visited string // each new client locks it once
}

// A triple has one name for each sort of lease. In a Redis Cluster, they share a slot.
type triple struct {
	long  string // held throughout, so it depends on renewals
	young string // granted again and again, so a lagging replica lacks it
	pulse string // locked and unlocked at each beat, so it shows an interruption
}

// slotTags are hash tags whose slots are near the middle of each eighth of a Redis Cluster.
var slotTags = []string{"{29}", "{50}", "{28}", "{51}", "{27}", "{52}", "{26}", "{53}"}

// newPlan returns the plan for a store of the type that Client.Store returns.
func newPlan(store, prefix string, ttl time.Duration) plan {
	p := plan{ttl: ttl, holders: 4, beat: time.Second, busyHold: 200 * time.Millisecond, visit: time.Second, slow: time.Second}
	tags := make([]string, len(slotTags))
	switch store {
	case "redis":
		tags = slotTags
	case "kubernetes", "s3", "mongodb": // Their services charge for requests, or throttle them.
		p = plan{ttl: ttl, holders: 2, beat: 2 * time.Second, busyHold: 4 * time.Second, visit: 10 * time.Second, slow: 2 * time.Second}
		tags = tags[:2]
	}
	p.store = store
	p.prefix = prefix
	count := 0
	next := func(tag string) string {
		count++
		return fmt.Sprintf("%s:%d%s", prefix, count, tag)
	}
	for _, tag := range tags {
		p.triples = append(p.triples, triple{long: next(tag), young: next(tag), pulse: next(tag)})
	}
	p.busy = next("")
	p.visited = next("")
	return p
}

func (p plan) names() (names []string) {
	for _, l := range p.triples {
		names = append(names, l.long, l.young, l.pulse)
	}
	return append(names, p.busy, p.visited)
}

// quiet is the time without trouble that ends an interruption. Each pulse has a turn in it.
func (p plan) quiet() time.Duration { return 2 * p.beat }

// settle is the time after an interruption in which its consequences show.
func (p plan) settle() time.Duration { return recoveryLimit + 3*p.beat }

// settleLimit is how long a drill may go on after its end, to see those consequences.
func (p plan) settleLimit() time.Duration { return p.settle() + recoveryLimit }
