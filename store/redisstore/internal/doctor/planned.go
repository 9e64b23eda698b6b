package doctor

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// This file checks whether SENTINEL FAILOVER is safe for the client.

const (
	plannedCheck = "planned-failover"
	plannedRisk  = "After SENTINEL FAILOVER, the old master takes writes for some seconds, and they are lost. " +
		"Leases can end, a lock can stay held for its TTL, and two clients can hold the same lock."
)

// checkAnnouncements checks that the client would hear of a failover from each sentinel.
func (d *Doctor) checkAnnouncements(surveys []survey, master *snapshot) (findings []driver.Finding) {
	procedure, copyRisk := master.safeFailover(), master.fullCopyRisk()
	risk := plannedRisk + " To avoid that, " + procedure + "."
	if copyRisk != "" {
		risk = plannedRisk + " Also, " + copyRisk + ". To avoid both, " + procedure + "."
	}
	for _, s := range surveys {
		f := driver.Finding{Check: plannedCheck, Severity: driver.Warning, Node: s.addr, Risk: risk}
		missing := s.missingPermissions()
		switch {
		case s.err != nil:
			f.Found = "cannot listen for the sentinel's failovers: " + s.err.Error()
			f.Remedy = "Make the sentinel reachable with the URL's settings, or send SENTINEL FAILOVER to another one."
		case len(missing) > 0:
			f.Found = "the sentinel's ACL hides a part of its failovers from user " + d.Sentinels.User
			f.Remedy, f.Settings = sentinelGrantRemedy, aclGrant(d.Sentinels.User, missing)
		default:
			continue
		}
		findings = append(findings, f)
	}
	if len(findings) > 0 {
		return findings
	}
	found := "this client pauses for SENTINEL FAILOVER; for those that do not, " + procedure
	if copyRisk != "" {
		found = copyRisk + "; " + procedure
	}
	return []driver.Finding{{Check: plannedCheck, Severity: driver.Fine, Found: found}}
}

// missingPermissions leaves out SENTINEL MYID, which only saves connections.
func (s survey) missingPermissions() (missing []string) {
	for _, name := range s.Hidden {
		if name != "myid" {
			missing = append(missing, "+sentinel|"+name)
		}
	}
	if len(s.Refused) > 0 {
		missing = append(missing, "+subscribe", "allchannels")
	}
	return missing
}

// checkUnannounced warns if sentinels watch a master that the client reaches without knowing them.
func (s *snapshot) checkUnannounced() []driver.Finding {
	if !s.watched {
		return nil
	}
	procedure := s.safeFailover()
	f := driver.Finding{
		Check: plannedCheck, Severity: driver.Warning, Risk: plannedRisk,
		Found:  "sentinels watch this server, but the client cannot hear when they begin a failover",
		Remedy: "Open the client from a redis+sentinel:// URL. Otherwise, " + procedure + ".",
	}
	if copyRisk := s.fullCopyRisk(); copyRisk != "" {
		f.Risk += " Also, " + copyRisk + "."
		f.Remedy = "To avoid both, " + procedure + "."
	}
	return []driver.Finding{f}
}

// fullCopyRisk names the settings with which renewals need a replica, and is empty if there are none.
// After a plain SENTINEL FAILOVER, the new master has no replica until one has loaded a full copy.
func (s *snapshot) fullCopyRisk() string {
	var settings []string
	_, counted := s.info["min_slaves_good_slaves"] // INFO has this field only if the setting is in force.
	if counted {
		settings = append(settings, strings.TrimSpace("min-replicas-to-write "+s.config["min-replicas-to-write"]))
	}
	if s.requiredReplicas > 0 {
		settings = append(settings, fmt.Sprintf("replicas=%d", s.requiredReplicas))
	}
	if len(settings) == 0 {
		return ""
	}
	return "with " + strings.Join(settings, " and ") + ", a plain SENTINEL FAILOVER stops all renewals until a replica has loaded a full copy"
}

// safeFailover returns the procedure that protects every client of this server.
func (s *snapshot) safeFailover() string {
	const script = "fail over with sentinel-failover.sh, as docs/stores/sentinel.md describes"
	if strings.HasPrefix(s.info["redis_version"], "6.0.") {
		return "upgrade to Redis 6.2, and then " + script
	}
	return script
}
