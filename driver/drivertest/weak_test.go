package drivertest

import (
	"path"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

// ruleIDs returns all rules as promise/rule.
func ruleIDs() []string {
	var all []string
	for _, p := range promises {
		for _, r := range p.rules {
			all = append(all, path.Join(p.name, r.name))
		}
	}
	return all
}

func TestExemptionsMatchRules(t *testing.T) {
	for w, patterns := range exemptions {
		for _, pattern := range patterns {
			found := false
			for _, id := range ruleIDs() {
				ok, err := path.Match(pattern, id)
				found = found || ok
				if err != nil {
					t.Fatalf("%q: %v", pattern, err)
				}
			}
			if !found {
				t.Errorf("weakness %q has the pattern %q, which matches no rule", w, pattern)
			}
		}
	}
}

func TestRuleNamesAreUnique(t *testing.T) {
	seen := map[string]bool{}
	for _, id := range ruleIDs() {
		if seen[id] {
			t.Errorf("two rules are named %s", id)
		}
		seen[id] = true
	}
}

func TestExemption(t *testing.T) {
	for _, c := range []struct {
		id   string
		weak []driver.Weakness
		want driver.Weakness
	}{
		{"expiry/left", nil, ""},
		{"expiry/left", []driver.Weakness{driver.LosesOnRestart, driver.SessionTTL}, driver.SessionTTL},
		{"retries/too-late", []driver.Weakness{driver.LateDuplicates}, driver.LateDuplicates},
		{"retries/plain", []driver.Weakness{driver.LateDuplicates, driver.SessionTTL}, ""},
	} {
		e := &env{id: c.id, profile: driver.Profile{Weak: c.weak}}
		if got := e.exemption(); got != c.want {
			t.Errorf("exemption for %s with weaknesses %q = %q, want %q", c.id, c.weak, got, c.want)
		}
	}
}
