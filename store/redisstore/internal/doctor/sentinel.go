package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/sentinel"
)

// sentinelGrantRemedy mentions the file because a sentinel forgets ACL SETUSER in a restart.
const sentinelGrantRemedy = "Add this to the user in the sentinel's configuration file, and apply it now:"

// checkSentinels asks each sentinel whether enough sentinels are available for a
// failover.
func (d *Doctor) checkSentinels(ctx context.Context, master *snapshot) []driver.Finding {
	if len(d.Sentinels.Addrs) == 0 {
		return master.checkUnannounced()
	}
	const noFailoverRisk = "If the master fails, no replica is promoted, and no lock can be acquired until it recovers."
	var findings []driver.Finding
	var responsive []string
	var silent []survey
	for _, addr := range d.Sentinels.Addrs {
		f := driver.Finding{Check: "sentinels", Severity: driver.Warning, Node: addr, Risk: noFailoverRisk}
		value, err := d.Transport.DoWithin(ctx, d.Timeout, d.Sentinels.Connect(addr).CheckQuorum)
		if err == nil || errors.Is(err, driver.ErrRefused) {
			responsive = append(responsive, addr)
		} else {
			silent = append(silent, survey{addr: addr, err: err})
		}
		var usable int64
		_, _ = fmt.Sscanf(value, "OK %d usable", &usable)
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
			f.Remedy, f.Settings = sentinelGrantRemedy, aclGrant(d.Sentinels.User, []string{"+sentinel|ckquorum"})
		case errors.Is(err, driver.ErrRefused):
			f.Found, f.Risk = "the sentinel refuses the client: "+err.Error(), "If the other sentinels fail, the client cannot find the master."
			f.Remedy = "Give all sentinels the same users and passwords, and let them monitor the master under the same name."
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
	surveys := append(silent, d.surveySentinels(ctx, responsive)...)
	findings = append(findings, checkFailoverTime(surveys))
	return append(findings, d.checkAnnouncements(surveys, master)...)
}

// checkFailoverTime takes the longest setting, because a failover may need any of the sentinels.
func checkFailoverTime(surveys []survey) driver.Finding {
	const setting, usual, election = "down-after-milliseconds", 30 * time.Second, 5 * time.Second
	var longest time.Duration
	for _, s := range surveys {
		longest = max(longest, s.DownAfter)
	}
	return storeutil.FailoverFinding(cmp.Or(longest, usual)+election, setting, longest > 0)
}

// A survey is the result of listening to a sentinel as the store does.
type survey struct {
	sentinel.Report
	addr string
	err  error
}

// surveySentinels listens to the given sentinels, and to those that they name.
func (d *Doctor) surveySentinels(ctx context.Context, addrs []string) (surveys []survey) {
	add := func(addr string) {
		r, err := d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) (sentinel.Report, error) {
			return sentinel.Probe(ctx, d.Sentinels.Connect(addr))
		})
		surveys = append(surveys, survey{r, addr, err})
	}
	for _, addr := range addrs {
		add(addr)
	}
	for _, listed := range slices.Clone(surveys) {
		for _, p := range listed.Peers {
			known := slices.ContainsFunc(surveys, func(s survey) bool { return s.addr == p.Addr || s.ID == p.ID })
			if !known && !slices.Contains(d.Sentinels.Addrs, p.Addr) {
				add(p.Addr)
			}
		}
	}
	return surveys
}
