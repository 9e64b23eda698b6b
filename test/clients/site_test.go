//go:build unix

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

var (
	root, _ = filepath.Abs("../..")
	workers = map[string]string{
		"python": `python3 "$ROOT/test/clients/testdata/worker.py"`,
		"node":   `node "$ROOT/test/clients/testdata/worker.cjs"`,
	}
)

// binDir returns the directory of the command. Under TestFallback, its agent refuses every stream.
func binDir(tb testing.TB) string {
	dir := usualBinDir(tb)
	if strings.HasPrefix(tb.Name(), "TestFallback/") {
		return fallbackBinDir(tb)
	}
	return dir
}

// fallbackBinDir builds a command that overlooks the header Upgrade, as if a proxy had dropped it.
var fallbackBinDir = servertest.Once(func(tb testing.TB) string {
	file, scratch, bin := root+"/cmd/holdfast/internal/agent/stream.go", tb.TempDir(), servertest.Dir(tb)
	text, err := os.ReadFile(file)
	servertest.Check(tb, err)
	before, after, found := strings.Cut(string(text), `Header.Get("Upgrade")`)
	if !found {
		tb.Fatalf("%s does not read the header Upgrade", file)
	}
	servertest.WriteFile(tb, scratch, "stream.go", before+`Header.Get("Dropped")`+after)
	servertest.WriteFile(tb, scratch, "overlay.json", fmt.Sprintf(`{"Replace": {%q: %q}}`, file, scratch+"/stream.go"))
	build := exec.Command("go", "-C", root, "build", "-ldflags=-s -w", "-overlay", scratch+"/overlay.json", "-o", bin, "./cmd/holdfast")
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return bin
})

// usualBinDir builds the command and the Node client.
var usualBinDir = servertest.Once(func(tb testing.TB) string {
	cmd := exec.Command("scripts/clients.sh", "node")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return filepath.Dir(servertest.Command(tb))
})

// A site is a working directory and an empty store.
type site struct {
	*testing.T
	dir, url string
	env      []string
}

func newSite(t *testing.T, store string) *site {
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	t.Parallel()
	s := siteAt(t, stores.Named(store).URL(t), root, binDir(t))
	servertest.WriteFile(t, s.dir, "counter", "0")
	return s
}

// siteAt returns a site with the clients of a source tree, and the command in the directory bin.
func siteAt(t *testing.T, url, tree, bin string) *site {
	env := append(os.Environ(), "ROOT="+tree, "PATH="+bin+":"+os.Getenv("PATH"), "HOLDFAST_STORE="+url,
		"PYTHONPATH="+tree+"/clients/python/src", "PYTHONDONTWRITEBYTECODE=1")
	s := &site{T: t, dir: t.TempDir(), url: url}
	mark := "TEST_SITE=" + s.dir
	s.env = append(env, mark)
	if strings.HasPrefix(url, "sqlite:") {
		t.Cleanup(func() { awaitPrivateAgents(mark) })
	}
	return s
}

// awaitPrivateAgents waits for those that have a variable. Each ends just after its program, and
// writes to the embedded store's folder until then, which would make the removal of that folder fail.
func awaitPrivateAgents(variable string) {
	isAgent := func(process string) bool {
		command, _ := os.ReadFile(process + "/cmdline")
		if !strings.Contains(string(command), "\x00agent\x00--private") {
			return false
		}
		env, _ := os.ReadFile(process + "/environ")
		return slices.Contains(strings.Split(string(env), "\x00"), variable)
	}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	// A test may have left one frozen.
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if processes = slices.DeleteFunc(processes, func(p string) bool { return !isAgent(p) }); len(processes) == 0 {
			return
		}
	}
}

// command returns a shell command, which is killed when the test ends.
func (s *site) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = s.dir, s.env, 10*time.Second
	return cmd
}

func (s *site) run(script string) string {
	s.Helper()
	out, err := s.command(script).CombinedOutput()
	if err != nil {
		s.Errorf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func (s *site) client() *holdfast.Client {
	locks, err := holdfast.Open(s.Context(), s.url, nil)
	servertest.Check(s, err)
	s.Cleanup(func() { _ = locks.Close(s.Context()) })
	return locks
}

// readCounter returns the count, followed by the token of each addition.
func (s *site) readCounter() (numbers []int64) {
	text, _ := os.ReadFile(s.dir + "/counter")
	for word := range strings.FieldsSeq(string(text)) {
		n, _ := strconv.ParseInt(word, 10, 64)
		numbers = append(numbers, n)
	}
	return numbers
}

func (s *site) add(lease *holdfast.Lease) error {
	numbers := append(s.readCounter(), lease.Token())
	numbers[0]++
	time.Sleep(2 * time.Millisecond)
	return os.WriteFile(s.dir+"/counter", []byte(strings.Trim(fmt.Sprint(numbers), "[]")), 0o600)
}

func (s *site) checkCounter(want int) {
	numbers := s.readCounter()
	if len(numbers) != want+1 || numbers[0] != int64(want) {
		s.Fatalf("got %v, want the count %d and as many tokens", numbers, want)
	}
	for i := 2; i < len(numbers); i++ {
		if numbers[i] <= numbers[i-1] {
			s.Errorf("token %d follows %d", numbers[i], numbers[i-1])
		}
	}
}

// guideBlocks returns the guide's examples in one language.
func (s *site) guideBlocks(language string) []string {
	text, err := os.ReadFile(root + "/docs/guides/agent.md")
	servertest.Check(s, err)
	return fencedBlocks(string(text), language)
}

func fencedBlocks(text, language string) (blocks []string) {
	for _, rest := range strings.Split(text, "```"+language+"\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		blocks = append(blocks, block)
	}
	return blocks
}
