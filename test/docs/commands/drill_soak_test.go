//go:build soak && unix

package commands

import (
	"sync"
	"testing"
	"time"
)

func TestDrillGuide(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/drill.md")
	server := p.redis("redis.example", "--appendonly", "yes")
	p.replacements = append(p.replacements, "--for 5m", "--for 47s")
	p.varies(timeOfDay, `to fail \(.+\)`, `last error: .+`, `itself after \w+`, `went on for [\d.]+s`, `3\ds`, `\d+ of \d+`, `[78][05]s`)
	var operator sync.WaitGroup
	defer operator.Wait()
	p.before("holdfast drill", func() {
		operator.Go(func() {
			time.Sleep(11 * time.Second)
			server.Stop()
			time.Sleep(33 * time.Second)
			server.Restart()
		})
	})
	p.run()
}
