package chaos

import (
	"fmt"
	"slices"
)

// permitLimit is the limit of the run's semaphore.
const permitLimit = 3

// permitsInUse returns, for each grant, the permits of all leases that were valid when it
// began. That is 0 for a lease that was never valid. The grants are sorted by Returned.
func permitsInUse(grants []grant) []int {
	sums := make([]int, len(grants))
	var valid []grant
	for i, g := range grants {
		if g.Permits == 0 || g.Until == 0 {
			continue
		}
		valid = append(slices.DeleteFunc(valid, func(other grant) bool { return other.Until <= g.Returned }), g)
		for _, v := range valid {
			sums[i] += v.Permits
		}
	}
	return sums
}

// excessPermits describes the leases that took a semaphore beyond its limit.
func excessPermits(grants []grant) (found []string) {
	for i, sum := range permitsInUse(grants) {
		if sum > permitLimit {
			found = append(found, fmt.Sprintf("%v makes %d of %d permits", grants[i], sum, permitLimit))
		}
	}
	return found
}

// countFull counts the leases that took a semaphore's last free permit.
func countFull(histories ...history) (n int) {
	for _, h := range histories {
		for _, sum := range permitsInUse(h.sortedGrants()) {
			if sum == permitLimit {
				n++
			}
		}
	}
	return n
}
