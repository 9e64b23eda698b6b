package promises

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const (
	recoveryLimit = 5 * time.Second
	window        = 5 * time.Second  // the time over which successes are counted
	watchLimit    = 30 * time.Second // the longest recovery that is measured
)

func TestRecoveryInVirtualTime(t *testing.T) {
	for _, s := range stores.Virtual() {
		for _, fault := range stores.Outages {
			if s.Can(fault) {
				t.Run(s.Name+"/"+string(fault), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { t.Log(everyClientRecovers(t, s.Prepare(t, fault))) })
				})
			}
		}
	}
}

// A verdict is the result of a trial.
type verdict struct {
	slowest    time.Duration // among the callers without an exemption
	exemptions []string
}

func (v verdict) String() string {
	text := fmt.Sprintf("%.1f", v.slowest.Seconds())
	if v.slowest >= watchLimit {
		text = fmt.Sprintf(">%.0f", watchLimit.Seconds())
	}
	return strings.Join(append([]string{text}, v.exemptions...), " ")
}

// A recovery is a running trial.
type recovery struct {
	*site
	trial          stores.Trial
	callers        []*caller
	idle           []*caller // they make no call during the fault
	began, healthy time.Time // of the fault
}

// Five seconds after the store is healthy again, every client makes progress as it did before.
func everyClientRecovers(t *testing.T, trial stores.Trial) verdict {
	r := &recovery{site: newSite(t, trial.Deployment), trial: trial}
	r.addCallers(0)
	r.addCallers(time.Hour)
	ctx, stop := context.WithCancel(t.Context())
	var running, waking sync.WaitGroup
	defer running.Wait()
	defer stop()
	for _, c := range slices.Concat(r.callers, r.idle) {
		servertest.Check(t, c.warmUp(ctx))
	}
	for _, c := range r.callers {
		running.Go(func() { c.run(ctx) })
	}
	time.Sleep(window)
	r.began = time.Now()
	trial.Inject()
	r.healthy = time.Now()
	audit := newAuditor(r)
	for _, c := range r.idle {
		waking.Go(func() {
			time.Sleep(recoveryLimit)
			for range 8 { // so that it meets every node of a cluster
				c.call(ctx)
			}
		})
	}
	for !r.settled() {
		audit.look(ctx)
		time.Sleep(auditInterval)
	}
	waking.Wait()
	return r.judge()
}

// settled reports whether every caller has kept its pace for a window, or still has an exemption.
func (r *recovery) settled() bool {
	passed := time.Since(r.healthy)
	if passed < recoveryLimit+window {
		return false
	}
	all := true
	for _, c := range r.callers {
		if !c.steady {
			c.back = c.recovered(r.began, r.healthy)
			c.steady = time.Since(c.back) >= window
		}
		all = all && (c.steady || c.exemption.current)
	}
	return all || passed > watchLimit
}

func (r *recovery) judge() (v verdict) {
	exemptions := map[string]bool{}
	check := func(c *caller, recovered time.Time) {
		took := recovered.Sub(r.healthy)
		switch {
		case took <= recoveryLimit:
		case recovered.Sub(c.exemption.seen) <= recoveryLimit:
			exemptions[c.exemption.reason] = true
			r.Logf("%v is exempt: %s", c, c.exemption.reason)
			return
		default:
			r.Errorf("%v had not recovered for %v; %s", c, took.Round(time.Millisecond), c.describe(r.began, r.healthy))
		}
		v.slowest = max(v.slowest, took)
	}
	for _, c := range r.callers {
		check(c, c.back)
	}
	for _, c := range r.idle {
		for _, call := range c.history() {
			if call.err != nil {
				check(c, call.ended.Add(1)) // In virtual time, it can fail at the limit itself.
				break
			}
		}
	}
	v.exemptions = slices.Sorted(maps.Keys(exemptions))
	return v
}
