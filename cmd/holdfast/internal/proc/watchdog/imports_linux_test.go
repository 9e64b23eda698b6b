package watchdog

import (
	"os/exec"
	"strings"
	"testing"
)

func TestImportsAllowAnEarlyStart(t *testing.T) {
	deps, err := exec.CommandContext(t.Context(), "go", "list", "-deps").CombinedOutput()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, deps)
	}
	for dep := range strings.FieldsSeq(string(deps)) {
		if dep == "reflect" || dep == "strings" {
			t.Errorf("the package depends on %s; its documentation says why it must not", dep)
		}
	}
}
