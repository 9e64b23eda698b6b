//go:build soak

package packages

import (
	"debug/buildinfo"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

const module = "github.com/holdfast-go/holdfast"

// An origin is a git repository that stands for the module's address. Its branch main starts at the
// checkout's last commit, without the changes since.
type origin struct {
	*testing.T
	repo string
	env  []string
}

func newOrigin(t *testing.T) origin {
	testutil.NeedCommand(t, "git")
	dir := t.TempDir()
	repo, config := filepath.Join(dir, "origin"), filepath.Join(dir, "gitconfig")
	servertest.WriteFile(t, dir, "gitconfig", `[url "file://`+repo+`"]`, "insteadOf = https://"+module,
		"[safe]", "directory = *", "[user]", "name = test", "email = test@example.com")
	git := []string{"GIT_CONFIG_GLOBAL=" + config, "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=file"}
	run(t, checkout, git, "git", "clone", "-q", "--no-tags", ".", repo)
	run(t, repo, git, "git", "checkout", "-q", "-B", "main")

	// The user's module cache serves the dependencies to an empty one. So Holdfast does not stay in
	// a cache, and the installation needs no network. Tidying downloads all that a user's would.
	run(t, repo, git, "scripts/tidy.sh", "--check")
	proxy := filepath.Join(run(t, checkout, nil, "go", "env", "GOMODCACHE"), "cache", "download")
	return origin{t, repo, append(git,
		"GOPRIVATE="+module, "GONOPROXY="+module, "GOPROXY=file://"+proxy, "GOSUMDB=off", "GOMODCACHE="+filepath.Join(dir, "modules"),
		"GOFLAGS=-modcacherw -trimpath", "CGO_ENABLED=0", // as in a release, to share its build cache
	)}
}

// install installs a version of the command, and returns its path.
func (o origin) install(version string) string {
	dir := o.TempDir()
	run(o, dir, append(o.env, "GOBIN="+dir), "go", "install", module+"/cmd/holdfast@"+version)
	return filepath.Join(dir, "holdfast")
}

// This would fail for a replace line, or for an embedded file that git or a module's zip file leaves out.
func TestGoInstall(t *testing.T) {
	o := newOrigin(t)
	for _, version := range []string{"main", "latest"} {
		program := o.install(version)
		checkCommand(t, program, lastCommit(t))
		checkVersions(t, program)
	}
}

func TestCommandFromSeveralCommitsRefusesToRun(t *testing.T) {
	o := newOrigin(t)
	run(t, o.repo, o.env, "git", "commit", "-q", "--allow-empty", "-m", "later") // Go takes the library from this one.
	ran := filepath.Join(t.TempDir(), "ran")
	job := exec.Command(o.install(lastCommit(t)), "run", "--store", "sqlite:"+t.TempDir(), "backup", "--", "touch", ran)
	out, _ := job.CombinedOutput()
	if _, err := os.Stat(ran); err == nil || job.ProcessState.ExitCode() != 64 || !strings.Contains(string(out), "go install ./cmd/holdfast") {
		t.Errorf("%v, want exit code 64, advice and no job: %s", job.ProcessState, out)
	}
}

func TestPreparedReleaseInstallsByVersion(t *testing.T) {
	const version = "v1.99.0"
	o := newOrigin(t)
	clone := t.TempDir()
	run(t, clone, o.env, "git", "clone", "-q", o.repo, ".")
	run(t, o.repo, o.env, "git", "config", "receive.denyCurrentBranch", "ignore")
	commands := run(t, clone, o.env, "scripts/prepare-release.sh", version)
	if tags := run(t, clone, o.env, "git", "tag"); tags != "" {
		t.Errorf("the script has created the tags %s", tags)
	}
	run(t, clone, o.env, "scripts/tidy.sh", "--check")
	run(t, clone, o.env, "go", "list", "-deps", "-test", "-tags", "soak", "work") // The gate must work without the tags.
	run(t, clone, o.env, "sh", "-ec", commands+"; git commit -q --allow-empty -m later; git push -q")

	program := o.install(version)
	if got := run(t, clone, nil, program, "run", "--store", "sqlite:"+t.TempDir(), "job", "--", program, "version"); !strings.HasPrefix(got, "holdfast "+version+" ") {
		t.Errorf("the job printed %q, want the version %s", got, version)
	}
	checkVersions(t, program)

	got := run(t, postgresProgram(t), o.env, "sh", "-ec", "go get $0; go mod tidy; go run . 2>&1", module+"/store/postgresstore@"+version)
	if !strings.Contains(got, "fencing token: ") {
		t.Errorf("the program printed %q, want a token", got)
	}
}

// release tags a version as RELEASING.md says.
func (o origin) release(version string) {
	clone := o.TempDir()
	run(o, clone, o.env, "git", "clone", "-q", o.repo, ".")
	run(o, o.repo, o.env, "git", "config", "receive.denyCurrentBranch", "ignore")
	run(o, clone, o.env, "sh", "-ec", run(o, clone, o.env, "scripts/prepare-release.sh", version))
}

func TestReleasedModulesRiseTogether(t *testing.T) {
	const first, second = "v1.98.0", "v1.99.0"
	o := newOrigin(t)
	o.release(first)
	o.release(second)
	const importMonitor = `echo "package main; import _ \"$0/monitor/otelmonitor\"" >monitor.go; `
	for _, tt := range []struct{ name, step, want string }{
		{"the root alone is raised", "go get $0@" + second, second},
		{"a further module is imported", importMonitor + "go mod tidy", first}, // The root has selected its version.
		{"a further module is fetched", importMonitor + "go get $0/monitor/otelmonitor@latest", second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			app := postgresProgram(t)
			run(t, app, o.env, "sh", "-ec", "go get $0; go mod tidy", module+"/store/postgresstore@"+first)
			if got := run(t, app, o.env, "sh", "-ec", tt.step+"; go run . 2>&1", module); !strings.Contains(got, "fencing token: ") {
				t.Errorf("the program printed %q, want a token", got)
			}
			if got := run(t, app, o.env, "go", "list", "-m", "-f", "{{.Version}}", module+"/store/postgresstore"); got != tt.want {
				t.Errorf("the store has %s, want %s", got, tt.want)
			}
		})
	}

	t.Run("a program with only Redis gets no other client", func(t *testing.T) {
		app := t.TempDir()
		servertest.WriteFile(t, app, "main.go", readFile(t, checkout+"/test/docs/start/main_test.go"))
		got := run(t, app, o.env, "sh", "-ec", "go mod init app; go get $0; go mod tidy; go vet; go list -m all", module+"@"+second)
		for _, client := range []string{"jackc/pgx", "go-sql-driver", "go.etcd.io", "mongo-driver", "aws-sdk-go", "modernc.org", "gocron/v2"} {
			if strings.Contains(got, client) {
				t.Errorf("the program's modules include %s:\n%s", client, got)
			}
		}
	})
}

