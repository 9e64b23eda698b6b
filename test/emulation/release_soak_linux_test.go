//go:build soak

package emulation

import (
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// programsEnv names the directory of the programs. It is set inside the namespaces.
const programsEnv = "HOLDFAST_EMULATED_PROGRAMS"

var namespaces = []string{"--user", "--map-root-user", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"}

// isolated builds the programs for a system, and runs the test again in new namespaces, after the
// shell command setUp. There it returns the programs' directory. Outside it returns "".
func isolated(t *testing.T, system, setUp string, tools ...string) (programs string) {
	if dir := os.Getenv(programsEnv); dir != "" {
		interfaces, err := net.Interfaces()
		servertest.Check(t, err)
		for _, i := range interfaces {
			if i.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
				t.Fatalf("the network namespace has the interface %s", i.Name)
			}
		}
		return dir
	}
	// A skip inside would look like a pass.
	for _, tool := range append(tools, "git", "unshare", "ip", "redis-server") {
		testutil.NeedCommand(t, tool)
	}
	// The shell stays as the first process, which collects orphans.
	enter := slices.Concat(namespaces, []string{"sh", "-c", "ip link set lo up && " + setUp + ` && "$@"; exit`, "sh"})
	if out, err := exec.Command("unshare", append(enter, "true")...).CombinedOutput(); err != nil {
		testutil.Missing(t, "the user namespaces of Linux 6.7: "+strings.TrimSpace(string(out)))
	}
	self, err := os.Executable()
	servertest.Check(t, err)
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	env := []string{programsEnv + "=" + buildPrograms(t, system)}
	t.Log(runTool(t, env, "unshare", append(enter, self, "-test.v", "-test.timeout=12m", "-test.run=^"+t.Name()+"$/"+subtests)...))
	return ""
}

// buildPrograms unpacks a new release, and adds the job and the conformance test to its directory.
func buildPrograms(t *testing.T, system string) string {
	goos, goarch, _ := strings.Cut(system, "/")
	release, unpacked := t.TempDir(), t.TempDir()
	runTool(t, []string{"SYSTEMS=" + system, "RELEASE_DIR=" + release, "VERSION="}, "../../scripts/release.sh")
	if goos == "windows" {
		runTool(t, nil, "unzip", "-q", findOne(t, release+"/*.zip"), "-d", unpacked)
	} else {
		runTool(t, nil, "tar", "-xzf", findOne(t, release+"/*.tar.gz"), "-C", unpacked)
	}
	dir := findOne(t, unpacked+"/*")
	env := []string{"CGO_ENABLED=0", "GOOS=" + goos, "GOARCH=" + goarch}
	runTool(t, env, "go", "build", "-trimpath", "-buildvcs=false", "-o", dir+"/", "./testdata/job")
	runTool(t, env, "go", "test", "-c", "-trimpath", "-vet=off", "-tags=soak", "-o", dir+"/", "./conformance")
	return dir
}

// runTool runs a program of this machine, which must succeed, and returns its output.
func runTool(t *testing.T, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	return string(out)
}

func findOne(t *testing.T, pattern string) string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) != 1 {
		t.Fatalf("%s matches %q, %v; want one file", pattern, paths, err)
	}
	return paths[0]
}
