package storeutil

import (
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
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
