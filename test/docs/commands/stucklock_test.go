//go:build unix

package commands

import (
	"strings"
	"testing"
)

// openStuckLockGuide returns the page with a store and a job.
func openStuckLockGuide(t *testing.T) *page {
	t.Helper()
	p := openPage(t, "guides/stuck-lock.md")
	p.setenv("HOLDFAST_STORE", p.redis("redis.example:6379").UnpausedURL())
	p.program("./backup.sh", blockingJob)
	return p
}

func TestStuckLockGuide(t *testing.T) {
	t.Parallel()
	p := openStuckLockGuide(t)
	p.showsThisHost("web-2")
	p.varies(`\d{4}-\d\d-\d\d `+timeOfDay, duration, processID, `client ID \w{8}`)
	p.remember(`\b[0-9a-f]{16}\b`) // the token and the fingerprint
	p.hold("holdfast run backup -- ./backup.sh")
	p.run()
	p.wantLoss("wait $!", "was revoked")
}

func TestCausesOfExit76(t *testing.T) {
	t.Parallel()
	p := openStuckLockGuide(t)
	p.wantLoss("holdfast run --max-hold 100ms a -- sleep 600 2>holder.log", "reached --max-hold")
	p.wantLoss("holdfast run b -- redis-cli DEL b 2>holder.log", "no longer has this hold")
}

// wantLoss checks that a command exits with 76, and that holder.log and the page both have message.
func (p *page) wantLoss(text, message string) {
	p.t.Helper()
	p.wantExit(text, 76)
	if log := p.sh("cat holder.log"); !strings.Contains(log, message) {
		p.t.Errorf("the message is %q, want one with %q", log, message)
	}
	if !strings.Contains(readPage(p.t, p.name), "| `"+message+"`") {
		p.t.Errorf("%s has no row for %q", p.name, message)
	}
}
