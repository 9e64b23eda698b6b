//go:build unix

package clients

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// pythonExamples returns the Python blocks of a page, with the site's store in the place of theirs.
func (s *site) pythonExamples(page string) (blocks []string) {
	text, err := os.ReadFile(root + "/" + page)
	servertest.Check(s, err)
	server, _, _ := strings.Cut(s.url, "?")
	local := strings.NewReplacer(`"redis://localhost`, `"`+server, `"sqlite:"`, `"`+server+`"`)
	for _, rest := range strings.Split(local.Replace(string(text)), "```python\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		blocks = append(blocks, block)
	}
	return blocks
}

func TestExamplesOfThePythonGuideRun(t *testing.T) {
	s := newSite(t, "sqlite")
	needsFramework := func(block string) bool { return strings.HasPrefix(block, "# ") } // The soak runs those.
	servertest.WriteFile(t, s.dir, "guide.py", slices.DeleteFunc(s.pythonExamples("docs/guides/python.md"), needsFramework)...)
	servertest.WriteFile(t, s.dir, "readme.py", s.pythonExamples("clients/python/README.md")...)
	out := s.run(`sql() { python3 -c 'import sqlite3, sys; print(sqlite3.connect("shop.db").execute(sys.argv[1]).fetchall())' "$1"; }
		sql 'CREATE TABLE invoices AS SELECT 42 AS id, false AS paid'
		python3 guide.py; python3 readme.py; sql 'SELECT name, paid FROM holdfast_fence, invoices'`)
	for want, n := range map[string]int{
		"fencing token: 1": 5, "released lock:invoice:43": 1, "added hat": 1,
		"exporting": 1, "order confirmed\nreceipt sent": 1, "('lock:invoice:42', 1)": 1,
		"a test has taken it away": 2, // in the log and in the error
	} {
		if strings.Count(out, want) != n {
			t.Errorf("want %q %d times in:\n%s", want, n, out)
		}
	}
}

func TestPythonExcludesACommandInTheOtherDefaultDirectory(t *testing.T) {
	out := newSite(t, "sqlite").run(`unset HOLDFAST_STORE XDG_STATE_HOME; export HOME=$PWD
		holdfast run k -- env XDG_STATE_HOME=$PWD/state python3 -c 'import holdfast
try: holdfast.connect("sqlite:").lock("k", wait=0).acquire()
except holdfast.Error as error: print(error.code)'`)
	if !strings.Contains(out, "held") {
		t.Errorf("want the code held in:\n%s", out)
	}
}
