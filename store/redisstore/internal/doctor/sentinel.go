package doctor

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// checkSentinels asks each sentinel whether enough sentinels are available for a
// failover.
func (d *Doctor) checkSentinels(ctx context.Context) []driver.Finding {
	if len(d.Sentinels) == 0 {
		return nil
	}
	const noFailoverRisk = "If the master fails, no replica is promoted, and no lock can be acquired until it recovers."
	var findings []driver.Finding
	var responsive []dial.Sentinel
	for _, sentinel := range d.Sentinels {
		f := driver.Finding{Check: "sentinels", Severity: driver.Warning, Node: sentinel.Addr, Risk: noFailoverRisk}
		value, err := request(ctx, d, sentinel.CheckQuorum)
		var usable int64
		if err == nil {
			responsive = append(responsive, sentinel)
			_, _ = fmt.Sscanf(value, "OK %d usable", &usable)
		}
		switch {
		case usable > 2, err == nil && usable == 0:
			continue
		case err == nil:
			f.Found = "the sentinel sees only " + plural(usable, "sentinel") + ", including itself"
			f.Risk = "A failover needs a majority of the sentinels, so losing one prevents it."
			f.Remedy = "Run three sentinels on three machines."
		case strings.Contains(err.Error(), "NOQUORUM"):
			f.Found = "the sentinel sees too few other sentinels for a failover: " + err.Error()
			f.Remedy = "Start the other sentinels and make sure that they can reach each other."
		case strings.Contains(err.Error(), "NOPERM"):
			f.Severity, f.Risk = driver.Unchecked, ""
			f.Found = "cannot check the sentinel quorum: SENTINEL CKQUORUM is refused"
			f.Remedy, f.Settings = "Grant the permission:", aclGrant(sentinel.User, []string{"+sentinel|ckquorum"})
		default:
			f.Found = "the sentinel does not respond: " + err.Error()
			f.Risk = "If too few sentinels remain, a failed master is not replaced."
			f.Remedy = "Start the sentinel or remove it from the URL."
		}
		findings = append(findings, f)
	}
	if len(findings) == 0 {
		findings = append(findings, driver.Finding{Check: "sentinels", Severity: driver.Fine, Found: "all respond, and there are enough for a failover"})
	}
	return append(findings, d.checkFailoverTime(ctx, responsive))
}

// checkFailoverTime takes the longest setting, because a failover may need any of the sentinels.
func (d *Doctor) checkFailoverTime(ctx context.Context, sentinels []dial.Sentinel) driver.Finding {
	const setting, usual, election = "down-after-milliseconds", 30 * time.Second, 5 * time.Second
	var longest time.Duration
	for _, s := range sentinels {
		settings, _ := request(ctx, d, s.Settings)
		ms, _ := strconv.Atoi(settings[setting])
		longest = max(longest, time.Duration(ms)*time.Millisecond)
	}
	return storeutil.FailoverFinding(cmp.Or(longest, usual)+election, setting, longest > 0)
}
