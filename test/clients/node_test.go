//go:build unix

package clients

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

const nodeTests = `"$ROOT/clients/node/test"`

// linkNodePackages lets the site's programs import the client and the packages of its tests.
func (s *site) linkNodePackages() {
	s.run(`mkdir node_modules; ln -s "$ROOT/clients/node" node_modules/holdfast
		for name in pg ioredis redlock node-cron; do ln -s "$ROOT/clients/node/node_modules/$name" node_modules; done`)
}

// nodeExamples returns the JavaScript blocks of a page, with the site's store in the place of localhost.
func (s *site) nodeExamples(page string) (blocks []string) {
	text, err := os.ReadFile(root + "/" + page)
	servertest.Check(s, err)
	server, query, _ := strings.Cut(s.url, "?")
	local := strings.NewReplacer("redis://localhost?", server+"?"+query+"&", "redis://localhost", s.url, `"sqlite:"`, `"`+s.url+`"`)
	for _, rest := range strings.Split(string(text), "```js\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		blocks = append(blocks, local.Replace(block))
	}
	return blocks
}

func TestNodeClientFollowsTheProtocol(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"protocol", "stream", "outcome", "handover"} {
		t.Run(name, func(t *testing.T) {
			newSite(t, "sqlite").run("holdfast agent -- node " + nodeTests + "/" + name + ".test.mjs")
		})
	}
}

func TestNodeClientWithoutAWrapper(t *testing.T) {
	for _, name := range []string{"private", "api", "arguments", "stuck", "escape", "nested", "progress", "settings", "renewal", "clock"} {
		t.Run(name, func(t *testing.T) { newSite(t, "sqlite").run("node " + nodeTests + "/" + name + ".test.mjs") })
	}
}

func TestNodeReleasesAtExitOnlyTheLocksOfTheClientThatAsks(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]string{"exit": "", "crash": `throw new Error()`, "kill": `process.kill(process.pid, "SIGKILL")`} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "redis")
			s.linkNodePackages()
			servertest.WriteFile(t, s.dir, "app.mjs", `import { connect } from "holdfast";
				const [url, long] = [process.env.HOLDFAST_STORE, { ttlMs: 600_000 }];
				const [asking, other] = [connect(url, { releaseAtExit: true }), connect(url)];
				await other.acquire("other", long);
				await asking.withLock("detached", (lease) => lease.detach(), long);
				await asking.adopt(await other.withLock("adopted", (lease) => lease.detach(), long));
				await asking.acquire(["a", "b"], long);
				console.log("held");`, end)
			s.run(`node app.mjs 2>&1 | grep -x held
				for name in a b adopted; do holdfast run --wait 30s $name -- true; done
				for name in other detached; do holdfast run --no-wait $name -- false || test $? = 75; done`)
		})
	}
}

func TestNodeFence(t *testing.T) {
	for dialect, database := range map[fence.Dialect]func(testing.TB) string{
		fence.Postgres: func(tb testing.TB) string { return pgtest.Shared(tb).DatabaseURL(tb) },
		fence.MySQL:    func(tb testing.TB) string { return mysqltest.Shared(tb).URL(tb) },
	} {
		t.Run(string(dialect), func(t *testing.T) {
			s := newSite(t, "sqlite")
			s.env = append(s.env, "DATABASE_URL="+database(t))
			s.run("node " + nodeTests + "/fence.test.mjs")
		})
	}
}

// usesOfTheNodeGuide supplies and calls the functions of the guide's examples.
const usesOfTheNodeGuide = `
const done = [];
let sendInvoices = () => done.push("invoices");
await task.execute();
await task.execute();
assert.deepEqual(done, ["invoices"]);
for (const Refusal of [holdfast.HeldError, holdfast.NotDueError]) { // of another lock, inside the work
  const [empty, logged] = [holdfast.testStore(), []];
  console.error = (text) => logged.push(text);
  sendInvoices = () => Promise.reject(new Refusal());
  await task.execute();
  await empty.close();
  assert.deepEqual(logged, ["billing has failed:"]);
}
await task.destroy();`

func TestExamplesOfTheNodeGuideRun(t *testing.T) {
	s, database := newSite(t, "redis"), pgtest.Shared(t).DatabaseURL(t)
	s.env = append(s.env, "DATABASE_URL="+database)
	pgtest.Exec(t, database, "CREATE TABLE invoices AS SELECT 42 AS id, false AS paid")
	s.linkNodePackages()
	servertest.WriteFile(t, s.dir, "guide.mjs", append(s.nodeExamples("docs/guides/node.md"), usesOfTheNodeGuide)...)
	servertest.WriteFile(t, s.dir, "readme.mjs", s.nodeExamples("clients/node/README.md")...)
	out := s.run("node guide.mjs; node readme.mjs")
	if strings.Count(out, "fencing token: 1") != 3 || !strings.Contains(out, "released report") {
		t.Errorf("want three tokens and an event in:\n%s", out)
	}
	if want := "added sock\norder confirmed\nreceipt sent\nexporting"; !strings.Contains(out, want) {
		t.Errorf("want %q in:\n%s", want, out)
	}
	if got := pgtest.Exec(t, database, "SELECT count(*) FROM invoices, holdfast_fence WHERE paid AND name = 'lock:invoice:42'"); got != "1" {
		t.Errorf("got %s fenced invoices, want 1", got)
	}
}

func TestPortedProgramAndNodeRedlockExcludeEachOther(t *testing.T) {
	s := newSite(t, "sqlite")
	s.url = "redis://" + redistest.Start(t, redistest.Spec{}).Addr() // The page chooses the database.
	s.linkNodePackages()
	// The outer program's work is to run the other one, without its wait, and to print how that ends.
	const transfer = `import { spawnSync } from "node:child_process";
		function transfer() { if (process.argv[2]) console.log(spawnSync("node", [process.argv[2]]).stderr.toString()); }`
	impatient := strings.NewReplacer("retryCount: 50", "retryCount: 0", "waitMs: 10_000", "waitMs: 0", "5000", "60_000")
	for i, block := range s.nodeExamples("docs/migrate/from-node-redlock.md")[:2] {
		servertest.WriteFile(t, s.dir, []string{"old.mjs", "new.mjs"}[i], transfer, impatient.Replace(block))
	}
	for _, turn := range [][2]string{{"old.mjs new.mjs", "HeldError"}, {"new.mjs old.mjs", "ExecutionError"}} {
		if out := s.run("node " + turn[0]); !strings.Contains(out, turn[1]) {
			t.Errorf("%s: want %s in:\n%s", turn[0], turn[1], out)
		}
	}
}
