package storeutil

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/outage"
)

// FailoverFinding says which TTL outlasts a failover of the given length. Settings names what decides
// that length. If they could not be read, it comes from the server's defaults.
func FailoverFinding(length time.Duration, settings string, read bool) driver.Finding {
	found := fmt.Sprintf("a failover can take %v, by %s", length.Round(time.Second), settings)
	if !read {
		found = "with the server's defaults, " + found
	}
	return driver.Finding{Check: "failover-time", Severity: driver.Fine, Found: found, NeededTTL: outage.TTL(length)}
}
