//go:build unix

package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestDataAtALocksKeyFailsTheCall(t *testing.T) {
	s := newSite(t, "redis")
	servertest.WriteFile(t, s.dir, "write.sh", `url=${HOLDFAST_STORE%%\?*}
		redis-cli -u "$url" hset "$(redis-cli -u "$url" keys "*$1" | head -1)" hat 2`)
	servertest.WriteFile(t, s.dir, "program.py", `import holdfast, subprocess
try:
    with holdfast.lock("python-cart"):
        subprocess.run(["sh", "write.sh", "python-cart"], check=True)
except holdfast.LostError as e:
    print(e)`)
	servertest.WriteFile(t, s.dir, "program.cjs", `const { execFileSync } = require("node:child_process");
		const { withLock, LostError } = require(process.env.ROOT + "/clients/node");
		withLock("node-cart", () => void execFileSync("sh", ["write.sh", "node-cart"]))
			.catch((e) => console.log(e instanceof LostError && e.message));`)
	out := s.run("python3 program.py 2>&1; node program.cjs 2>&1")
	for _, name := range []string{"python-cart", "node-cart"} {
		if want := `"` + name + `": lock lost: the application has added data`; strings.Count(out, want) != 1 {
			t.Errorf("want %q once in:\n%s", want, out)
		}
	}
}
