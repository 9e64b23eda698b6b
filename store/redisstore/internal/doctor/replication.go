package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// inCluster reports whether the server is part of a Redis Cluster. INFO is not enough,
// because some proxies claim to be a cluster whatever is behind them.
func (s *snapshot) inCluster() bool {
	claimed := s.info["cluster_enabled"] == "1" || s.info.Mode() == "cluster"
	return claimed && (s.viaCluster || s.redirects || len(s.clusterInfo) > 0)
}

// checkCluster checks that a Redis Cluster serves all slots.
func (s *snapshot) checkCluster() []driver.Finding {
	f := driver.Finding{Check: "cluster", Severity: driver.Critical}
	slots, served := s.clusterInfo.Int("cluster_slots_assigned"), s.clusterInfo.Int("cluster_slots_ok")
	switch {
	case !s.inCluster():
		return nil
	case s.redirects && !s.viaCluster && !s.proxied:
		f.Found = "the server is a Redis Cluster node, but the store is configured for a standalone server"
		f.Risk = "Most locks are refused because they belong to other nodes."
		f.Remedy, f.Settings = "Connect to it as a cluster:", []driver.Setting{{Where: "--store", Line: "redis+cluster://" + cmp.Or(s.addr, "HOST:PORT")}}
	case len(s.clusterInfo) == 0:
		f.Severity, f.Found = driver.Unchecked, "cannot check the cluster's state: CLUSTER INFO is refused"
		f.Remedy, f.Settings = "Grant the permission:", aclGrant(s.user, []string{"+cluster|info"})
	case s.clusterInfo["cluster_state"] == "ok" && served == 16384:
		f.Severity, f.Found = driver.Fine, "all slots are served"
	default:
		f.Found = fmt.Sprintf("the cluster's state is %s: %d of 16384 slots are assigned, %d are served", s.clusterInfo["cluster_state"], slots, served)
		f.Risk = "Locks in the other slots are refused. With cluster-require-full-coverage, all locks are refused."
		f.Remedy, f.Settings = "Start the nodes that are down. To find the missing slots:", []driver.Setting{{Where: "shell", Line: "redis-cli --cluster check HOST:PORT"}}
	}
	return []driver.Finding{f}
}

const nodeTimeoutSetting = "cluster-node-timeout"

// checkClusterFailoverTime takes the longest setting, because any master may have to report the failure.
func checkClusterFailoverTime(masters []*snapshot) []driver.Finding {
	if !slices.ContainsFunc(masters, (*snapshot).inCluster) {
		return nil
	}
	const usual = 15 * time.Second
	var longest time.Duration
	for _, s := range masters {
		longest = max(longest, time.Duration(s.config.Int(nodeTimeoutSetting))*time.Millisecond)
	}
	return []driver.Finding{storeutil.FailoverFinding(2*cmp.Or(longest, usual), nodeTimeoutSetting, longest > 0)}
}

// checkReplicas checks whether a failover would lose locks, and whether the loss of a
// replica would stop locking.
func (s *snapshot) checkReplicas() []driver.Finding {
	if s.info["role"] == "" {
		return notReported("replicas", "its replicas")
	}
	all := s.info.Replicas()
	maxLag := max(s.config.Int("min-replicas-max-lag"), 10)
	healthy := 0
	var findings []driver.Finding
	for _, r := range all {
		problem := ""
		switch {
		case r.State != "online":
			problem = fmt.Sprintf("has not finished its initial sync (%s)", r.State)
		case r.Lag > maxLag:
			problem = fmt.Sprintf("last responded %s ago", plural(r.Lag, "second"))
		case r.Behind >= 1<<20:
			problem = "is " + formatBytes(r.Behind) + " behind"
		}
		if r.State == "online" && r.Lag <= maxLag { // the rule that min-replicas-to-write uses
			healthy++
		}
		if problem != "" {
			findings = append(findings, driver.Finding{
				Check: "replica", Severity: driver.Warning, Found: "replica " + r.Addr + " " + problem,
				Risk:   "If it is promoted, the most recent locks are lost. " + secondHolderRisk,
				Remedy: "Check the replica's log and its connection to the master.",
			})
		}
	}
	findings = append(findings, s.checkMinReplicas(len(all), healthy))
	if len(all) > 0 {
		findings = append(findings, s.checkReplicaClocks()...)
	}
	if s.requiredReplicas > 0 || len(all) > 0 {
		findings = append(findings, s.checkRequiredReplicas(healthy))
	}
	return findings
}

