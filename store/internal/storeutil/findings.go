package storeutil

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/outage"
)

// VotersFinding judges the size of a cluster that needs a majority. One server is fine, as on
// every store. Two only look redundant.
func VotersFinding(check string, voters int) driver.Finding {
	f := driver.Finding{Check: check, Severity: driver.Fine, Found: fmt.Sprintf("there are %d voting servers", voters)}
	switch {
	case voters < 2:
		f.Found = "there is one server, so no failover"
	case voters == 2:
		f.Severity = driver.Warning
		f.Risk = "While either is down, no lock can be acquired or renewed."
		f.Remedy = "Run three or five servers."
	}
	return f
}

// FailoverFinding says which TTL outlasts a failover of the given length. Settings names what decides
// that length. If they could not be read, it comes from the server's defaults.
func FailoverFinding(length time.Duration, settings string, read bool) driver.Finding {
	found := fmt.Sprintf("a failover can take %v, by %s", length.Round(time.Second), settings)
	if !read {
		found = "with the server's defaults, " + found
	}
	return driver.Finding{Check: "failover-time", Severity: driver.Fine, Found: found, NeededTTL: outage.TTL(length)}
}

// NewStoreFinding replaces the test lock in a store that lacks what the first lock creates. err
// says whether the user may create that. It is returned unless it is a refusal.
func NewStoreFinding(missing string, err error) (driver.Finding, error) {
	f := driver.Finding{Check: driver.ProbeCheck, Severity: driver.Fine, Found: "the store is new; the first lock will create " + missing}
	if !errors.Is(err, driver.ErrRefused) {
		return f, err
	}
	f.Severity, f.Found = driver.Critical, fmt.Sprintf("the first lock could not create %s: %v", missing, err)
	f.Risk = "No lock can be acquired."
	return f, nil
}

// NamedRightsFinding replaces the test lock for a user who has rights only on certain names.
func NamedRightsFinding() driver.Finding {
	return driver.Finding{Check: driver.ProbeCheck, Severity: driver.Unchecked, Found: "this user's rights do not cover the test locks"}
}

// NoMajorityFindings describe a cluster that replies, but cannot commit a write. They replace the
// test lock, which would only time out.
func NoMajorityFindings(check, found string) []driver.Finding {
	return []driver.Finding{
		{
			Check: check, Severity: driver.Critical, Found: found,
			Risk: "No lock can be acquired or renewed.", Remedy: "Start the missing members, or repair the network between them.",
		},
		{Check: driver.ProbeCheck, Severity: driver.Unchecked, Found: "the test lock needs a majority"},
	}
}
