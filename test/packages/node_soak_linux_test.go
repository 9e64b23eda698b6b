//go:build soak

package packages

import (
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// npmInstall returns the manual's commands for the tarballs in vendor, with the given installer.
func npmInstall(t *testing.T, installer string) string {
	lines := regexp.MustCompile(`(?m)^npm install .*vendor/.*$`).FindAllString(readFile(t, checkout+"/docs/install.md"), -1)
	return strings.ReplaceAll(strings.Join(lines, "\n"), "npm install", installer)
}

// privateVersion is that of a build between releases.
const privateVersion = "v1.2.3+1"

// allSystems returns the systems of a whole release.
func allSystems(t *testing.T) []string {
	return strings.Fields(regexp.MustCompile(`supported=\((.*)\)`).FindStringSubmatch(readFile(t, checkout+"/scripts/release.sh"))[1])
}

// addCommand writes the clients' packages for some systems of a whole release into dir. program
// is their command.
func addCommand(t *testing.T, dir, version, program string, systems ...string) {
	servertest.Check(t, os.MkdirAll(dir, 0o755))
	work := t.TempDir()
	run(t, checkout, nil, "scripts/clients.sh", "pack", work)
	for _, name := range []string{"LICENSE", "THIRD_PARTY_LICENSES"} {
		servertest.WriteFile(t, work, name, "")
	}
	for _, name := range []string{"holdfast", "holdfast.exe"} {
		servertest.Check(t, os.Symlink(program, filepath.Join(work, name)))
	}
	env := []string{"VERSION=" + version, "SOURCE_DATE_EPOCH=0", "SYSTEMS=" + strings.Join(allSystems(t), " ")}
	for _, system := range systems {
		run(t, checkout, env, "python3", "scripts/add_command.py", system, work, work, dir)
	}
}

// vendorNodePackages copies a release's tarballs into a project, and adds one for a Mac with an empty command.
func vendorNodePackages(t *testing.T, release, project string) {
	others := t.TempDir()
	addCommand(t, others, privateVersion, os.DevNull, "darwin/arm64")
	run(t, project, nil, "sh", "-ec", `mkdir vendor; cp "$1"/*.tgz "$2"/holdfast-darwin-*.tgz vendor`, "sh", release, others)
}

func TestOneNodeProjectInstallsOnEverySystem(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	release, dir := t.TempDir(), t.TempDir()
	addCommand(t, release, privateVersion, os.DevNull, "linux/amd64", "windows/amd64")
	vendorNodePackages(t, release, dir)
	servertest.WriteFile(t, dir, "package.json", "{}")
	run(t, dir, nil, "sh", "-ec", npmInstall(t, "npm install --offline"))
	for _, system := range [][2]string{{"linux", "x64"}, {"darwin", "arm64"}, {"win32", "x64"}} {
		clone := t.TempDir()
		run(t, dir, nil, "cp", "-R", "package.json", "package-lock.json", "vendor", clone)
		run(t, clone, nil, "npm", "ci", "--offline", "--cache", t.TempDir(), "--os", system[0], "--cpu", system[1])
		want := "holdfast-" + system[0] + "-" + system[1]
		if got := run(t, clone, nil, "ls", "node_modules"); got != "holdfast\n"+want {
			t.Errorf("installed %q, want the client and %s", got, want)
		}
		find(t, clone, "node_modules/"+want+"/bin/holdfast*")
	}
}

func TestStandaloneBuildOfNextHasTheCommand(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	const version = "v1.2.3"
	private, workspace, npmrc := t.TempDir(), t.TempDir(), startNPM(t)
	addCommand(t, private, privateVersion, servertest.Command(t), "linux/"+runtime.GOARCH)
	addCommand(t, workspace+"/release", version, servertest.Command(t), "linux/"+runtime.GOARCH)
	runStep(t, workspace, npmEnv(t, npmrc, version), "Publish to npm")
	registry, _, _ := strings.Cut(readFile(t, npmrc), "\n")

	vendor := "cp -R " + private + " vendor\n"
	npm, pnpm := "npm install", "npx --yes pnpm@12.31.0 add --store-dir "+t.TempDir()
	t.Run("npm", func(t *testing.T) { checkNext(t, npm, vendor+npmInstall(t, npm), "turbopack", "webpack") })
	t.Run("pnpm", func(t *testing.T) { checkNext(t, pnpm, vendor+npmInstall(t, pnpm), "turbopack") })
	// pnpm 12 looks up the whole lock file in the given registry, and this one has only the client.
	pnpm10 := "npx --yes pnpm@10.34.9 add --store-dir " + t.TempDir()
	t.Run("pnpm by name", func(t *testing.T) { checkNext(t, pnpm10, pnpm10+" --"+registry+" holdfast", "turbopack") })
}

// checkNext builds a program, whose client the script installClient adds.
func checkNext(t *testing.T, installer, installClient string, bundlers ...string) {
	dir, env := t.TempDir(), []string{"NEXT_TELEMETRY_DISABLED=1"}
	servertest.Check(t, os.MkdirAll(dir+"/app/lock", 0o755))
	servertest.WriteFile(t, dir, "package.json", "{}")
	servertest.WriteFile(t, dir, "next.config.js", `module.exports = { output: "standalone" };`)
	servertest.WriteFile(t, dir, "app/lock/route.js", `import { withLock } from "holdfast";`, `export const dynamic = "force-dynamic";`,
		`export const GET = async () => new Response(await withLock("job", () => "locked").catch(String));`)
	run(t, dir, nil, "sh", "-ec", installer+" --ignore-scripts next@16.5.3 react@19.3.1 react-dom@19.3.1\n"+installClient)

	for _, bundler := range bundlers {
		t.Run(bundler, func(t *testing.T) {
			out := run(t, dir, env, "sh", "-ec", "rm -rf .next; node_modules/.bin/next build --"+bundler+" 2>&1")
			if strings.Contains(out, "holdfast/") || strings.Contains(out, "holdfast-linux") {
				t.Errorf("the build complains about the client:\n%s", out)
			}
			image := t.TempDir()
			run(t, dir, nil, "cp", "-a", ".next/standalone/.", image)
			if got := askNextServer(t, image, "/lock"); got != "locked" {
				t.Errorf("the route returned %q", got)
			}
		})
	}
}

// askNextServer starts a standalone build with nothing on its PATH, and returns the body of a route.
func askNextServer(t *testing.T, dir, route string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	address := listener.Addr().String()
	servertest.Check(t, listener.Close())
	host, port, _ := net.SplitHostPort(address)
	server := exec.CommandContext(t.Context(), "node", filepath.Join(dir, "server.js"))
	server.Env = []string{"HOSTNAME=" + host, "PORT=" + port, "HOLDFAST_STORE=memory:", "NEXT_TELEMETRY_DISABLED=1"}
	servertest.Check(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() })
	var reply *http.Response
	testutil.Eventually(t, "the server answers", func() bool {
		reply, err = http.Get("http://" + address + route)
		return err == nil
	})
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	servertest.Check(t, err)
	return string(body)
}
