//go:build soak && unix

package clients

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// newNodeProject returns a site with a copy of the client and the given packages.
func newNodeProject(t *testing.T, packages string) *site {
	s := newSite(t, "sqlite")
	s.run(`echo {} >package.json; npm install --ignore-scripts --no-audit --no-fund ` + packages + `
		mkdir node_modules/holdfast; cp -R "$ROOT/clients/node/dist" "$ROOT/clients/node/package.json" node_modules/holdfast`)
	return s
}

func TestJestKeepsNoThreadOfAClosedStore(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the threads are counted in /proc")
	}
	s := newNodeProject(t, "jest@30.5.2")
	for i := range 6 {
		servertest.WriteFile(t, s.dir, fmt.Sprintf("lock%d.test.js", i), `const fs = require("fs"), holdfast = require("holdfast");
			jest.useFakeTimers();
			const store = holdfast.testStore();
			afterAll(store.close);
			test("locks", async () => {
				await fs.promises.appendFile("threads", ""); // This starts the pool of threads for files.
				fs.appendFileSync("threads", fs.readdirSync("/proc/self/task").length + " ");
				await store.busy("busy");
				await expect(holdfast.withLock("busy", () => {}, { waitMs: 0 })).rejects.toThrow(holdfast.HeldError);
				expect(await holdfast.withLock("free", () => 7)).toBe(7);
			}, 60_000);`)
	}
	out := s.run("node_modules/.bin/jest --runInBand --detectOpenHandles --cacheDirectory cache")
	if strings.Contains(out, "open handle") || strings.Contains(out, "Warning") {
		t.Errorf("Jest complains:\n%s", out)
	}
	if threads := strings.Fields(s.run("cat threads")); len(threads) != 6 || threads[5] != threads[1] {
		t.Errorf("the files began with %v threads, want no growth", threads)
	}
}

func TestNodeLocksWorkWhenNockForbidsConnections(t *testing.T) {
	t.Parallel()
	// These versions replace node:http, intercept its requests, and intercept sockets.
	for _, version := range []string{"13.5.6", "14.0.10", "15.0.7"} {
		t.Run(version, func(t *testing.T) {
			s := newNodeProject(t, "nock@"+version)
			servertest.WriteFile(t, s.dir, "app.mjs", `import nock from "nock";`, `nock.disableNetConnect();`,
				`const { withElection } = await import("holdfast");`,
				`await withElection("k", "renewed on this thread", () => new Promise((resolve) => setTimeout(resolve, 5000)), { ttlMs: 4000 });`)
			s.run("node app.mjs")
		})
	}
}

func TestBunKeepsItsLeases(t *testing.T) {
	if runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
		t.Skip("the package of Bun is for linux/amd64")
	}
	newNodeProject(t, "@oven/bun-linux-x64-baseline@1.4.5").run(`cp "$ROOT/test/clients/testdata/bun.mjs" .
		export DO_NOT_TRACK=1 PATH="$PWD/node_modules/@oven/bun-linux-x64-baseline/bin:$PATH"
		i=0
		for command in "bun bun.mjs" "bun bun.mjs close" "holdfast agent -- bun bun.mjs"; do
			HOLDFAST_STORE=sqlite:$PWD/store$((i += 1)) $command & pids="$pids $!"
		done
		for pid in $pids; do wait $pid; done`)
}
