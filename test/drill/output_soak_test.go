//go:build soak && unix

package drill

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestResultSurvivesAClosedPipe(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	deleteLocks := func(s *redistest.Server) { s.Do("DEL", "drill:1{29}", "drill:13{27}") }
	turns := newTurns()
	defer turns.Wait()
	for name, c := range map[string]struct {
		format string
		fault  func(*redistest.Server)
		event  string // Ctrl-C follows it.
		code   int
		result string
	}{
		"second holder":         {"--json=false", deleteLocks, "a second client", 2, "The store forgot locks"},
		"second holder in JSON": {"--json", deleteLocks, "a second client", 2, `"event":"result","severity":"critical"`},
		"no recovery":           {"--json=false", (*redistest.Server).Kill, "requests began", 1, "had not recovered"},
	} {
		turns.run(t, name, func(t *testing.T, started func()) {
			server := redistest.Start(t, redistest.Spec{})
			drill := exec.CommandContext(t.Context(), servertest.Command(t), "drill", c.format,
				"--name", "drill", "--ttl", "1h", "--for", "1m", "--store", server.URL())
			var stderr strings.Builder
			drill.Stderr = &stderr
			pipe, err := drill.StdoutPipe()
			servertest.Check(t, err)
			servertest.Check(t, drill.Start())
			lines := bufio.NewScanner(pipe)
			awaitLine(t, lines, "Locking with")
			started()
			time.Sleep(5 * time.Second) // Each holder checks its lock once, and would notice the fault first.
			c.fault(server)
			awaitLine(t, lines, c.event)

			servertest.Check(t, pipe.Close())
			servertest.Check(t, drill.Process.Signal(os.Interrupt))
			_ = drill.Wait()
			if code := drill.ProcessState.ExitCode(); code != c.code || !strings.Contains(stderr.String(), c.result) {
				t.Errorf("want exit code %d and %q, got %d:\n%s", c.code, c.result, code, &stderr)
			}
		})
	}
}

func awaitLine(t *testing.T, lines *bufio.Scanner, text string) {
	t.Helper()
	for lines.Scan() {
		if strings.Contains(lines.Text(), text) {
			return
		}
	}
	t.Fatalf("the drill ended without %q", text)
}
