package doctor

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// This file checks the settings that a replica would have as the master.

// A replicaState is what a replica has told about itself.
type replicaState struct {
	addr  string
	state *snapshot
	err   error
}

// queryReplicas connects with the settings of rdb, the client of their master.
func (d *Doctor) queryReplicas(ctx context.Context, rdb dial.Client, addrs []string) []replicaState {
	replicas := make([]replicaState, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, d.Timeout/2)
			defer cancel()
			state, err := queryReplica(ctx, rdb, addr)
			replicas[i] = replicaState{addr, state, err}
		})
	}
	wg.Wait()
	return replicas
}

func queryReplica(ctx context.Context, master dial.Client, addr string) (*snapshot, error) {
	rdb, err := dial.NewReplicaClient(master, addr)
	if err != nil {
		return nil, err
	}
	defer rdb.Close()
	s, err := queryServer(ctx, rdb)
	if err == nil && len(s.info) == 0 {
		return nil, errors.New("INFO is refused")
	}
	return s, err
}

// checkReplicaSettings runs a master's checks of settings on each replica.
func (s *snapshot) checkReplicaSettings() (findings []driver.Finding) {
	unchecked := driver.Finding{
		Check: "replica-settings", Severity: driver.Unchecked, Node: s.node,
		Risk:   "If a replica evicts keys or saves nothing, it loses locks once it is promoted.",
		Remedy: "Verify that each replica has the settings of its master.",
	}
	all := len(s.info.Replicas())
	if s.proxied && all > 0 {
		unchecked.Found = "cannot check the settings of replicas through a proxy or a wrapped client"
		return []driver.Finding{unchecked}
	}
	for _, r := range s.replicas {
		if r.err != nil {
			unchecked.Found = "cannot check the settings of replica " + r.addr + ": " + r.err.Error()
			findings = append(findings, unchecked)
			continue
		}
		promoted := *s
		promoted.node, promoted.info, promoted.config = r.addr, r.state.info, r.state.config
		for _, f := range slices.Concat(
			promoted.checkEviction(), promoted.checkMemory(), promoted.checkPersistence(), promoted.checkConnections(),
			[]driver.Finding{promoted.checkMinReplicas(all, s.healthyReplicas())},
		) {
			if f.Severity >= driver.Warning {
				f.Severity, f.Node = driver.Warning, r.addr // the harm needs a failover
				f.Found = "on a replica, " + f.Found
				f.Risk = "This matters once the replica is promoted. " + f.Risk
				findings = append(findings, s.fitRemedy(f))
			}
		}
	}
	return findings
}