// checkRequiredReplicas checks Options.Replicas on a master that has or needs replicas.
func (s *snapshot) checkRequiredReplicas(healthy int) driver.Finding {
	f := driver.Finding{
		Check: "confirmation", Severity: driver.Fine,
		Found: fmt.Sprintf("%d of %d replicas must acknowledge each lock", s.requiredReplicas, healthy),
	}
	fewer := []driver.Setting{{Where: "--store", Line: fmt.Sprintf("…replicas=%d", max(healthy-1, 0))}}
	switch {
	case s.requiredReplicas == 0:
		f.Severity, f.Found = driver.Warning, "locks are granted before they are replicated"
		f.Risk = "After a failover, a held lock can be granted again."
		f.Remedy = "Check fencing tokens at the resource, or let a replica confirm each lock:"
		f.Settings = []driver.Setting{{Where: "--store", Line: "…replicas=1"}}
	case s.requiredReplicas > healthy:
		f.Severity, f.Settings = driver.Critical, fewer
		f.Found = fmt.Sprintf("the store requires replicas=%d, but the master has %s", s.requiredReplicas, plural(int64(healthy), "healthy replica"))
		f.Risk, f.Remedy = "No lock can be acquired.", "Start the replicas, or require fewer:"
	case s.requiredReplicas == healthy:
		f.Severity, f.Settings = driver.Warning, fewer
		f.Found = fmt.Sprintf("the store requires replicas=%d, and the master has no spare replica", s.requiredReplicas)
		f.Risk, f.Remedy = "If one replica stops, no lock can be acquired.", "Add a replica, or require fewer:"
	}
	return f
}

const partitionRisk = "A master that is partitioned from its replicas keeps granting locks, while a promoted replica grants the same locks."

// scriptsIgnoreMinReplicas reports whether version is a Redis 6 before 6.2.7.
func scriptsIgnoreMinReplicas(version string) bool {
	var minor, patch int
	_, err := fmt.Sscanf(version, "6.%d.%d", &minor, &patch)
	return err == nil && (minor < 2 || minor == 2 && patch < 7)
}

// checkMinReplicas checks min-replicas-to-write, which can be too high or too low.
func (s *snapshot) checkMinReplicas(all, healthy int) driver.Finding {
	f := driver.Finding{Check: "replicas", Severity: driver.Fine, Found: "none connected, none required"}
	if all > 0 {
		f.Found = fmt.Sprintf("%d of %d are healthy", healthy, all)
	}
	minReplicas, known := s.config.Int("min-replicas-to-write"), s.config["min-replicas-to-write"] != ""
	if good, ok := s.info["min_slaves_good_slaves"]; ok && !known { // INFO has this field only if the setting is positive
		known, minReplicas = good == "0", 1
	}
	switch {
	case scriptsIgnoreMinReplicas(s.info["redis_version"]) && (minReplicas > 0 || all > 0):
		if s.requiredReplicas == 0 {
			f.Severity = driver.Warning
			f.Found = "in Redis " + s.info["redis_version"] + ", scripts and therefore locks ignore min-replicas-to-write"
			f.Risk = partitionRisk
			f.Remedy = "Until the server has version 6.2.7 or newer, let a replica confirm each lock:"
			f.Settings = []driver.Setting{{Where: "--store", Line: "…replicas=1"}}
		}
	case all == 0 && s.inCluster() && minReplicas == 0:
		f.Severity = driver.Warning
		f.Found = "this master has no replica"
		f.Risk = "If it fails, locks in its slots are refused until it recovers."
		f.Remedy = "Add a replica."
	case known && minReplicas > int64(healthy):
		f.Severity = driver.Critical
		f.Found = fmt.Sprintf("min-replicas-to-write is %d, but the master has no healthy replica", minReplicas)
		if healthy > 0 {
			f.Found = fmt.Sprintf("min-replicas-to-write is %d, but the master has %s", minReplicas, plural(int64(healthy), "healthy replica"))
		}
		f.Risk = "Redis refuses all writes. No lock can be acquired, renewed or released."
		f.Remedy = "Start the replicas. Until they are online:"
		f.Settings = configSet("min-replicas-to-write", strconv.Itoa(healthy))
	case known && minReplicas > 0 && minReplicas == int64(healthy):
		f.Severity = driver.Warning
		f.Found = fmt.Sprintf("min-replicas-to-write is %d, and the master has no spare replica", minReplicas)
		f.Risk = "If one replica stops, Redis refuses all writes. No lock can be acquired, renewed or released."
		f.Remedy = "Add a replica."
	case known && minReplicas == 0 && all > 0:
		f.Severity = driver.Warning
		f.Found = "min-replicas-to-write is 0"
		f.Risk = partitionRisk
		f.Remedy = "Make the master refuse writes after ten seconds without a replica:"
		if all == 1 {
			f.Remedy = "Add a second replica, so that losing one does not stop all writes. Then set:"
		}
		f.Settings = configSet("min-replicas-to-write", "1")
		if s.config.Int("min-replicas-max-lag") > 10 {
			f.Settings = append(f.Settings, configSet("min-replicas-max-lag", "10")...)
		}
	}
	return f
}
