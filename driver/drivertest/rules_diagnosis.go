package drivertest

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/driver"
)

var diagnosis = promise{"diagnosis", []rule{
	{"words", "Diagnose returns well-formed findings, with a risk and a remedy for each problem", diagnoseFindings},
	{"idle", "Diagnose does not change any lock", diagnoseReadOnly},
}}

// diagnose returns the store's findings.
func (c *client) diagnose() []driver.Finding {
	c.e.Helper()
	found, err := c.Diagnose(c.e.ctx)
	if err != nil {
		c.e.fatalf("Diagnose failed: %v", err)
	}
	return found
}

var validCheckName = regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)

func diagnoseFindings(e *env) {
	found := e.first.diagnose()
	if len(found) == 0 {
		e.errorf("Diagnose returned no findings, want at least one even for a healthy store")
	}
	for _, f := range found {
		text := f.Found + f.Risk + f.Remedy
		switch {
		case !validCheckName.MatchString(f.Check):
			e.errorf("invalid check name %q, want lowercase words joined by hyphens", f.Check)
		case f.Severity < driver.Fine || f.Severity > driver.Critical:
			e.errorf("check %s has the invalid %v", f.Check, f.Severity)
		case f.Found == "" || strings.ContainsFunc(text, unicode.IsControl):
			e.errorf("check %s has an empty Found or contains control characters: %q", f.Check, text)
		case f.Severity >= driver.Warning && (f.Risk == "" || f.Remedy == ""):
			e.errorf("check %s has severity %v but an empty Risk or Remedy: %+v", f.Check, f.Severity, f)
		case slices.ContainsFunc(f.Settings, func(s driver.Setting) bool { return s.Where == "" || s.Line == "" }):
			e.errorf("check %s has a setting with an empty Where or Line: %+v", f.Check, f.Settings)
		}
	}
}

func diagnoseReadOnly(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	other.diagnose()
	other.mustBeHeldBy(name, g.Hold.Owner)
	e.first.mustRelease(g.Hold)
}
