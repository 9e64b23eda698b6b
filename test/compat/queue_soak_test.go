//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// pastShortLife is longer than a ticket or a reservation of a few seconds, and shorter than
// the 10 s after which a hold with the default TTL is renewed.
const pastShortLife = 7 * time.Second

// forQueues runs test on each store for each kind of lock that takes a ticket, with the latest
// release as a and the current command as b, and the reverse. The flags make a run exclude
// all others.
func forQueues(t *testing.T, kinds []storeKind, test func(t *testing.T, a, b cli, flags string)) {
	t.Parallel()
	old, now := latest.command(t), currentCommand(t)
	for flags, needs := range map[string]feature{"--fair": queues, "--write": readWrite, "--limit=1": semaphores} {
		for _, kind := range withFeature(kinds, needs) {
			for name, bins := range map[string][2]string{"release-first": {old, now}, "current-first": {now, old}} {
				t.Run(fmt.Sprintf("%s/%s/%s", kind.name, needs, name), func(t *testing.T) {
					t.Parallel()
					url := kind.url(t)
					test(t, cli{bins[0], url}, cli{bins[1], url}, flags+" --ttl 30s")
				})
			}
		}
	}
}

// The versions may give their tickets and reservations different lives. Each waiter keeps its
// place through a long wait, and the lock that the other version hands to it.
func TestMixedQueue(t *testing.T) {
	forQueues(t, storeKinds, func(t *testing.T, a, b cli, flags string) {
		runs := []*process{a.hold(t, "job", flags)}
		for _, c := range []cli{b, a, b} {
			runs = append(runs, c.enqueue(t, "job", flags))
		}
		for i, p := range runs {
			p.event(t, "started")
			if i < 2 {
				time.Sleep(pastShortLife)
			}
			for _, later := range runs[i+1:] {
				if find(later.objects(t), "event", "acquired") != nil {
					t.Fatalf("a later run got the lock during turn %d", i)
				}
			}
			p.release(t)
		}
	})
}

// A waiter that is cut off just after a hand-off cannot renew. Its job must end before the
// term that the other version has granted.
func TestMixedGranteeIsCutOff(t *testing.T) {
	forQueues(t, []storeKind{hashKind, stringKind, etcdKind}, func(t *testing.T, a, b cli, flags string) {
		flags += " --ttl 15s"
		u, err := url.Parse(b.url)
		must(t, err)
		link := servertest.NewLink(t, u.Host)
		holder := a.hold(t, "job", flags)
		grantee := cli{b.bin, link.URL(b.url)}.enqueue(t, "job", flags)
		holder.release(t)
		job := fmt.Sprint(int(grantee.event(t, "started")["pid"].(float64)))
		link.DropRequests()
		link.DropReplies()
		a.run(t, 0, "run "+flags+" job -- sh -c", `! kill -0 "$0"`, job)
		grantee.event(t, "lost")
	})
}
