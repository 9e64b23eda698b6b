//go:build soak && unix

package clients

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// Each example that needs a framework begins with the name of its file.
func TestExamplesOfThePythonGuideRunInTheirFrameworks(t *testing.T) {
	s := newPythonSite(t, "sqlite")
	const prelude = "import holdfast, os\nlocks = holdfast.connect(os.environ['HOLDFAST_STORE'])"
	for _, block := range s.pythonExamples("docs/guides/python.md") {
		first, _, _ := strings.Cut(block, "\n")
		if file, named := strings.CutPrefix(first, "# "); named {
			servertest.WriteFile(t, s.dir, file, prelude, block)
		}
	}
	s.run("python3 -m unittest guide_frameworks")
}

func TestPythonChildLocksAfterItsParentHasKeptOtherThreadsFromRunning(t *testing.T) {
	t.Parallel()
	for agent, wrapper := range map[string]string{"private": "", "shared": "holdfast agent -- "} {
		t.Run(agent, func(t *testing.T) {
			newSite(t, "sqlite").run(wrapper + `python3 "$ROOT/test/clients/testdata/late_fork.py"`)
		})
	}
}

func TestPythonLocksHoweverGreenletsArePatchedIn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ library, patch, when string }{
		"everything":          {"gevent", "monkey.patch_all()", "first"},
		"after_a_lock":        {"gevent", "monkey.patch_all()", "late"},
		"no_threads":          {"gevent", "monkey.patch_all(thread=False)", "first"},
		"as_by_grequests":     {"gevent", "monkey.patch_all(thread=False, select=False)", "late"},
		"no_sockets":          {"gevent", "monkey.patch_all(socket=False, time=False)", "first"},
		"only_sockets":        {"gevent", "monkey.patch_socket()", "first"},
		"nothing":             {"gevent", "None", "first"},
		"eventlet":            {"eventlet", "monkey.monkey_patch()", "first"},
		"eventlet_no_threads": {"eventlet", "monkey.monkey_patch(thread=False)", "first"},
	} {
		for agent, wrapper := range map[string]string{"private": "", "shared": "holdfast agent -- "} {
			t.Run(name+"/"+agent, func(t *testing.T) {
				const script = `%spython3 -W ignore "$ROOT/test/clients/testdata/greenlets.py" %s '%s' %s`
				if out := newPythonSite(t, "sqlite").run(fmt.Sprintf(script, wrapper, c.library, c.patch, c.when)); out != "" {
					t.Errorf("unexpected output:\n%s", out)
				}
			})
		}
	}
}
