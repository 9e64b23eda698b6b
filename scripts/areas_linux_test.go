package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The area b also runs the command in $B.
const threeAreas = `set -euo pipefail
source scripts/common.sh
source scripts/areas.sh
areas=(a:1 b:1 c:1) computing=${COMPUTING:-}
run_area() { printf %s "$1" >>build/ran && { [ "$1" != b ] || eval "${B:-}"; }; }
run_areas soak
`

func TestRunRepeatsOnlyWhatHasNotPassed(t *testing.T) {
	testutil.NeedCommand(t, "git")
	testutil.NeedCommand(t, "pgrep")
	scripts, _ := os.Getwd()
	for _, c := range []struct {
		name, first string
		fails       bool
		second, ran string
	}{
		{"passed", "bash soak", false, "bash soak", ""},
		{"killed", "B='kill -9 0' bash soak", true, "bash soak", "bc"},
		{"terminated", "B='kill $$; while [ $SECONDS -lt 60 ]; do :; done; touch survived' bash soak", true, "bash soak", "bc"},
		{"failed", "B=false bash soak", true, "bash soak", "b"},
		{"failed in the background", "COMPUTING=b B=false bash soak", true, "bash soak", "b"},
		{"reported from the background", "COMPUTING=b B=false bash soak | grep 'b failed; see'", false, "bash soak", "b"},
		{"lacked a tool", "B='echo SKIP p: missing etcd' bash soak", false, "bash soak", "b"},
		{"edited", "bash soak", false, "echo >>code; bash soak", "abc"},
		{"new file", "bash soak", false, "touch new; bash soak", "abc"},
		{"edited during the run", "B='echo >>code' bash soak", true, "git checkout code; bash soak", "bc"},
		{"edit undone during the run", "B='touch -d tomorrow code' bash soak", true, "touch code; bash soak", "bc"},
		{"more stores", "STORE=etcd bash soak", false, "bash soak", "abc"},
		{"more combinations", "bash soak", false, "FULL=1 bash soak", "abc"},
		{"other seed", "SOAK_SEED=1 bash soak", false, "SOAK_SEED=2 bash soak", "abc"},
		{"from the start", "bash soak", false, "RESUME=0 bash soak", "abc"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			run := func(script string, fails bool) {
				t.Helper()
				cmd := exec.Command("bash", "-ec", script, "bash", scripts, threeAreas)
				cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir()}
				cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
				if out, err := cmd.CombinedOutput(); (err != nil) != fails {
					t.Fatalf("%s: %v\n%s", script, err, out)
				}
			}
			run(`mkdir scripts; cp "$1"/{common,modules,areas}.sh scripts; echo "$2" >soak; echo build >.gitignore; touch code
				git init; git add .; git -c user.name=test -c user.email=test@example.com commit -m Start`, false)
			run(c.first, c.fails)
			run(": >build/ran; "+c.second, false)
			if ran, err := os.ReadFile(filepath.Join(dir, "build/ran")); err != nil || strings.TrimSpace(string(ran)) != c.ran {
				t.Errorf("the second run had the areas %q, %v; want %q", ran, err, c.ran)
			}
		})
	}
}
