//go:build unix

package commands

import (
	"strings"
	"testing"
)

func TestRenamedJobHoldsBothNames(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/rename.md")
	p.setenv("HOLDFAST_STORE", p.redis("redis.example:6379").UnpausedURL())
	p.program("./sell.sh", blockingJob)
	p.checked = []string{"python", "js"} // test/clients runs those.
	p.run()

	stop := p.hold(strings.TrimSpace(p.blocks("sh")[0]))
	p.wantHeld("holdfast run --no-wait item:7 -- true")
	p.wantHeld("holdfast run --no-wait lock:item:7 -- true")
	stop()
	p.sh("holdfast run --no-wait item:7 --also lock:item:7 -- true")
}
