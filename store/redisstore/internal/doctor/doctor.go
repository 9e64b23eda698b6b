// Package doctor checks whether a Redis deployment is safe for locks. It takes a snapshot
// of each master's state, evaluates the snapshots, and probes the user's ACL permissions
// on keys that do not exist. The checks are listed in docs/reference/json.md.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/sentinel"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A Doctor diagnoses the deployment of one store.
type Doctor struct {
	Client    dial.Client
	Transport *transport.Transport
	Timeout   time.Duration // for each request

	Keys        keyspace.Keys
	Scripts     *script.Set
	HashLayout  bool
	Replicas    int                // number of replicas that must acknowledge a grant
	PublishMode func() pubsub.Mode // valid after a handshake
	Sentinels   sentinel.Config    // zero unless the URL names sentinels

	ShortCounters  bool // no option sets the TTL of token counters
	NoPause        bool // the store grants locks at once after a restart
	AcceptEviction bool // the store grants locks on a server that may evict any key
}

// Diagnose runs all checks. It fails only if it cannot examine any master.
func (d *Doctor) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	masters, err := d.Transport.Masters(ctx, d.Timeout)
	if err != nil {
		return nil, err
	}
	if len(masters) == 0 {
		return nil, fmt.Errorf("%w: the cluster has no slots; create it with redis-cli --cluster create", driver.ErrUnavailable)
	}
	var findings []driver.Finding
	var examined []*snapshot
	failed := 0
	for _, m := range masters {
		snapshots, err := d.takeSnapshots(ctx, m)
		if err == nil && snapshots[0].info["role"] == "slave" {
			// Masters purges only idle connections to a former master, so one may have escaped.
			if _, err = d.Transport.Masters(ctx, d.Timeout); err == nil {
				snapshots, err = d.takeSnapshots(ctx, m)
			}
		}
		examined = append(examined, snapshots...)
		if err == nil {
			continue
		}
		if failed++; failed == len(masters) {
			return nil, err
		}
		findings = append(findings, driver.Finding{
			Check: "server", Severity: driver.Critical, Node: m.Addr, Found: "the server does not respond: " + err.Error(),
			Risk:   "Its locks cannot be acquired, and current leases end at their deadlines.",
			Remedy: "Start the server or promote a replica.",
		})
	}
	fewest := fewestReplicas(examined)
	for _, s := range examined {
		s.fewestReplicas = fewest
		findings = append(findings, s.findings()...)
	}
	sample := examined[len(examined)-1]
	findings = append(findings, checkClusterFailoverTime(examined)...)
	findings = append(findings, d.checkSentinels(ctx, sample)...)
	findings = append(findings, d.checkCounters(ctx)...)
	return append(findings, d.checkPermissions(ctx, sample)...), nil
}

// findings runs the checks that need only the snapshot.
func (s *snapshot) findings() []driver.Finding {
	var findings []driver.Finding
	if len(s.info) > 0 {
		findings = slices.Concat(
			s.checkServer(), s.checkProxy(), s.checkMultiMaster(), s.checkEviction(), s.checkMemory(),
			s.checkPersistence(), s.checkFlushes(), s.checkCluster(), s.checkReplicas(), s.checkTokens(),
		)
	}
	findings = slices.Concat(findings, s.checkPause(), s.checkConnections(), s.checkSlowLog(), s.checkScriptTime(), s.checkClock(), s.skippedChecks())
	for i, f := range findings {
		f.Node = s.node
		findings[i] = s.fitRemedy(f)
	}
	return append(findings, s.checkReplicaSettings()...)
}

// skippedChecks reports the checks whose commands were refused. It does not
// suggest granting CONFIG GET or SLOWLOG GET, because they can expose secrets.
func (s *snapshot) skippedChecks() []driver.Finding {
	var findings []driver.Finding
	if len(s.info) == 0 {
		f := driver.Finding{
			Check: "info", Severity: driver.Unchecked,
			Found:  "cannot check version, memory, eviction, persistence and replicas: INFO is refused",
			Risk:   unseenRestartRisk + " " + clockTokensRisk,
			Remedy: s.onEveryServer("Grant the permission:"), Settings: aclGrant(s.user, []string{"+info"}),
		}
		if s.unknown["info"] {
			f.Remedy, f.Settings = lookUpRemedy, nil
		}
		findings = append(findings, f)
	}
	var skipped, denied []string
	if len(s.config) == 0 {
		skipped = append(skipped, "save, appendfsync, min-replicas-to-write and timeout")
		denied = append(denied, "CONFIG GET")
	}
	if s.slowLogDenied {
		skipped = append(skipped, "the slow log")
		denied = append(denied, "SLOWLOG GET")
	}
	if len(skipped) == 0 {
		return findings
	}
	commands, cause, remedy := strings.Join(denied, " and "), "", lookUpRemedy
	switch {
	case len(s.shards) > 1:
		cause = "it is unknown which shard answers " + commands
	case s.unknown["config"], s.unknown["slowlog"]:
		cause = "the server or a proxy refuses " + commands
	default:
		cause = "user " + s.user + " may not use " + commands
		remedy = "Run the checks as a Redis administrator. A managed service shows its settings in its console."
	}
	return append(findings, driver.Finding{
		Check: "settings", Severity: driver.Unchecked,
		Found: fmt.Sprintf("cannot check %s: %s", strings.Join(skipped, ", or "), cause), Remedy: remedy,
	})
}

const lookUpRemedy = "Look this up on the server itself, or in the console of a managed service."

// notReported is the result of a check whose fields are missing from INFO.
func notReported(check, what string) []driver.Finding {
	return []driver.Finding{{Check: check, Severity: driver.Unchecked, Found: "the server does not report " + what, Remedy: lookUpRemedy}}
}
