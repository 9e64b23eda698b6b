//go:build soak && unix

package clients

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var crawlers = map[string]string{
	"python": `python3 "$ROOT/test/clients/testdata/crawler.py"`,
	"node":   `node "$ROOT/test/clients/testdata/crawler.cjs"`,
}

func TestCrawlerHearsOfItsDeadlockOnce(t *testing.T) {
	t.Parallel()
	for language, crawler := range crawlers {
		for name, c := range map[string]struct {
			store, wrapper string
			args           string // see crawler.py
		}{
			"narrow":       {"mysql", "", "3 3 3"},
			"wide":         {"sqlite", "", "10 20 20"},
			"shared":       {"postgres", "holdfast agent --", "10 20 20"},
			"many_holders": {"redis", "", "300 299 2"},
		} {
			t.Run(language+"/"+name, func(t *testing.T) {
				s := newSite(t, c.store)
				s.wantOneDeadlock(fmt.Sprintf(`exec %s sh -c 'exec %s %s >program.log 2>&1' 2>agent.log`, c.wrapper, crawler, c.args))
			})
		}
	}
}

// wantOneDeadlock runs a script that hangs, and writes program.log and agent.log.
func (s *site) wantOneDeadlock(script string) {
	const report = `holds "walk" and waits for "walk"`
	read := func(name string) string {
		text, _ := os.ReadFile(s.dir + "/" + name)
		return string(text)
	}
	program := s.command(script)
	servertest.Check(s, program.Start())
	defer program.Wait()
	defer program.Process.Signal(syscall.SIGTERM)
	testutil.Eventually(s, "the program has written something", func() bool { return read("program.log") != "" })
	time.Sleep(12 * time.Second) // two more checks
	if got := read("program.log"); strings.Count(got, report) != 1 || strings.Count(got, "\n") > 2 {
		s.Errorf("want only one report in:\n%s", got)
	}
	if got := read("agent.log"); strings.Count(got, report) > 1 {
		s.Errorf("the agent repeats the report:\n%s", got)
	}
	if got := s.run("holdfast show walk"); !strings.Contains(got, report) {
		s.Errorf("the calls no longer wait in a deadlock:\n%s", got)
	}
}

func TestCrawlerThatLeavesOnePermitFinishesWithoutAReport(t *testing.T) {
	t.Parallel()
	for language, crawler := range crawlers {
		t.Run(language, func(t *testing.T) {
			if got := newSite(t, "redis").run(crawler + " 5 3 4"); got != "pages: 16\n" {
				t.Errorf("got %q, want only 16 pages", got)
			}
		})
	}
}
