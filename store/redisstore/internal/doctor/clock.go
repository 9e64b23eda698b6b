package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// maxSkew is the largest clock difference that causes no warning. It is a third of the
// safety margin at the default TTL.
const maxSkew = time.Second

// measureClock compares a shard's clock with the local clock, using the fastest of
// several replies. If the server does not tell its time, the result's Err says why.
func measureClock(ctx context.Context, rdb dial.Client, sh shard) (best transport.Skew, err error) {
	for i := range 5 {
		sent := time.Now()
		reply, err := sh.time(ctx, rdb).StringSlice()
		half := time.Since(sent) / 2
		if rediserr.IsReply(err) {
			return transport.Skew{Err: errors.New("TIME is refused")}, nil
		} else if err != nil {
			return best, err
		}
		var seconds, micros int64
		if _, err := fmt.Sscan(strings.Join(reply, " "), &seconds, &micros); err != nil || micros >= 1e6 {
			return transport.Skew{Err: errors.New("the reply to TIME is not that of a Redis server")}, nil
		}
		if i == 0 || half < best.Uncertainty {
			best = transport.Skew{Ahead: time.Unix(seconds, micros*1e3).Sub(sent.Add(half)), Uncertainty: half}
		}
	}
	return best, nil
}

// checkClock compares the server's clock, which expires locks, with the local clock.
func (s *snapshot) checkClock() []driver.Finding {
	if s.skew.Err != nil {
		return []driver.Finding{{Check: "clock", Severity: driver.Unchecked, Found: "cannot check the server's clock: " + s.skew.Err.Error()}}
	}
	skew := s.skew.Ahead.Abs()
	f := driver.Finding{Check: "clock", Severity: driver.Fine}
	if skew <= s.skew.Uncertainty+time.Millisecond {
		f.Found = "the server's clock matches this machine's"
		return []driver.Finding{f}
	}
	direction := "ahead of"
	if s.skew.Ahead < 0 {
		direction = "behind"
	}
	f.Found = fmt.Sprintf("the server's clock is %v %s this machine's", roundDuration(skew), direction)
	if skew > maxSkew+s.skew.Uncertainty {
		f.Severity = driver.Warning
		f.Risk = "A constant offset is harmless, but correcting it is not. A forward step expires held locks early. A backward step keeps the locks of dead holders longer."
		f.Remedy = "Slew the clock with a time service such as chrony, and step it only while no lock is held. Check the offset on both machines:"
		f.Settings = []driver.Setting{{Where: "shell", Line: "chronyc tracking"}}
	}
	return []driver.Finding{f}
}

// checkReplicaClocks compares the replicas' clocks with the master's. After a failover,
// the new master's clock expires the locks.
func (s *snapshot) checkReplicaClocks() []driver.Finding {
	if s.proxied {
		return []driver.Finding{{Check: "replica-clocks", Severity: driver.Unchecked, Found: "cannot compare the clocks of replicas through a proxy or a wrapped client"}}
	}
	var findings []driver.Finding
	var largest time.Duration
	for _, r := range s.replicaSkews {
		f := driver.Finding{Check: "replica-clocks", Severity: driver.Warning, Settings: []driver.Setting{{Where: "shell", Line: "chronyc tracking"}}}
		skew := r.Ahead.Abs()
		switch {
		case r.Err != nil:
			f.Severity, f.Settings = driver.Unchecked, nil
			f.Found = "cannot compare the clock of replica " + r.Addr + ": " + r.Err.Error()
			f.Risk = "If its clock is ahead of the master's, locks expire early after a failover, without their holders noticing."
			f.Remedy = "Make the replica reachable for this user, from this machine and from all clients."
		case skew <= maxSkew+r.Uncertainty:
			largest = max(largest, skew+r.Uncertainty)
			continue
		case r.Ahead > 0:
			f.Found = fmt.Sprintf("the clock of replica %s is %v ahead of its master's", r.Addr, roundDuration(skew))
			f.Risk = fmt.Sprintf("If it is promoted, locks expire that much earlier. Leases with a TTL above %v compensate for this; others may be lost.", roundDuration(skew*8/3))
			f.Remedy = "Synchronize the clocks. Check on both machines:"
		default:
			f.Found = fmt.Sprintf("the clock of replica %s is %v behind its master's", r.Addr, roundDuration(skew))
			f.Risk = "If it is promoted, the locks of dead holders expire that much later."
			f.Remedy = "Synchronize the clocks. Check on both machines:"
		}
		findings = append(findings, f)
	}
	if len(findings) == 0 && len(s.replicaSkews) > 0 {
		findings = append(findings, driver.Finding{Check: "replica-clocks", Severity: driver.Fine, Found: fmt.Sprintf("within %v of the master's", roundDuration(largest))})
	}
	return findings
}
