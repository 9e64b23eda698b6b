//go:build soak

package packages

import (
	"bufio"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// run runs a program in dir with more environment variables, and returns its standard output.
func run(t testing.TB, dir string, env []string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	c := exec.Command(args[0], args[1:]...)
	c.Dir, c.Env, c.Stderr = dir, append(os.Environ(), env...), &stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s%s", args, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// lastCommit returns the hash of the checkout's last commit.
func lastCommit(t *testing.T) string { return run(t, checkout, nil, "git", "rev-parse", "HEAD") }

// checkCommand uses an installed command as a new user would, in an empty home directory.
// Its version must contain the hash of commit, or be one of its tags.
func checkCommand(t *testing.T, program, commit string) {
	home := t.TempDir()
	env := []string{"HOME=" + home, "XDG_STATE_HOME=" + home, "HOLDFAST_STORE=sqlite:"}

	version := strings.Fields(run(t, home, env, program, "version"))[1]
	tags := run(t, checkout, nil, "git", "tag", "--points-at", commit)
	if !strings.Contains(version, commit[:7]) && !strings.Contains(tags, version) {
		t.Errorf("version = %s, want that of commit %s", version, commit)
	}
	if got := run(t, home, env, program, "run", "backup", "--", "printenv", "HOLDFAST_NAME"); got != "backup" {
		t.Errorf("run printed %q, want backup", got)
	}

	// The server runs under a lock, so that it has one to show.
	server := exec.CommandContext(t.Context(), program, "run", "installed-job", "--", program, "serve", "--listen", "127.0.0.1:0")
	server.Dir, server.Env, server.Stderr = home, env, t.Output()
	stdout, err := server.StdoutPipe()
	servertest.Check(t, err)
	servertest.Check(t, server.Start())
	defer func() {
		_ = server.Process.Signal(syscall.SIGTERM)
		if err := server.Wait(); err != nil {
			t.Errorf("serve ended with %v", err)
		}
	}()
	link, err := bufio.NewReader(stdout).ReadString('\n')
	servertest.Check(t, err)
	checkConsole(t, strings.TrimSpace(link))
}

// checkConsole logs in, which leads to the list of locks. The page has the style sheet and the
// script in it.
func checkConsole(t *testing.T, link string) {
	jar, err := cookiejar.New(nil)
	servertest.Check(t, err)
	resp, err := (&http.Client{Jar: jar, Timeout: testutil.Timeout}).Get(link)
	servertest.Check(t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("login: %s, %v", resp.Status, err)
	}
	for _, pattern := range []string{`installed-job`, `<style>.*prefers-color-scheme.*</style>`, `<script>.*fetch\(.*</script>`} {
		if !regexp.MustCompile("(?s)" + pattern).Match(page) {
			t.Errorf("the page does not match %s:\n%s", pattern, page)
		}
	}
}
