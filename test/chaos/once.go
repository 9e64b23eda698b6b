package chaos

import (
	"fmt"
	"time"
)

// earlyRuns describes the runs of a Once that started too soon after the one before. The store
// records a start at some time during the call. The grants are sorted by Returned.
func earlyRuns(grants []grant, period time.Duration) (found []string) {
	if period == 0 {
		return nil
	}
	const rounding = 5 * time.Millisecond // of the store's clock
	var last grant                        // the one that was requested last
	for i, g := range grants {
		if apart := g.Returned - min(g.Requested, last.Requested); i > 0 && apart < period-period/10-rounding {
			found = append(found, fmt.Sprintf("%v started within %v of %v", g, apart, last))
		}
		if g.Requested > last.Requested {
			last = g
		}
	}
	return found
}
