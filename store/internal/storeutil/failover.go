package storeutil

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// FailoverFinding says which TTL outlasts a failover of the given length. Settings names what decides
// that length. If they could not be read, outage comes from the server's defaults.
//
// It is no warning, because the doctor does not know the TTLs in use, and monitors act on its exit code.
func FailoverFinding(outage time.Duration, settings string, read bool) driver.Finding {
	// A lease has over half of its TTL left when a renewal is due, and one request may time out
	// after the outage.
	const defaultTTL, timeout, step = 30 * time.Second, 3 * time.Second, 5 * time.Second
	ttl := (2*(outage+timeout) + step - 1).Truncate(step)
	found := fmt.Sprintf("a failover can take %v", outage.Round(time.Second))
	if !read {
		found = "with the server's defaults, " + found
	}
	if ttl <= defaultTTL {
		found += ", which the default TTL outlasts"
	} else {
		found += fmt.Sprintf("; to keep locks through it, use a TTL of at least %v, or lower %s", ttl, settings)
	}
	return driver.Finding{Check: "failover-time", Severity: driver.Fine, Found: found}
}
