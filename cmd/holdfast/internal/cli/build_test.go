package cli

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestBuildFromSeveralCommitsIsRefused(t *testing.T) {
	const commit, other = "20270105120000-0123456789ab", "20270105120000-ba9876543210"
	installed := func(version string) debug.Module { return debug.Module{Version: version, Sum: "h1:x"} }
	store := func(version string) debug.Module {
		return debug.Module{Path: rootModule + "/store/s3store", Version: version}
	}
	for name, c := range map[string]struct {
		main, dep debug.Module
		refused   bool
	}{
		"a clone":                       {debug.Module{Version: "v0.0.0-" + commit}, store("(devel)"), false},
		"one commit":                    {installed("v0.0.0-" + commit), store("v0.0.0-" + commit), false},
		"one commit after other tags":   {installed("v0.0.0-" + commit), store("v0.5.1-0." + commit), false},
		"one release":                   {installed("v1.2.3"), store("v1.2.3"), false},
		"a module with a similar path":  {installed("v1.2.3"), debug.Module{Path: rootModule + "-extras", Version: "v1.0.0"}, false},
		"two commits":                   {installed("v0.0.0-" + commit), store("v0.0.0-" + other), true},
		"two releases":                  {installed("v1.2.3"), store("v1.2.4"), true},
		"a commit and an older release": {installed("v1.2.4-0." + commit), debug.Module{Path: rootModule, Version: "v1.2.3"}, true},
		"a replaced module":             {installed("v1.2.3"), debug.Module{Path: rootModule, Version: "v1.2.3", Replace: &debug.Module{Version: "(devel)"}}, true},
	} {
		err := checkBuild(&debug.BuildInfo{Main: c.main, Deps: []*debug.Module{&c.dep}})
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "go install ./cmd/holdfast") {
			t.Errorf("%s: got %v, want a refusal with advice: %v", name, err, c.refused)
		}
	}
}
