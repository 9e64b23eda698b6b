package driver

import (
	"fmt"
	"time"
)

// ProbeCheck is the name of the engine's finding, which tells whether a lock can be acquired,
// renewed and released. A store in which the test lock must not be acquired returns a finding
// of this name, and the engine then adds none.
const ProbeCheck = "probe"

// Finding is the result of one check. Found, Risk and Remedy are shown to users, so
// they must not contain data that other clients can write to the store.
type Finding struct {
	Check    string    `json:"check"` // machine-readable name, such as "eviction"
	Severity Severity  `json:"severity"`
	Node     string    `json:"node,omitempty"`     // the affected server, if there are several
	Found    string    `json:"found"`              // the observation, such as "maxmemory-policy is allkeys-lru"
	Risk     string    `json:"risk,omitempty"`     // possible consequences, in full sentences
	Remedy   string    `json:"remedy,omitempty"`   // how to fix it, in full sentences
	Settings []Setting `json:"settings,omitempty"` // exact lines that apply the remedy

	// NeededTTL is the TTL that outlasts the outage in Found, or 0. The client compares it with its
	// default TTL, and makes a warning of a finding that was fine.
	NeededTTL time.Duration `json:"-"`
}

// Setting is a configuration line or command that the user can copy.
type Setting struct {
	Where string `json:"where"` // a file or program, such as "redis.conf" or "redis-cli"
	Line  string `json:"line"`
}

// Severity ranks a finding. Higher values are more severe.
type Severity uint8

// Severity levels.
const (
	Fine      Severity = iota + 1 // the check passed
	Unchecked                     // the check could not run
	Warning                       // a fault, such as a restart, will cause lost or refused locks
	Critical                      // locks are lost or refused without any further fault
)

var severityNames = [...]string{Fine: "fine", Unchecked: "unchecked", Warning: "warning", Critical: "critical"}

// String returns the severity in lower case.
func (s Severity) String() string {
	if s < Fine || s > Critical {
		return fmt.Sprintf("severity %d", uint8(s))
	}
	return severityNames[s]
}

// MarshalText encodes the severity as its name.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText decodes the name of a severity.
func (s *Severity) UnmarshalText(text []byte) error {
	for i, name := range severityNames {
		if name != "" && name == string(text) {
			*s = Severity(i)
			return nil
		}
	}
	return fmt.Errorf("unknown severity %q; use one of %q", text, severityNames[Fine:])
}
