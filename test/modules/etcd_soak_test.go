//go:build soak

package modules

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

const (
	holdfast = "github.com/holdfast-go/holdfast"
	checkout = "../.."
)

// A module is a user's module in a temporary directory.
type module struct {
	t   *testing.T
	dir string
}

// newModule returns a module with a program of testdata, which requires one version of etcd.
func newModule(t *testing.T, program, requirement string) module {
	m := module{t, t.TempDir()}
	servertest.Check(t, os.CopyFS(m.dir, os.DirFS(filepath.Join("testdata", program))))
	m.goCommand("mod", "init", "example.com/service")
	m.goCommand("mod", "edit", "-require", requirement)
	m.goCommand("mod", "tidy")
	return m
}

func (m module) goCommand(args ...string) string {
	m.t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(m.t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = m.dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

func (m module) addRedisStore() {
	root, err := filepath.Abs(checkout)
	servertest.Check(m.t, err)
	servertest.WriteFile(m.t, m.dir, "locks.go", "package main", `import _ "`+holdfast+`/store/redisstore"`)
	m.goCommand("mod", "edit", "-require", holdfast+"@v0.0.0", "-replace", holdfast+"="+root)
	m.goCommand("mod", "tidy")
}

func (m module) wantOutput(want string, args ...string) {
	m.t.Helper()
	if got := m.goCommand(append([]string{"run", "."}, args...)...); got != want {
		m.t.Errorf("the program printed %q, want %q", got, want)
	}
}

func TestEmbeddedEtcdServerWorksBesideTheRedisStore(t *testing.T) {
	m := newModule(t, "embed", "go.etcd.io/etcd/server/v3@v3.6.8")
	m.addRedisStore()
	m.wantOutput("stored")
}

// Debian's server is etcd 3.4, which client 3.6 rejects.
func TestDocumentedReplacementKeepsAnOldClusterAccepted(t *testing.T) {
	server := etcdtest.Shared(t)
	page, err := os.ReadFile(checkout + "/docs/reference/dependencies.md")
	servertest.Check(t, err)
	commands := regexp.MustCompile(`(?m)^go (mod .*)$`).FindAllStringSubmatch(string(page), -1)
	if commands == nil {
		t.Fatal("the page has no go mod command")
	}
	m := newModule(t, "oldcluster", "go.etcd.io/etcd/client/v3@v3.5.21")
	m.addRedisStore()
	for _, command := range commands {
		m.goCommand(strings.Fields(command[1])...)
	}
	m.wantOutput("connected", server.Addr())
}
