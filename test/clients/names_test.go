//go:build unix

package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestEachLanguageShowsOnlyTheStartOfANameThatIsTooLong(t *testing.T) {
	s := newSite(t, "sqlite")
	s.env = append(s.env, "NAME=refresh:"+strings.Repeat("x", 1100)+"secret")
	servertest.WriteFile(t, s.dir, "program.py", "import holdfast, os", `holdfast.lock(os.environ["NAME"]).acquire()`)
	servertest.WriteFile(t, s.dir, "program.cjs", `require(process.env.ROOT + "/clients/node").acquire(process.env.NAME);`)
	for _, command := range []string{"python3 program.py", "node program.cjs", `holdfast run "$NAME" -- true`, `holdfast show "$NAME"`} {
		if out := s.run("! " + command); !strings.Contains(out, `"refresh:x`) || strings.Contains(out, "xsecret") {
			t.Errorf("%s: want only the start of the name in:\n%s", command, out)
		}
	}
}
