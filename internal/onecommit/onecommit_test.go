package onecommit

import (
	"runtime/debug"
	"testing"
)

func TestOnlyABuildFromSeveralCommitsIsRefused(t *testing.T) {
	const one, other = "20270105120000-0123456789ab", "20270105120000-ba9876543210"
	type modules = []*debug.Module
	app := debug.Module{Path: "app", Version: "v3.0.0", Sum: "h1:x"}
	command := func(v, sum string) debug.Module {
		return debug.Module{Path: root + "/cmd/holdfast", Version: v, Sum: sum}
	}
	core := func(v string) *debug.Module { return &debug.Module{Path: root, Version: v} }
	store := func(v string) *debug.Module { return &debug.Module{Path: root + "/store/s3store", Version: v} }
	inFolder := func(m *debug.Module) *debug.Module {
		m.Replace = &debug.Module{Version: "(devel)"}
		return m
	}
	for _, c := range []struct {
		name    string
		main    debug.Module
		deps    modules
		refused bool
	}{
		{"the command in a clone", command("v0.0.0-"+one, ""), modules{core("(devel)"), store("(devel)")}, false},
		{"the command of one release", command("v1.2.3", "h1:x"), modules{core("v1.2.3"), store("v1.2.3")}, false},
		{"the command with an older release", command("v1.2.4-0."+one, "h1:x"), modules{core("v1.2.3"), store("v1.2.3")}, true},
		{"a program on a clone", app, modules{inFolder(core("v0.0.0")), inFolder(store("v0.0.0-" + one))}, false},
		{"one commit after different tags", app, modules{core("v0.5.1-0." + one), store("v0.0.0-" + one)}, false},
		{"a module with a similar path", app, modules{core("v1.2.3"), {Path: root + "-extras", Version: "v1.0.0"}}, false},
		{"two commits", app, modules{core("v0.0.0-" + one), store("v0.0.0-" + other)}, true},
		{"two releases", app, modules{core("v1.2.4"), store("v1.2.3")}, true},
		{"a clone and a release", app, modules{inFolder(core("v1.2.3")), store("v1.2.3")}, true},
	} {
		if err := check(&debug.BuildInfo{Main: c.main, Deps: c.deps}); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %v", c.name, err, c.refused)
		}
	}
}
