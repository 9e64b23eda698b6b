//go:build soak

package modules

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTidyFindsAndRepairsEachModule(t *testing.T) {
	root, err := filepath.Abs(checkout)
	servertest.Check(t, err)
	clone := module{t, t.TempDir()}
	clone.run("git", "clone", "-q", root, ".")
	for name, edit := range map[string]string{
		"a needless requirement":   "-require=github.com/robfig/cron/v3@v3.0.1 store/s3store/go.mod",
		"an older version":         "-require=github.com/jackc/pgx/v5@v5.5.5 fence/pgxfence/go.mod",
		"an older version to link": "-require=github.com/jackc/pgx/v5@v5.5.5 cmd/holdfast/go.mod",
		"a missing replace line":   "-dropreplace=" + holdfast + "/store/s3store bench/go.mod",
	} {
		clone.run(append([]string{"go", "mod", "edit"}, strings.Fields(edit)...)...)
		if out, _ := exec.Command(filepath.Join(clone.dir, "scripts/tidy.sh"), "--check").CombinedOutput(); !strings.Contains(string(out), "run: make tidy") {
			t.Errorf("%s: the check printed: %s", name, out)
		}
		clone.run("scripts/tidy.sh")
		clone.run("scripts/tidy.sh", "--check")
		clone.run("git", "checkout", "-q", ".")
	}
}
