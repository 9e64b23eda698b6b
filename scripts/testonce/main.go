// Testonce is like go test -json, but does not build or run a package that has passed with the same
// inputs. It repeats that run's events instead. Go's own cache cannot do this, because it misses
// what child processes read, and every run has another TMPDIR.
//
//	testonce DIRECTORY [FLAG]... PACKAGE...
//
// DIRECTORY keeps the events. Packages are import paths or start with a dot, and the value of a flag
// must be neither. See inputs.go for what counts as an input.
package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: testonce DIRECTORY [FLAG]... PACKAGE...")
		os.Exit(2)
	}
	if err := run(os.Stdout, os.Args[1], os.Args[2:]); err != nil {
		if _, failed := errors.AsType[*exec.ExitError](err); !failed { // The events tell of that.
			fmt.Fprintln(os.Stderr, "testonce:", err)
		}
		os.Exit(1)
	}
}

var packageForm = regexp.MustCompile(`^(\.|[\w-]+\.\w+/)`)

func run(w io.Writer, dir string, args []string) error {
	flags := slices.DeleteFunc(slices.Clone(args), packageForm.MatchString)
	patterns := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return !packageForm.MatchString(arg) })
	packages, err := list(flags, patterns)
	if err != nil {
		return err
	}
	var changed []string
	for _, p := range packages {
		stored, _ := os.ReadFile(p.file(dir))
		if events, same := bytes.CutPrefix(stored, []byte(p.inputs+"\n")); !same {
			changed = append(changed, p.path)
		} else if _, err := w.Write(events); err != nil {
			return err
		}
	}
	if len(changed) == 0 {
		return nil
	}
	passed, testErr := test(w, slices.Concat(flags, changed))
	after, err := list(flags, slices.Collect(maps.Keys(passed)))
	for _, p := range after {
		if slices.Contains(packages, p) { // Otherwise a file was edited during the run.
			err = cmp.Or(err, os.MkdirAll(dir, 0o755), save(p.file(dir), p.inputs+"\n"+passed[p.path]))
		}
	}
	return cmp.Or(testErr, err)
}

// file has the events of the package's last success with the same flags.
func (p testPackage) file(dir string) string {
	return filepath.Join(dir, strings.ReplaceAll(p.path, "/", "_")+"."+p.flags)
}

// save leaves no part of a file behind if it is interrupted.
func save(name, content string) error {
	if err := os.WriteFile(name+".new", []byte(content), 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// unfinished matches the reasons for a skip that another run may not have; see scripts/testreport.
var unfinished = regexp.MustCompile(`\.go:\d+: (missing|inconclusive:) `)

// test runs go test, and returns the events of each package that has passed.
func test(w io.Writer, args []string) (passed map[string]string, err error) {
	cmd := exec.Command("go", append([]string{"test"}, args...)...)
	cmd.Stderr, cmd.Env = os.Stderr, append(os.Environ(), "GO_TEST=") // Some tests run the scripts.
	out, err := cmd.StdoutPipe()
	if err = cmp.Or(err, cmd.Start()); err != nil {
		return nil, err
	}
	passed = map[string]string{}
	events, doubtful := map[string][]byte{}, map[string]bool{}
	for lines := bufio.NewReader(io.TeeReader(out, w)); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return passed, cmd.Wait()
		}
		var e struct{ Action, Package, Test, Output string }
		_ = json.Unmarshal(line, &e) // Any other line belongs to no package.
		if e.Test == "" && strings.HasPrefix(e.Output, "ok  \t") {
			line = bytes.Replace(line, []byte(`\n"`), []byte(` (unchanged)\n"`), 1)
		}
		events[e.Package] = append(events[e.Package], line...)
		doubtful[e.Package] = doubtful[e.Package] || unfinished.MatchString(e.Output)
		if e.Test == "" && e.Action == "pass" && !doubtful[e.Package] {
			passed[e.Package] = string(events[e.Package])
		}
	}
}
