//go:build soak && unix

package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTasksOfTrioAndTwistedShareNoLeaseAndDoNotHang(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest trio_tasks twisted_tasks")
}

func TestThreadKeepsItsLockAfterATimeoutOnUvloop(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest uvloop_executors")
}

func TestRandomInterruptsLeaveNoPythonLockHeld(t *testing.T) {
	out := newPythonSite(t, "redis").run(`python3 "$ROOT/test/clients/testdata/interrupts.py"`)
	if strings.TrimSpace(out) != "holders: 0" {
		t.Errorf("got:\n%s", out)
	}
}

func TestPythonNamesTheThreadThatKeepsALockAndFailsItsWaitsAfterOneTTL(t *testing.T) {
	s := newSite(t, "redis")
	servertest.WriteFile(t, s.dir, "program.py", `import asyncio, contextlib, threading, time, holdfast
ready = threading.Event()

async def main():
    with contextlib.suppress(TimeoutError):
        async with holdfast.lock("sync"):
            await asyncio.wait_for(asyncio.to_thread(ready.wait), 0.3)
    start = time.monotonic()
    try:
        async with asyncio.timeout(60), holdfast.lock("sync"):
            print("entered beside the thread")
    except holdfast.HeldError as error:
        print(error, "after a TTL:", time.monotonic() - start >= 30)
    finally:
        ready.set()
    await asyncio.sleep(0.1)
    async with holdfast.lock("sync", wait=20):
        print("entered afterwards")

asyncio.run(main())`)
	out := s.run("python3 program.py")
	for want, n := range map[string]int{
		"'sync' has ended, but keeps its lock until Event.wait returns": 2, // in the log and in the error
		"after a TTL: True": 1, "entered afterwards": 1,
	} {
		if strings.Count(out, want) != n {
			t.Errorf("want %q %d times in:\n%s", want, n, out)
		}
	}
}
