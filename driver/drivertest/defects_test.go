package drivertest_test

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// defectEnv is the environment variable that selects a child process's defect.
const defectEnv = "HOLDFAST_TEST_BROKEN_STORE"

// A defect is a deliberate bug in a store, with the space-separated rules that
// must detect it.
type defect struct {
	rules  string
	inject func(s *hookedStore)
}

// allDefects returns the defects by name.
func allDefects() map[string]defect {
	all := maps.Clone(holdDefects)
	maps.Copy(all, callDefects)
	maps.Copy(all, stateDefects)
	maps.Copy(all, queueDefects)
	maps.Copy(all, blockDefects)
	maps.Copy(all, watchDefects)
	maps.Copy(all, votingDefects)
	maps.Copy(all, sharingDefects)
	maps.Copy(all, permitDefects)
	maps.Copy(all, valueDefects)
	return all
}

// TestBrokenStores checks that each defect fails its rules, and that the failure
// names the rule. The suite runs in a child process because it is meant to fail.
func TestBrokenStores(t *testing.T) {
	for name, d := range allDefects() {
		for rule := range strings.FieldsSeq(d.rules) {
			t.Run(name+" "+rule, func(t *testing.T) {
				t.Parallel()
				out, err := runSuite(t, name, "/^"+strings.Replace(rule, "/", "$/^", 1)+"$")
				if want := " " + rule + ": "; err == nil || !strings.Contains(out, want) {
					t.Errorf("rule %s did not detect the defect (exit error: %v); output:\n%s", rule, err, out)
				}
			})
		}
	}
}

// TestCorrectStore checks that the store passes without a defect, so each
// failure in TestBrokenStores is due to the defect. It also checks that every
// rule has a defect.
func TestCorrectStore(t *testing.T) {
	out, err := runSuite(t, "none", "")
	if err != nil {
		t.Errorf("the suite failed on a store without defects: %v\n%s", err, out)
	}
	seen := map[string]bool{}
	for _, d := range allDefects() {
		for rule := range strings.FieldsSeq(d.rules) {
			seen[rule] = true
		}
	}
	rules := regexp.MustCompile(`--- \w+: TestSuite/(\w+/[\w-]+) `).FindAllStringSubmatch(out, -1)
	if len(rules) == 0 {
		t.Error("the suite printed no rules")
	}
	for _, m := range rules {
		if !seen[m[1]] {
			t.Errorf("no defect covers rule %s", m[1])
		}
	}
}

// runSuite runs the matching rules of TestSuite in a child process, with the
// named defect.
func runSuite(t *testing.T, name, rules string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestSuite$"+rules, "-test.v", "-test.timeout=50s")
	cmd.Env = append(os.Environ(), defectEnv+"="+name)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestSuite is the entry point of the child processes. In the parent process it
// runs without a defect.
func TestSuite(t *testing.T) {
	d := allDefects()[os.Getenv(defectEnv)]
	var server *memstore.Server
	place := func(testing.TB) func() driver.Store {
		server = memstore.NewServer()
		shared := new(atomic.Int64)
		return func() driver.Store {
			s := &hookedStore{fullStore: server.Store().(fullStore), counter: shared}
			if d.inject != nil {
				d.inject(s)
			}
			return s
		}
	}
	restart := func(forget bool) {
		if forget {
			server.Forget()
		} else {
			server.Restart()
		}
	}
	drivertest.Run(t, drivertest.Harness{Virtual: true, Place: place, Restart: restart})
}