func TestLibraryFromSeveralCommitsRefusesUntilItsAdviceIsFollowed(t *testing.T) {
	o, app := newOrigin(t), postgresProgram(t)
	run(t, o.repo, o.env, "git", "commit", "-q", "--allow-empty", "-m", "later") // Tidy takes the store from this one.
	got := run(t, app, o.env, "sh", "-ec", "go get $0; go mod tidy; ! go run . 2>&1", module+"@"+lastCommit(t))
	advice := regexp.MustCompile(`go get \S+@VERSION`).FindString(got)
	if advice == "" {
		t.Fatalf("the program printed %q, want advice", got)
	}
	got = run(t, app, o.env, "sh", "-ec", strings.Replace(advice, "VERSION", lastCommit(t), 1)+"; go run . 2>&1")
	if !strings.Contains(got, "fencing token: ") {
		t.Errorf("the program printed %q, want a token", got)
	}
}

// postgresProgram returns a new module with a program that locks on PostgreSQL.
func postgresProgram(t *testing.T) string {
	dir := t.TempDir()
	toPostgres := strings.NewReplacer("redisstore", "postgresstore", "redis://localhost:6379", pgtest.Shared(t).DatabaseURL(t))
	servertest.WriteFile(t, dir, "main.go", toPostgres.Replace(readFile(t, checkout+"/test/modules/testdata/main.go")))
	run(t, dir, nil, "go", "mod", "init", "app")
	return dir
}

// checkVersions checks that the program links the third-party versions that the checkout's tests use.
func checkVersions(t *testing.T, program string) {
	const format = "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}{{end}}{{end}}"
	tested := strings.Fields(run(t, checkout, nil, "go", "list", "-deps", "-f", format, "./cmd/holdfast"))
	slices.Sort(tested)
	tested = slices.Compact(tested)

	info, err := buildinfo.ReadFile(program)
	servertest.Check(t, err)
	var linked []string
	for _, dep := range info.Deps {
		if !strings.HasPrefix(dep.Path, module) {
			linked = append(linked, dep.Path+"@"+dep.Version)
		}
	}
	slices.Sort(linked)
	if !slices.Equal(linked, tested) {
		t.Errorf("the command links\n%v\nbut the tests use\n%v", linked, tested)
	}
}
