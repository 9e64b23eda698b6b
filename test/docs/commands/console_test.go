//go:build unix

package commands

import (
	"encoding/json"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestConsoleGuide(t *testing.T) {
	p := openPage(t, "guides/console.md")
	p.tools("curl")
	p.setenv("HOLDFAST_CONSOLE_TOKEN", "0123456789abcdef")
	p.redis("localhost:6379")
	p.sh("holdfast acquire --store redis://localhost:6379 --ttl 1h backup")

	demo, real, proxy := servertest.Addr(t), servertest.Addr(t), servertest.Addr(t)
	p.replace("serve --demo", "serve --demo --listen "+demo)
	p.replace("serve --store", "serve --listen "+real+" --store")
	p.replace("127.0.0.1:7420", real)
	p.replace("curl -H", "curl >reply.json -H")
	p.replace("serve --public-url", "serve --listen "+servertest.Addr(t)+" --public-url")
	p.replace("ops.example:8080", proxy)
	p.blocks("nginx") // test/browser runs it
	p.background("serve --public-url", "http://"+proxy+"/locks/")
	p.background("serve --demo", "http://"+demo)
	p.background("serve --store", "http://"+real)
	// The console reads the store in the background.
	awaitLocks := func(addr string) {
		p.await(`curl -s --oauth2-bearer "$HOLDFAST_CONSOLE_TOKEN" http://` + addr + `/api/v1/locks | grep -q fingerprint`)
	}
	p.after("serve --demo", func() { awaitLocks(demo) })
	p.after("serve --store", func() { awaitLocks(real) })
	p.run()

	var reply struct{ Locks []struct{ Name string } }
	text := p.sh("cat reply.json")
	if err := json.Unmarshal([]byte(text), &reply); err != nil || len(reply.Locks) != 1 || reply.Locks[0].Name != "backup" {
		t.Errorf("the API replied %s, want the lock backup", text)
	}
}
