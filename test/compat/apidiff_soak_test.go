//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

// An apiEdit replaces text throughout a client's file. Without a report, it is compatible.
type apiEdit struct{ file, old, new, report string }

// checkAPIEdits runs a check of the API on a folder of v0.5.0 and edited copies of it. That
// takes much CPU time, so its callers do not run beside the tests in real time.
func checkAPIEdits(t *testing.T, interpreter, script, folder string, edits map[string]apiEdit) {
	released := filepath.Join(v050.tree(t), folder)
	for name, edit := range edits {
		t.Run(name, func(t *testing.T) {
			edited := t.TempDir()
			must(t, os.CopyFS(edited, os.DirFS(released)))
			file := filepath.Join(edited, edit.file)
			text := readFile(t, file)
			if !strings.Contains(text, edit.old) {
				t.Fatalf("%s does not contain %q", edit.file, edit.old)
			}
			must(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, edit.old, edit.new)), 0o644))
			out, err := exec.Command(interpreter, filepath.Join(moduleRoot, script), released, edited).CombinedOutput()
			if (err == nil) != (edit.report == "") || !strings.Contains(string(out), edit.report) {
				t.Errorf("got %v, want the report %q:\n%s", err, edit.report, out)
			}
		})
	}
}

func TestPythonCheckReportsOnlyIncompatibleChanges(t *testing.T) {
	testutil.NeedCommand(t, "python3")
	const client, lease = "holdfast/_client.py", "holdfast/_lease.py"
	checkAPIEdits(t, "python3", "scripts/apidiff.py", "clients/python/src", map[string]apiEdit{
		"removed name":       {"holdfast/__init__.py", `"holders",`, "", "holdfast.holders: removed"},
		"removed method":     {"holdfast/testing.py", "def lose(", "def drop(", "holdfast.testing.Locks.lose: removed"},
		"removed protocol":   {"holdfast/_lock.py", "def __aenter__(", "def _aenter(", "Lock.__aenter__: removed"},
		"removed attribute":  {"holdfast/_errors.py", "self.code", "self._code", "HeldError.code: removed"},
		"removed field":      {client, "    label: str\n", "", "Holder.label: removed"},
		"removed option":     {client, "    max_hold: float | None\n", "", "holdfast.lock: max_hold was removed"},
		"renamed parameter":  {client, "connect(url:", "connect(address:", "connect: url was removed"},
		"moved parameter":    {client, "name: Name, limit: int,", "limit: int, name: Name,", "semaphore: limit has moved"},
		"keyword only":       {client, `Name, value: str = ""`, `Name, *, value: str = ""`, "elect: value is now keyword-only"},
		"no default":         {client, "permits: int = 1", "permits: int", "semaphore: permits is now required"},
		"other default":      {client, "fair: bool = False", "fair: bool = True", "lock: fair has another default"},
		"required parameter": {client, "connect(url: str", "connect(url: str, x: int", "connect: x is new and required"},
		"narrower option":    {client, "wait: float | None", "wait: float", "lock: wait no longer accepts NoneType"},
		"wider result":       {lease, "def token(self) -> int", "def token(self) -> int | None", "Lease.token: may now give NoneType"},
		"coroutine":          {lease, "def check(", "async def check(", "Lease.check: is no longer a function"},
		"other base":         {"holdfast/_errors.py", "StaleError(LostError)", "StaleError(Error)", "no longer a subclass of LostError"},

		"optional parameter": {client, "connect(url: str", "connect(url: str, x: int = 0", ""},
		"new, wider options": {client, "    ttl: float\n", "    ttl: float | None\n    label: str\n", ""},
		"narrower result":    {client, "-> Leader | None", "-> Leader", ""},
		"private name":       {client, "_get(", "_fetch(", ""},
	})
}

func TestNodeCheckReportsOnlyIncompatibleChanges(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	runTool(t, filepath.Join(moduleRoot, "scripts", "clients.sh"), "tools")
	const types = "types.d.ts"
	checkAPIEdits(t, "node", "clients/node/apidiff.mjs", "clients/node/dist", map[string]apiEdit{
		"removed name":       {"index.d.ts", `export { onEvent } from "./events";`, "", "onEvent: removed"},
		"removed type":       {types, "FenceOptions", "GuardOptions", "FenceOptions: removed"},
		"removed method":     {types, "markInterrupted(): void;", "", "Lease.markInterrupted: removed"},
		"removed disposal":   {types, "[Symbol.asyncDispose](): Promise<void>;", "", "Client.[asyncDispose]: removed"},
		"removed option":     {types, "maxHold?: number;", "", "withLock(options).maxHold: removed"},
		"inline option":      {types, "after?: bigint;", "", "leader(options).after: removed"},
		"removed parameter":  {"fence.d.ts", ", table?: string", "", "fenceSchema(table): removed"},
		"removed overload":   {types, "writeLock(this: void, names:", "writeLocks(this: void, names:", "writeLock(name"},
		"moved parameter":    {types, "name: string, limit: number", "limit: number, name: string", "semaphore(name): no longer accepts string"},
		"required option":    {types, "fair?:", "fair:", "lock(options).fair: no longer accepts undefined"},
		"required parameter": {"locks.d.ts", "string | URL)", "string | URL, x: number)", "connect(x): is new and required"},
		"narrower parameter": {"locks.d.ts", "string | URL", "string", "connect(url): no longer accepts URL"},
		"type in a callback": {types, "readonly token: bigint", "readonly token: number", "withLock(work)(lease).token: may now give number"},
		"type in a promise":  {types, "pid: number", "pid?: number", "holders().pid: may now give undefined"},
		"other base":         {"errors.d.ts", "HeldError extends HoldfastError", "HeldError extends Error", "no longer a subclass of HoldfastError"},

		"optional parameter": {"locks.d.ts", "string | URL)", "string | URL, x?: number)", ""},
		"new, wider options": {types, "ttl?: number;", "ttl?: number | string; label?: string;", ""},
		"new member":         {types, "check(): void;", "check(): void; extend(): void;", ""},
		"narrower result":    {types, "Leader | undefined", "Leader", ""},
	})
}
