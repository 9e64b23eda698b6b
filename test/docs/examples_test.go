package docs

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"path"
	"strings"
	"testing"
)

// TestGuideExamplesAreRun checks that a test runs each Go block of the guides and recipes.
// TestGoBlocks also accepts an example without an output comment, which is only compiled.
func TestGuideExamplesAreRun(t *testing.T) {
	tests := map[string]string{}
	for _, name := range codeOfBlocks(t) {
		tests[name] = normalize(read(t, name))
	}
	n := 0
	for _, page := range files(t, "*.md") {
		if dir := path.Dir(page); dir != "docs/guides" && dir != "docs/recipes" && page != "examples/tablestore/README.md" {
			continue
		}
		for _, block := range blocks(read(t, page), "go") {
			n++
			if !isRun(t, tests, normalize(block)) {
				t.Errorf("%s: no test runs this block:\n%s", page, block)
			}
		}
	}
	if n == 0 {
		t.Error("no Go blocks were found")
	}
}

// isRun reports whether block is in a function that is run. tests has the normalized text of
// each file of codeOfBlocks.
func isRun(t *testing.T, tests map[string]string, block string) bool {
	for name, text := range tests {
		if !strings.Contains(text, block) {
			continue
		}
		var folder []string
		for other := range tests {
			if path.Dir(other) == path.Dir(name) {
				folder = append(folder, other)
			}
		}
		if strings.Contains(reachableCode(t, folder), block) {
			return true
		}
	}
	return false
}

// reachableCode returns the normalized text of the tests in the named files, of the examples
// with an output comment, and of the functions that those refer to.
func reachableCode(t *testing.T, names []string) string {
	type function struct {
		decl *ast.FuncDecl
		text string
	}
	functions := map[string][]function{}
	var inOrder []function
	var pending []string
	for _, name := range names {
		source, fset := read(t, name), token.NewFileSet()
		file, err := parser.ParseFile(fset, name, source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				text := source[fset.Position(f.Pos()).Offset:fset.Position(f.End()).Offset]
				functions[f.Name.Name] = append(functions[f.Name.Name], function{f, text})
				inOrder = append(inOrder, function{f, text})
				if strings.HasPrefix(f.Name.Name, "Test") {
					pending = append(pending, f.Name.Name)
				}
			}
		}
		for _, example := range doc.Examples(file) {
			if example.Output != "" {
				pending = append(pending, "Example"+example.Name)
			}
		}
	}
	for i := 0; i < len(pending); i++ {
		for _, f := range functions[pending[i]] {
			for node := range ast.Preorder(f.decl) {
				if id, ok := node.(*ast.Ident); ok {
					pending = append(pending, id.Name)
				}
			}
		}
		delete(functions, pending[i])
	}
	var code strings.Builder
	for _, f := range inOrder { // A block may span several functions.
		if _, unreached := functions[f.decl.Name.Name]; !unreached {
			code.WriteString(normalize(f.text))
		}
	}
	return code.String()
}
