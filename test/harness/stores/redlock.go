package stores

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

var redlock = Store{
	Name: "redlock", traits: Quorum | Volatile,
	Bounds:         Bounds{DeadWaiter: time.Second, IdleGoroutines: 20, Slowdown: 3},
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "use redlocks://",
	SecretFiles:    []SecretFile{passwordFile},
	Exempt: map[string]string{
		"B177ForeignOwner":                  "a hash with such a field is other data, and no lock",
		"ErasedMinimumHoldKeepsNobodyOut":   "the quarantine keeps all clients out",
		"HolderAfterMinimumHoldIsProtected": "the quarantine keeps all clients out",
		"FailedWaiters":                     "the store has no queue",
	},

	start: startRedlock, erase: flush, refuse: demandReplica, rotate: rotatePassword(changeRedisPassword),
	faults: redisFaults(quarantined).with(faults{
		// In place of a failover, a quorum has one server that restarts, or that dies.
		Planned:      on(quarantined, func(_ testing.TB, d Deployment) { crash(d.Servers[:1], time.Second) }),
		Unplanned:    on(quarantined, func(_ testing.TB, d Deployment) { d.Servers[0].Kill() }),
		MissingPeers: Trial{Finding: "1 of 3"}.on(single, killMajority),
		// The default limit on the TTL would make each quarantine last five and a half minutes.
		RollingRestart: on(Options{Defaults: true, MaxTTL: 30 * time.Second}, restartQuorum),
	}),
	lacks: because(map[string][]Fault{
		"the servers are independent of each other": {StaleServer, KilledLeader, FrozenLeader, Switchover},
		"its servers must restart one at a time":    {CleanRestart, Downtime},
	}),
}

var quarantined = Options{Quarantine: true, MaxTTL: time.Hour}

// restartQuorum restarts each server when the doctor reports that the one before votes again.
func restartQuorum(tb testing.TB, d Deployment) {
	doctor := d.Client(tb, nil)
	for i, s := range d.Servers {
		if i > 0 {
			testutil.Eventually(tb, "the quarantine has ended", func() bool {
				time.Sleep(time.Second)
				findings, err := doctor.Diagnose(tb.Context())
				return err == nil && !strings.Contains(fmt.Sprint(findings), "is in quarantine")
			})
		}
		restart(s, 0)
	}
}

func startRedlock(tb testing.TB, o Options) Deployment {
	d := deployRedis(o, url.URL{Scheme: "redlock"}, redistest.StartSeveral(tb, redisSpec(o), 3)...)
	if o.MaxTTL > 0 {
		d = d.WithParam("max_ttl=" + o.MaxTTL.String())
	}
	if !o.Quarantine && !o.Defaults {
		return d.WithParam("quarantine=off") // New servers would otherwise grant nothing.
	}
	d.initialize(tb, &holdfast.InitOptions{NewQuorum: true})
	return d
}
