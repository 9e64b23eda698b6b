package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A testPackage is a package with tests. Its inputs are:
//
//   - the repository's files in and below its folder, and the source of the packages that it imports
//   - the paths that its tests name with "../"
//   - the whole repository, if it is under test or scripts, or builds a program
//   - the modules' versions, Go's settings, the tests' variables and the installed programs
type testPackage struct {
	path          string
	flags, inputs string // digests
}

// A listing is a package as go list describes it.
type listing struct {
	ImportPath, Dir                       string
	GoFiles, CgoFiles, SFiles, EmbedFiles []string
	TestGoFiles, XTestGoFiles             []string
	Deps                                  []string
}

var (
	relativePath = regexp.MustCompile(`"(\.\./[^"]*)"`)
	readsAnyFile = regexp.MustCompile(`Join\("\.\."|servertest\.(Build|Command|SourceTree)\b`)
	testVariable = regexp.MustCompile(`^(HOLDFAST_\w+|RAPID_\w+|CI|FULL|STORE|GORACE|GODEBUG|GOMAXPROCS|PATH|TZ)=`)
)

// list returns the packages with tests, in the order of the patterns.
func list(flags, patterns []string) (packages []testPackage, err error) {
	if len(patterns) == 0 {
		return nil, nil
	}
	t, err := readTree()
	if err != nil {
		return nil, err
	}
	machine, err := describeMachine()
	if err != nil {
		return nil, err
	}
	const fields = "-json=ImportPath,Dir,GoFiles,CgoFiles,SFiles,EmbedFiles,TestGoFiles,XTestGoFiles,Deps"
	build := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return flag != "-race" })
	all, err := output("go", slices.Concat([]string{"list", "-deps", "-test", fields}, build, patterns)...)
	if err != nil {
		return nil, err
	}
	listings := map[string]listing{}
	for d := json.NewDecoder(bytes.NewReader(all)); d.More(); {
		var l listing
		if err := d.Decode(&l); err != nil {
			return nil, err
		}
		listings[l.ImportPath] = l
	}
	paths, err := output("go", append([]string{"list", "-find"}, patterns...)...)
	for path := range strings.FieldsSeq(string(paths)) {
		if _, hasTests := listings[path+".test"]; hasTests {
			packages = append(packages, testPackage{path, digest(flags), digest([]any{machine, t.inputs(listings, path)})})
		}
	}
	return packages, err
}

// A tree has the digest of each file that Git does not ignore, by its absolute path.
type tree struct {
	root  string
	files map[string]string
}

func readTree() (tree, error) {
	root, err := output("git", "rev-parse", "--show-toplevel")
	if err != nil {
		return tree{}, err
	}
	t := tree{root: strings.TrimSpace(string(root)), files: map[string]string{}}
	names, err := output("git", "-C", t.root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	for name := range strings.SplitSeq(string(names), "\x00") {
		path := filepath.Join(t.root, name)
		content, readErr := os.ReadFile(path)
		if info, statErr := os.Stat(path); readErr == nil && statErr == nil {
			t.files[path] = fmt.Sprintf("%x %v", sha256.Sum256(content), info.Mode())
		}
	}
	return t, err
}

// inputs returns the part of t.files on which the tests of a package depend.
func (t tree) inputs(listings map[string]listing, path string) map[string]string {
	files := map[string]bool{}
	for _, name := range listings[path+".test"].Deps {
		dep := listings[name]
		for _, file := range slices.Concat(dep.GoFiles, dep.CgoFiles, dep.SFiles, dep.EmbedFiles) {
			files[filepath.Join(dep.Dir, file)] = true
		}
	}
	folders := t.folders(listings[path])
	inputs := maps.Clone(t.files)
	maps.DeleteFunc(inputs, func(file, _ string) bool {
		isModule := filepath.Base(file) == "go.mod" || filepath.Base(file) == "go.sum"
		mayBeRead := slices.ContainsFunc(folders, func(folder string) bool { return isWithin(file, folder) })
		return !files[file] && !isModule && !mayBeRead
	})
	return inputs
}

// folders returns the folders and files that the package's tests may read.
func (t tree) folders(p listing) []string {
	if isWithin(p.Dir, filepath.Join(t.root, "test")) || isWithin(p.Dir, filepath.Join(t.root, "scripts")) {
		return []string{t.root}
	}
	folders := []string{p.Dir}
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		source, err := os.ReadFile(filepath.Join(p.Dir, name))
		if err != nil || readsAnyFile.Match(source) {
			return []string{t.root}
		}
		for _, m := range relativePath.FindAllSubmatch(source, -1) {
			folders = append(folders, filepath.Join(p.Dir, string(m[1])))
		}
	}
	return folders
}

func isWithin(path, folder string) bool {
	return path == folder || strings.HasPrefix(path, folder+string(filepath.Separator))
}

// describeMachine changes when a program is installed or upgraded, because that changes a folder on
// the PATH or dpkg's list.
func describeMachine() ([]string, error) {
	settings, err := output("go", "env", "GOVERSION", "GOOS", "GOARCH", "GOFLAGS", "GOEXPERIMENT", "CGO_ENABLED")
	facts := slices.DeleteFunc(os.Environ(), func(variable string) bool { return !testVariable.MatchString(variable) })
	slices.Sort(facts)
	for _, path := range append(filepath.SplitList(os.Getenv("PATH")), "/var/lib/dpkg/status") {
		if info, err := os.Stat(path); err == nil {
			facts = append(facts, fmt.Sprint(path, info.ModTime().UnixNano()))
		}
	}
	return append(facts, string(settings), fmt.Sprint(os.Getuid())), err
}

func output(program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %v", program, args[0], err)
	}
	return out, nil
}

func digest(v any) string {
	data, _ := json.Marshal(v) // It sorts the keys of maps.
	return fmt.Sprintf("%.12x", sha256.Sum256(data))
}
