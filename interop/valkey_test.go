package interop

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestValkey runs the Redis store's conformance suite in both layouts, and its error
// mapping tests, against Valkey.
func TestValkey(t *testing.T) {
	testutil.NeedCommand(t, "micromamba")
	install := exec.Command("../scripts/install-server.sh", "valkey-9.1.0")
	install.Stderr = t.Output()
	program, err := install.Output()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "test", "-count=1", "-v", "-tags", "soak", "./store/redisstore/...",
		"-run", "^(TestConformance|TestErrorMap)$/^(hash|string|[A-Z].*)$")
	cmd.Dir = ".."
	cmd.Env = append(os.Environ(), "HOLDFAST_REDIS_SERVER="+strings.TrimSpace(string(program)))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// go test succeeds if -run matches nothing, so check that the tests ran.
	for _, name := range []string{"TestConformance/hash/exclusion/counter", "TestConformance/string/exclusion/counter", "TestErrorMap"} {
		if !strings.Contains(string(out), "--- PASS: "+name+" ") {
			t.Errorf("%s did not run", name)
		}
	}
}
