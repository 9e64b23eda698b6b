//go:build unix

package commands

import (
	"strings"
	"testing"
)

func TestKindsGuide(t *testing.T) {
	p := openPage(t, "guides/kinds.md")
	p.file("jobs", "")
	for _, job := range []string{"import-shard", "build-index"} {
		p.program("./"+job, "echo "+job+" $1 >>jobs")
	}
	wantJobs := func(want ...string) {
		t.Helper()
		if got := p.sh("cat jobs"); got != strings.Join(want, "\n")+"\n" {
			t.Fatalf("these jobs ran:\n%swant %q", got, want)
		}
		p.file("jobs", "")
	}

	p.before("./import-shard 2", func() {
		if output, status := p.try("holdfast latch wait --no-wait shards"); status != 75 {
			t.Errorf("a wait before the last worker exited with %d, want 75: %s", status, output)
		}
	})
	p.before("latch wait", func() { p.sh("holdfast latch wait --no-wait shards") }) // or the page would hang
	p.run()
	wantJobs("import-shard 1", "import-shard 2", "build-index")
}
