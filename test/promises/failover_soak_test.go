//go:build soak && unix

package promises

import (
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The servers have their default timeouts. If those are too long for the default TTL, locks get
// the TTL that the doctor advises.
func TestLeaseSurvivesFailover(t *testing.T) {
	var group stores.Group
	defer group.Wait()
	for _, store := range stores.Topologies() {
		for _, fault := range []stores.Fault{stores.KilledLeader, stores.FrozenLeader} {
			if !store.Can(fault) || store.Has(stores.Encrypted) {
				continue
			}
			group.Run(t, store.Name+"/"+string(fault), func(t *testing.T, started func()) {
				trial := store.Prepare(t, fault)
				started()
				s, ttl := newSite(t, trial.Deployment), defaultTTL
				if trial.TooSlow {
					ttl = advisedTTL(s)
				}
				leaseSurvivesFailover(s, ttl, trial.Inject)
			})
		}
	}
}

func advisedTTL(s *site) time.Duration {
	findings, err := s.client().Diagnose(s.Context())
	advice := regexp.MustCompile(`URL ttl=(\w+)`).FindStringSubmatch(fmt.Sprint(findings))
	if advice == nil {
		s.Fatalf("the doctor advises no TTL: %v, %v", findings, err)
	}
	ttl, err := time.ParseDuration(advice[1])
	servertest.Check(s, err)
	return ttl
}

// leaseSurvivesFailover spreads its holders over the time between two renewals.
func leaseSurvivesFailover(s *site, ttl time.Duration, fault func()) {
	const holders = 10
	var leases []*holdfast.Lease
	for i := range holders {
		k := s.kinds()[i%len(s.kinds())].other(fmt.Sprint(i))
		k.ttl = ttl
		l, err := k.lock(s.Context(), s.client())
		servertest.Check(s, err)
		leases = append(leases, l)
		time.Sleep(ttl / 3 / holders)
	}
	if leases[0].SessionTimeout() > 0 {
		time.Sleep(ttl / 2) // A new session has more time to spare than an old one.
	}
	fault()
	time.Sleep(ttl)
	for _, l := range leases {
		if err := errors.Join(l.Check(), l.Unlock()); err != nil {
			s.Error(err)
		}
	}
}
