package interop

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A build compiles or installs a driver, and returns its command line and working
// directory.
type build func(testing.TB) (argv []string, dir string)

// Cached runs commands in a copy of the directory src and returns the copy's path. The
// result is reused while the files and commands are unchanged.
func Cached(tb testing.TB, src string, commands ...[]string) string {
	tb.Helper()
	dir, err := cached(src, commands)
	if err != nil {
		tb.Fatal(err)
	}
	return dir
}

func cached(src string, commands [][]string) (string, error) {
	key, err := fingerprint(src, commands)
	if err != nil {
		return "", err
	}
	base, err := cacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(base, filepath.Base(src)+"-"+key)
	unlock, err := lockFile(dir + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	done := filepath.Join(dir, ".built")
	if _, err := os.Stat(done); err == nil {
		return dir, nil
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	if err := os.CopyFS(dir, os.DirFS(src)); err != nil {
		return "", err
	}
	for _, argv := range commands {
		if err := execute(dir, argv); err != nil {
			return "", err
		}
	}
	return dir, os.WriteFile(done, nil, 0o644)
}

func execute(dir string, argv []string) error {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, out)
	}
	return err
}

// cacheDir returns the directory in which drivers are built.
func cacheDir() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	base = filepath.Join(base, "holdfast-interop")
	return base, os.MkdirAll(base, 0o755)
}

// lockFile acquires an exclusive flock on the named file.
func lockFile(name string) (unlock func(), err error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, err
	}
	return func() { _ = f.Close() }, nil
}

// fingerprint hashes the files in src and the commands.
func fingerprint(src string, commands [][]string) (string, error) {
	h := sha256.New()
	fmt.Fprintln(h, commands)
	err := filepath.WalkDir(src, func(name string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(name)
		fmt.Fprintln(h, name, len(b))
		h.Write(b)
		return err
	})
	return hex.EncodeToString(h.Sum(nil))[:16], err
}

// checkoutDir returns the output directory for binaries that include Holdfast. It is
// specific to this checkout, so that concurrent runs each test their own code.
func checkoutDir(name string) (string, error) {
	base, err := cacheDir()
	if err != nil {
		return "", err
	}
	wd, err := os.Getwd()
	sum := sha256.Sum256([]byte(wd))
	return filepath.Join(base, name+"-"+hex.EncodeToString(sum[:8])), err
}

// goDrivers builds all Go drivers, relying on Go's build cache.
var goDrivers = sync.OnceValues(func() (string, error) {
	dir, err := checkoutDir("go")
	if err != nil {
		return "", err
	}
	unlock, err := lockFile(dir + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	out, err := exec.Command("go", "build", "-o", dir+"/", "./drivers/go/...").CombinedOutput()
	if err != nil {
		err = fmt.Errorf("go build: %w\n%s", err, out)
	}
	return dir, err
})

// buildCommand builds the holdfast command and returns its path.
var buildCommand = sync.OnceValues(func() (string, error) {
	dir, err := checkoutDir("command")
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "holdfast")
	cmd := exec.Command("go", "build", "-o", name, "./cmd/holdfast")
	cmd.Dir = ".."
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("go build: %w\n%s", err, out)
	}
	return name, err
})

// goDriver builds drivers/go/NAME.
func goDriver(name string) build {
	return func(tb testing.TB) ([]string, string) {
		tb.Helper()
		dir, err := goDrivers()
		if err != nil {
			tb.Fatal(err)
		}
		return []string{filepath.Join(dir, name)}, ""
	}
}

// pythonDriver installs drivers/python/FILE.
func pythonDriver(file string) build {
	return func(tb testing.TB) ([]string, string) {
		tb.Helper()
		testutil.NeedCommand(tb, "python3")
		dir := Cached(tb, "drivers/python",
			[]string{"python3", "-m", "venv", ".venv"},
			[]string{".venv/bin/pip", "install", "--quiet", "--disable-pip-version-check", "-r", "requirements.txt"})
		return []string{filepath.Join(dir, ".venv/bin/python"), file}, dir
	}
}

// nodeDriver installs drivers/node/FILE.
func nodeDriver(file string) build {
	return func(tb testing.TB) ([]string, string) {
		tb.Helper()
		testutil.NeedCommand(tb, "node")
		testutil.NeedCommand(tb, "npm")
		dir := Cached(tb, "drivers/node", []string{"npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"})
		return []string{"node", file}, dir
	}
}

// javaDriver builds a Maven module in drivers/java whose main class is pkg.Driver.
func javaDriver(module, pkg string) build {
	return func(tb testing.TB) ([]string, string) {
		tb.Helper()
		return javaCommand(javaClassPath(tb, module), pkg), ""
	}
}

// javaClassPath builds a Maven module in drivers/java, and returns its classes and libraries.
func javaClassPath(tb testing.TB, module string) string {
	tb.Helper()
	testutil.NeedCommand(tb, "javac")
	testutil.NeedCommand(tb, "mvn")
	target := filepath.Join(Cached(tb, "drivers/java", []string{"mvn", "-q", "-B", "-T", "3", "compile"}), module, "target")
	return filepath.Join(target, "classes") + string(filepath.ListSeparator) + filepath.Join(target, "dependency", "*")
}

// javaCommand returns the command line that runs the class pkg.Driver.
func javaCommand(classPath, pkg string) []string {
	return []string{"java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", classPath, pkg + ".Driver"}
}

// clientGoDriver builds the module drivers/clientgo.
func clientGoDriver(tb testing.TB) ([]string, string) {
	tb.Helper()
	dir := Cached(tb, "drivers/clientgo", []string{"go", "build", "-trimpath", "-buildvcs=false", "-o", "clientgo", "."})
	return []string{filepath.Join(dir, "clientgo")}, ""
}
