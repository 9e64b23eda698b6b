package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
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

// isHealthy applies the rule of min-replicas-to-write.
func (s *snapshot) isHealthy(r serverinfo.Replica) bool {
	return r.State == "online" && r.Lag <= max(s.config.Int("min-replicas-max-lag"), 10)
}

func (s *snapshot) healthyReplicas() int { return count.Func(s.info.Replicas(), s.isHealthy) }

// fewestReplicas returns the number of healthy replicas that each of the masters has.
func fewestReplicas(masters []*snapshot) int {
	fewest := masters[0].healthyReplicas()
	for _, s := range masters {
		fewest = min(fewest, s.healthyReplicas())
	}
	return fewest
}

// spareReplicas returns how many replicas a setting may require of all masters, so that losing
// one stops nothing.
func (s *snapshot) spareReplicas() int { return max(s.fewestReplicas-1, 0) }

const fencingRemedy = "Check fencing tokens at the resource"

// checkReplicas checks whether a failover would lose locks, and whether the loss of a
// replica would stop locking.
func (s *snapshot) checkReplicas() []driver.Finding {
	all := s.info.Replicas()
	switch {
	case s.info["role"] == "":
		return notReported("replicas", "its replicas")
	case len(all) == 0 && s.info["slave0"] != "":
		return s.checkHiddenReplicas()
	}
	var findings []driver.Finding
	for _, r := range all {
		problem := ""
		switch {
		case r.State != "online":
			problem = fmt.Sprintf("has not finished its initial sync (%s)", r.State)
		case !s.isHealthy(r):
			problem = fmt.Sprintf("last responded %s ago", plural(r.Lag, "second"))
		case r.Behind >= 1<<20:
			problem = "is " + formatBytes(r.Behind) + " behind"
		default:
			continue
		}
		findings = append(findings, driver.Finding{
			Check: "replica", Severity: driver.Warning, Found: "replica " + r.Addr + " " + problem,
			Risk:   "If it is promoted, the latest writes are lost. " + s.lossRisk(),
			Remedy: "Check the replica's log and its connection to the master.",
		})
	}
	healthy := s.healthyReplicas()
	findings = append(findings, s.checkMinReplicas(len(all), healthy))
	if len(all) > 0 {
		findings = append(findings, s.checkReplicaClocks()...)
	}
	if s.requiredReplicas > 0 || len(all) > 0 {
		findings = append(findings, s.checkRequiredReplicas(healthy))
	}
	return findings
}

func (s *snapshot) checkHiddenReplicas() []driver.Finding {
	findings := []driver.Finding{{
		Check: "replicas", Severity: driver.Unchecked, Found: "the server shows only a placeholder for its replicas",
		Risk: "If it has replicas, a failover loses the latest writes. " + s.lossRisk(), Remedy: fencingRemedy + ".",
	}}
	if s.requiredReplicas > 0 && s.waitErr != nil {
		findings = append(findings, s.checkRequiredReplicas(0))
	}
	return findings
}

// checkRequiredReplicas checks Options.Replicas on a master that has or needs replicas.
func (s *snapshot) checkRequiredReplicas(healthy int) driver.Finding {
	f := driver.Finding{
		Check: "confirmation", Severity: driver.Fine,
		Found: fmt.Sprintf("%d of %d replicas must acknowledge each lock", s.requiredReplicas, healthy),
	}
	fewer := requireReplicas(s.spareReplicas())
	switch {
	case s.requiredReplicas == 0 && s.service == memoryDB:
		f.Found = "MemoryDB keeps each lock through a failover"
	case s.requiredReplicas == 0:
		f.Severity, f.Found = driver.Warning, "locks are granted before they are replicated"
		f.Risk = "A failover loses the latest writes. " + s.lossRisk()
		f.Remedy, f.Settings = s.confirmationRemedy()
	case s.waitErr != nil:
		f.Severity, f.Settings = driver.Critical, requireReplicas(0)
		f.Found = fmt.Sprintf("the store requires replicas=%d, but WAIT is refused", s.requiredReplicas)
		f.Risk, f.Remedy = "No lock can be acquired.", "Allow WAIT if you can, or require no replica:"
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

func requireReplicas(n int) []driver.Setting {
	return []driver.Setting{{Where: "--store", Line: fmt.Sprintf("…replicas=%d", n)}}
}

// confirmationRemedy advises replicas=1 only where that cannot stop locking.
func (s *snapshot) confirmationRemedy() (string, []driver.Setting) {
	const confirm = "let a replica confirm each lock"
	denied := redis.HasErrorPrefix(s.waitErr, "NOPERM")
	switch {
	case s.waitErr != nil && !denied, s.wrapped, len(s.shards) > 1, s.service == serverless:
		return fencingRemedy + ".", nil
	case s.spareReplicas() == 0:
		return fencingRemedy + ". To " + confirm + ", first give each master two healthy replicas, and run the checks again.", nil
	case denied: // a managed service may refuse the grant
		return s.onEveryServer(fencingRemedy + ". To " + confirm + ", first allow WAIT, and run the checks again:"), aclGrant(s.user, []string{"+wait"})
	}
	return fencingRemedy + ", or " + confirm + ":", requireReplicas(1)
}

const clockTokensRisk = "After a failover, only the servers' clocks keep tokens growing."

// checkTokens checks for the ID from which the store derives the generation of its tokens.
func (s *snapshot) checkTokens() []driver.Finding {
	if s.info["master_replid"] != "" {
		return nil
	}
	return []driver.Finding{{
		Check: "tokens", Severity: driver.Unchecked, Found: "the server does not report a replication ID",
		Risk:   clockTokensRisk + " If the new master's clock is behind, a resource may reject new holders and accept an old one.",
		Remedy: "Verify that the clocks of all its servers are synchronized.",
	}}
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
		if s.requiredReplicas == 0 && !s.viaSentinels {
			f.Severity = driver.Warning
			f.Found = "in Redis " + s.info["redis_version"] + ", scripts and therefore locks ignore min-replicas-to-write"
			f.Risk = partitionRisk
			f.Remedy, f.Settings = s.confirmationRemedy()
			f.Remedy = "Upgrade to Redis 6.2.7 or newer. " + f.Remedy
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
		f.Settings = configSet("min-replicas-to-write", strconv.Itoa(s.spareReplicas()))
	case known && minReplicas > 0 && minReplicas == int64(healthy):
		f.Severity = driver.Warning
		f.Found = fmt.Sprintf("min-replicas-to-write is %d, and the master has no spare replica", minReplicas)
		f.Risk = "If one replica stops, Redis refuses all writes. No lock can be acquired, renewed or released."
		f.Remedy = "Add a replica."
	case known && minReplicas == 0 && all > 0 && !s.viaSentinels:
		f.Severity = driver.Warning
		f.Found = "min-replicas-to-write is 0"
		f.Risk = partitionRisk
		if s.spareReplicas() == 0 {
			f.Remedy = fencingRemedy + ". With two healthy replicas for each master, the setting could be 1; with fewer, losing one would stop all writes."
			break
		}
		f.Remedy = "Make the master refuse writes after ten seconds without a replica:"
		f.Settings = configSet("min-replicas-to-write", "1")
		if s.config.Int("min-replicas-max-lag") > 10 {
			f.Settings = append(f.Settings, configSet("min-replicas-max-lag", "10")...)
		}
	}
	return f
}
