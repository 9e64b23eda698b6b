package drivertest

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/driver"
)

var diagnosis = promise{"diagnosis", []rule{
	{"words", "Diagnose says what is so, and of what is wrong what can happen and what to do", diagnoseWords},
	{"idle", "Diagnose leaves all locks as they are", diagnoseIdle},
}}

// diagnose returns what c finds, or skips the case if c cannot look.
func (c *client) diagnose() []driver.Finding {
	c.e.Helper()
	d, ok := c.Store.(driver.Doctor)
	if !ok {
		c.e.Skipf("not applicable: %T is no driver.Doctor", c.Store)
	}
	found, err := d.Diagnose(c.e.ctx)
	if err != nil {
		c.e.fatal("Diagnose failed: %v", err)
	}
	return found
}

var checkName = regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)

func diagnoseWords(e *env) {
	found := e.first.diagnose()
	if len(found) == 0 {
		e.broken("it finds nothing, not even that all is well")
	}
	for _, f := range found {
		text := f.Found + f.Risk + f.Remedy
		switch {
		case !checkName.MatchString(f.Check):
			e.broken("%q is no name for a check", f.Check)
		case f.Severity < driver.Fine || f.Severity > driver.Critical:
			e.broken("%s has %v", f.Check, f.Severity)
		case f.Found == "" || strings.ContainsFunc(text, unicode.IsControl):
			e.broken("%s has no words for a line: %q", f.Check, text)
		case f.Severity >= driver.Warning && (f.Risk == "" || f.Remedy == ""):
			e.broken("%s is %v, and lacks a risk or a remedy: %+v", f.Check, f.Severity, f)
		case slices.ContainsFunc(f.Settings, func(s driver.Setting) bool { return s.Where == "" || s.Line == "" }):
			e.broken("%s has a setting without a place or a line: %+v", f.Check, f.Settings)
		}
	}
}

func diagnoseIdle(e *env) {
	name, other := e.name(), e.client()
	g := e.first.take(name, e.long)
	other.diagnose()
	other.heldBy(name, g.Hold.Owner)
	e.first.end(g.Hold)
}
