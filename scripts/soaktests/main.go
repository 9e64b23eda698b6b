// Soaktests finds the tests that the tag soak adds or changes, so that the soak need not repeat
// the rest of the gate. It prints the arguments of go test that select them.
//
//	go test -tags soak $(go run ./scripts/soaktests ./store/etcdstore/...)
//
// A test is selected if its file needs the tag, or if it uses something that varies, directly or
// through other declarations of its package's tests. Declarations are matched by name alone, so
// a doubtful test is selected. With -fixtures, only the tests that take a store from
// test/harness/stores are selected.
package main

import (
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// varying matches the names from other packages that behave differently in the soak. The
// property tests of package rapid get another seed there.
var varying = regexp.MustCompile(`\b(testutil\.(Soak|Rounds)|stores\.(All|With|Without|Variants|Topologies|CheckCovered)|(sample|rapid)\.[A-Z]\w*)\b`)

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

func main() {
	fixtures := flag.Bool("fixtures", false, "select only the tests that use the stores' fixtures")
	flag.Parse()
	args, err := arguments(flag.Args(), *fixtures)
	if err != nil {
		fmt.Fprintln(os.Stderr, "soaktests:", err)
		os.Exit(1)
	}
	fmt.Println(args)
}

// arguments returns a -run flag and those of the packages that have a selected test.
func arguments(patterns []string, fixtures bool) (string, error) {
	list := exec.Command("go", append([]string{"list", "-find", "-tags=soak", "-f={{.ImportPath}} {{.Dir}}"}, patterns...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("go list: %w", err)
	}
	var packages, all []string
	for line := range strings.Lines(string(out)) {
		path, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		tests, err := soakTests(dir, fixtures)
		if err != nil {
			return "", err
		}
		if len(tests) > 0 {
			packages, all = append(packages, path), append(all, tests...)
		}
	}
	if len(all) == 0 {
		return "", errors.New("the tag soak changes no test of these packages")
	}
	return fmt.Sprintf("-run=^(%s)$ %s", strings.Join(all, "|"), strings.Join(packages, " ")), nil
}

// soakTests returns the selected tests of the package in dir.
func soakTests(dir string, fixtures bool) ([]string, error) {
	soak := build.Default
	soak.BuildTags = []string{"soak"}
	pkg, err := soak.ImportDir(dir, 0)
	if err != nil {
		return nil, err
	}
	g := graph{users: map[string][]string{}, variables: map[string]bool{}}
	for _, name := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		inGate, err := build.Default.MatchFile(dir, name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		g.addFile(file, inGate)
	}
	withFixture := g.dependents(g.fixtures)
	return slices.DeleteFunc(g.dependents(g.roots), func(name string) bool {
		return name == "TestMain" || !testName.MatchString(name) || fixtures && !slices.Contains(withFixture, name)
	}), nil
}

// A graph records which top-level declarations mention which names.
type graph struct {
	users     map[string][]string
	variables map[string]bool
	roots     []string // These declarations need the tag or mention something that varies.
	fixtures  []string // These mention the package stores.
}

func (g *graph) addFile(file *ast.File, inGate bool) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			g.add(n.Name.Name, n, inGate)
			return false
		case *ast.ValueSpec:
			for _, id := range n.Names {
				g.variables[id.Name] = true
				g.add(id.Name, n, inGate)
			}
			return false
		}
		return true
	})
}

func (g *graph) add(name string, declaration ast.Node, inGate bool) {
	// The gate compiles without the soak's helpers, so no gate test can mean one of them.
	if !inGate && (name == "init" || testName.MatchString(name)) {
		g.roots = append(g.roots, name)
	}
	ast.Inspect(declaration, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			g.users[n.Name] = append(g.users[n.Name], name)
		case *ast.SelectorExpr:
			pkg, ok := n.X.(*ast.Ident)
			if ok && varying.MatchString(pkg.Name+"."+n.Sel.Name) {
				g.roots = append(g.roots, name)
			}
			if ok && pkg.Name == "stores" {
				g.fixtures = append(g.fixtures, name)
			}
		}
		return true
	})
}

// dependents returns the roots and all declarations that depend on them.
func (g *graph) dependents(roots []string) []string {
	seen := map[string]bool{}
	var visit func(string)
	visit = func(name string) {
		if seen[name] || name == "_" {
			return
		}
		seen[name] = true
		for _, user := range g.users[name] {
			visit(user)
		}
		// No test calls these two, but they may set the variables that they mention.
		if name == "init" || name == "TestMain" {
			for variable := range g.variables {
				if slices.Contains(g.users[variable], name) {
					visit(variable)
				}
			}
		}
	}
	for _, name := range roots {
		visit(name)
	}
	return slices.Sorted(maps.Keys(seen))
}
