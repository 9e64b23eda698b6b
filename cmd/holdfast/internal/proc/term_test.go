package proc

import "testing"

func TestSIGTERMIsForwardedUnlessEveryProcessGotIt(t *testing.T) {
	for name, c := range map[string]struct {
		seen            []Receivers
		exited, forward bool
	}{
		"this process":                 {[]Receivers{ToSelf}, false, true},
		"this process, after the exit": {[]Receivers{ToSelf}, true, true},
		"the watchdog":                 {[]Receivers{toWatchdog | noWitness}, false, true},
		"the same executable":          {[]Receivers{ToSelf, toWatchdog}, false, true},
		"all":                          {[]Receivers{toWitness, toWatchdog, ToSelf}, false, false},
		"all, without a shell":         {[]Receivers{ToSelf, toWatchdog | noWitness}, false, false},
		"all, with a quick exit":       {[]Receivers{ToSelf, toWatchdog}, true, false},
	} {
		var f TermFilter
		for _, r := range c.seen {
			f.Add(r)
		}
		if f.Due() == nil || f.Decide(c.exited) != c.forward || f.Due() != nil {
			t.Errorf("%s: want one decision, %v", name, c.forward)
		}
	}
}
