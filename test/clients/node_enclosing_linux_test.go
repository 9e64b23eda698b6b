package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestNodeProgramIsRefusedTheLockOfItsRun(t *testing.T) {
	s := newSite(t, "sqlite")
	s.linkNodePackages()
	servertest.WriteFile(t, s.dir, "app.mjs", `import assert from "node:assert/strict";
		import { withLock, withOnce } from "holdfast";
		const [message, signal] = [/holdfast run that started this program/, AbortSignal.timeout(30_000)];
		await assert.rejects(withLock("k", assert.fail, { signal }), { name: "HoldfastError", code: "deadlock", message });
		await assert.rejects(withOnce("k", 1000, assert.fail, { signal }), { code: "deadlock", message });
		for (const waitMs of [0, 600_000]) await assert.rejects(withLock(["a", "k"], assert.fail, { waitMs }), { name: "HeldError", code: "held", message });
		await withLock("a", () => {});`)
	s.run("holdfast run k -- node app.mjs; holdfast run k -- holdfast agent -- node app.mjs")
}

func TestNodeDaemonWaitsForTheLockOfItsRun(t *testing.T) {
	testutil.NeedCommand(t, "setsid")
	s := newSite(t, "sqlite")
	s.linkNodePackages()
	servertest.WriteFile(t, s.dir, "app.mjs", `import { withLock } from "holdfast";
		console.log(await withLock("k", () => "granted", { waitMs: 1 }).catch((error) => error.message));`)
	if got := s.run("holdfast run k -- setsid --fork --wait node app.mjs"); !strings.Contains(got, "waited") {
		t.Errorf("got %q, want the end of a wait", got)
	}
}
