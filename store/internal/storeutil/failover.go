package storeutil

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/outage"
)

// FailoverFinding says which TTL outlasts a failover of the given length. Settings names what decides
// that length. If they could not be read, it comes from the server's defaults.
//
// It is no warning, because the doctor does not know the TTLs in use, and monitors act on its exit code.
func FailoverFinding(length time.Duration, settings string, read bool) driver.Finding {
	const defaultTTL = 30 * time.Second
	ttl := outage.TTL(length)
	found := fmt.Sprintf("a failover can take %v", length.Round(time.Second))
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
