package doctor

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// This file checks whether SENTINEL FAILOVER is safe for the client.

const (
	plannedCheck = "planned-failover"
	plannedRisk  = "After SENTINEL FAILOVER, the old master takes writes for some seconds, and they are lost. " +
		"Leases can end, a lock can stay held for its TTL, and two clients can hold the same lock."
)

// checkAnnouncements checks that the client would hear of a failover from each sentinel.
func (d *Doctor) checkAnnouncements(surveys []survey, master *snapshot) (findings []driver.Finding) {
	procedure := master.safeFailover(d.Sentinels.Name)
	for _, s := range surveys {
		f := driver.Finding{Check: plannedCheck, Severity: driver.Warning, Node: s.addr, Risk: plannedRisk + " To avoid that, " + procedure + "."}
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
	return []driver.Finding{{
		Check: plannedCheck, Severity: driver.Warning, Risk: plannedRisk,
		Found:  "sentinels watch this server, but the client cannot hear when they begin a failover",
		Remedy: "Open the client from a redis+sentinel:// URL. Otherwise, " + s.safeFailover("NAME") + ".",
	}}
}

// safeFailover returns the procedure that protects every client of this server.
func (s *snapshot) safeFailover(name string) string {
	valkey, redis := s.info["valkey_version"], s.info["redis_version"]
	paused := fmt.Sprintf("send CLIENT PAUSE 22000 WRITE to the master before SENTINEL FAILOVER %s", name)
	switch {
	case valkey != "" && !serverinfo.Older(valkey, "9.0"):
		return fmt.Sprintf("fail over with SENTINEL FAILOVER %s COORDINATED", name)
	case strings.HasPrefix(redis, "6.0."):
		return "upgrade to Redis 6.2, and then " + paused
	}
	return paused
}
