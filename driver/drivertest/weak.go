package drivertest

import (
	"path"

	"github.com/holdfast-go/holdfast/driver"
)

// exemptions maps each weakness to the rules that a store declaring it need not
// satisfy, as path.Match patterns. A weakness without rules appears only under
// faults that this suite does not inject; the store's own tests cover it.
var exemptions = map[driver.Weakness][]string{
	driver.LateDuplicates:    {"retries/too-late", "retries/too-late-after-release", "queueing/too-late", "sharing/too-late", "permits/too-late", "latches/too-late"},
	driver.SessionTTL:        {"expiry/left", "closing/holds"},
	driver.TokensRestart:     {"fencing/floor", "handoff/floor"},
	driver.LosesOnRestart:    nil,
	driver.LosesOnFailover:   nil,
	driver.LosesOnEviction:   nil,
	driver.ClockStep:         nil,
	driver.TokenNeedsClock:   nil,
	driver.ForeignHasNoToken: nil,
}

// exemption returns the declared weakness that exempts the store from this case,
// or "" if there is none.
func (e *env) exemption() driver.Weakness {
	for _, w := range e.profile.Weak {
		for _, pattern := range exemptions[w] {
			if ok, _ := path.Match(pattern, e.id); ok {
				return w
			}
		}
	}
	return ""
}
