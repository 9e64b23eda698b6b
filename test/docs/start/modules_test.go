package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// go mod tidy also downloads what the tests of each imported package need. One import in one of
// those tests can therefore give every user the clients of all stores.
func TestProgramDownloadsNoOtherStoresClient(t *testing.T) {
	const module, maxModules = "github.com/holdfast-go/holdfast", 15
	checkout, err := filepath.Abs("../../..")
	servertest.Check(t, err)
	source, err := os.ReadFile("main_test.go")
	servertest.Check(t, err)
	dir := t.TempDir()
	servertest.WriteFile(t, dir, "main.go", string(source))
	servertest.WriteFile(t, dir, "go.mod", "module app", "go 1.27.0", "require "+module+" v0.0.0", "replace "+module+` => "`+filepath.ToSlash(checkout)+`"`)

	// Without the network, -e prints the modules that the cache lacks instead of adding them.
	tidy := exec.CommandContext(t.Context(), "go", "-C", dir, "mod", "tidy", "-e")
	tidy.Env = append(os.Environ(), "GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off", "GOWORK=off")
	out, err := tidy.CombinedOutput()
	if err != nil {
		t.Fatalf("go mod tidy: %v\n%s", err, out)
	}
	sums, err := os.ReadFile(filepath.Join(dir, "go.sum"))
	servertest.Check(t, err)
	var modules []string
	for _, m := range regexp.MustCompile(`(?m)^(?:go: downloading )?(\S+) v\d`).FindAllStringSubmatch(string(sums)+string(out), -1) {
		modules = append(modules, m[1])
	}
	slices.Sort(modules)
	modules = slices.Compact(modules)

	if len(modules) > maxModules || !slices.Contains(modules, "github.com/redis/go-redis/v9") {
		t.Errorf("the program needs %d modules, want go-redis and at most %d in all:\n%s", len(modules), maxModules, strings.Join(modules, "\n"))
	}
	otherClient := regexp.MustCompile(`/aws/|etcd|grpc|jackc|k8s|modernc|mongodb|mysql|zookeeper`)
	for _, m := range modules {
		if otherClient.MatchString(m) {
			t.Errorf("the program needs %s, which belongs to another store", m)
		}
	}
}
