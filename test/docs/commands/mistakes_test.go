//go:build unix

package commands

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The soak runs the page's sleep and TTLs as they are. The gate expires the lock itself.
func TestMistakes(t *testing.T) {
	t.Parallel()
	p := openPage(t, "mistakes.md")
	server := p.redis("localhost:6379")
	p.varies(`\(integer\) \d{4,5}`) // a TTL, and not the -1 of a key without one
	if !testutil.Soak {
		p.replace("--ttl 3s", "--ttl 3m")
		p.replace("sleep 10", "true")
		p.after("a=$(", func() { server.Do("PEXPIRE", "job", 1) })
	}
	p.run()
}
