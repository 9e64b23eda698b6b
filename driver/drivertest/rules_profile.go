package drivertest

import (
	"reflect"

	"github.com/holdfast-go/holdfast/driver"
)

var profile = promise{"profile", []rule{
	{"complete", "the profile has valid values for all fields that the engine needs", profileComplete},
	{"constant", "all clients of a backend have the same profile, and it never changes", profileConstant},
	{"weaknesses", "Profile.Weak lists only weaknesses defined in package driver, each at most once", profileWeaknesses},
	{"kinds", "a store lists both kinds of a read-write lock or neither, and has a queue if it lists any kind", profileKinds},
}}

func profileComplete(e *env) {
	p := e.profile
	switch {
	case p.Name == "":
		e.errorf("Name is empty")
	case p.MinTTL <= 0:
		e.errorf("MinTTL is %v, want a positive duration", p.MinTTL)
	case p.MaxTTL != 0 && p.MaxTTL < p.MinTTL:
		e.errorf("MaxTTL %v is less than MinTTL %v", p.MaxTTL, p.MinTTL)
	case p.Unit <= 0 || p.Unit > p.MinTTL:
		e.errorf("Unit is %v, want a positive duration of at most MinTTL (%v)", p.Unit, p.MinTTL)
	case p.MaxName < 0 || p.MaxName > driver.MaxNameBytes:
		e.errorf("MaxName is %d, want 0 to %d", p.MaxName, driver.MaxNameBytes)
	case p.Clock > driver.SessionClock:
		e.errorf("Clock has the unknown value %d", p.Clock)
	}
}

func profileConstant(e *env) {
	g := e.first.mustAcquire(e.newName(), e.longTTL)
	if p := e.first.Profile(); !reflect.DeepEqual(p, e.profile) {
		e.errorf("the profile changed from %+v to %+v", e.profile, p)
	}
	if p := e.newClient().Profile(); !reflect.DeepEqual(p, e.profile) {
		e.errorf("one client has the profile %+v and another has %+v", e.profile, p)
	}
	e.first.mustRelease(g.Hold)
}

func profileWeaknesses(e *env) {
	seen := map[driver.Weakness]bool{}
	for _, w := range e.profile.Weak {
		if _, known := exemptions[w]; !known {
			e.errorf("weakness %q is unknown", w)
		}
		if seen[w] {
			e.errorf("weakness %q is listed twice", w)
		}
		seen[w] = true
	}
}

func profileKinds(e *env) {
	p := e.profile
	if p.Supports(driver.Read) != p.Supports(driver.Write) || len(p.Kinds) > 0 && !p.Queue && !p.Fair {
		e.errorf("Kinds: %v, Queue: %v, Fair: %v", p.Kinds, p.Queue, p.Fair)
	}
}
