//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// workerProgram is the tutorial's first Go block. TestGoBlocks keeps the two equal.
const workerProgram = `
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/redisstore" // registers redis://
)

func main() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	err = locks.Do(ctx, "report", func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("working with token", lease.Token())
		select {
		case <-time.After(10 * time.Minute): // stands for the real work
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if err != nil {
		log.Print(err)
	}
}
`

// saveProgram is the tutorial's second Go block.
const saveProgram = `
package main

import (
	"context"
	"log"
	"os"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/redis/go-redis/v9"
)

func main() {
	lease, err := fence.FromEnv()
	if err != nil {
		log.Fatal(err)
	}
	rdb := redis.NewClient(&redis.Options{Addr: "localhost:6379"})
	err = redisfence.Do(context.Background(), rdb, lease, "SET", "result", os.Args[1]).Err()
	if err != nil {
		log.Fatal(err)
	}
}
`

// The soak runs the page's sleep and TTL as they are. The gate replaces them with events.
func TestTutorial(t *testing.T) {
	t.Parallel()
	p := openPage(t, "tutorial.md")
	server := p.redis("localhost:6379")
	p.goInClone(map[string]string{"worker/main.go": workerProgram, "save/main.go": p.rewrite(saveProgram)})
	p.showsThisHost("laptop")
	p.varies(timeOfDay, duration, processID)
	p.remember(token)

	// A reader types slowly enough for these.
	p.before("--no-wait", func() { p.await("holdfast show report") })
	p.after("kill $!", func() { p.try("wait $!") })
	p.before("cat worker.log", func() { p.sh("wait $!") })
	p.before("holdfast ls", func() { p.await("holdfast ls | grep report") })

	if !testutil.Soak {
		p.program("./until-waiter", `until holdfast show report | grep -q '^waiters  *1'; do sleep 0.05; done`)
		p.replace("sleep 20", "./until-waiter")
		p.replace("--ttl 15s", "--ttl 15m")
	}
	p.after("kill -9", func() {
		p.try("wait $!")
		p.wantHeld("holdfast run --no-wait report -- true")
		if !testutil.Soak {
			server.Do("PEXPIRE", "report", 1)
		}
	})
	p.run()
}

// goInClone adds a go command that works in the repository, with further files that only it
// sees. It installs programs on the page's PATH.
func (p *page) goInClone(files map[string]string) {
	p.t.Helper()
	root, err := filepath.Abs("../../..")
	servertest.Check(p.t, err)
	replace := map[string]string{}
	for name, content := range files {
		replace[filepath.Join(root, name)] = p.file(name, content)
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	servertest.Check(p.t, err)
	overlay := p.file("overlay.json", string(text))
	// With the test's own settings and flags, go finds the packages and the command up to date.
	var env []string
	for _, v := range os.Environ() {
		if key, _, _ := strings.Cut(v, "="); key == "PATH" || key == "HOME" || key == "CC" ||
			strings.HasPrefix(key, "GO") || strings.HasPrefix(key, "CGO_") || strings.HasPrefix(key, "XDG_") {
			env = append(env, quote(v))
		}
	}
	p.program("go", fmt.Sprintf(`verb=$1; shift; exec env %s GOPROXY=off GOBIN=%s %s -C %s "$verb" -ldflags=-s -overlay %s "$@"`,
		strings.Join(env, " "), quote(p.bin), quote(p.lookPath("go")), quote(root), quote(overlay)))
}
