package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"slices"
	"strings"
)

// selector is the environment variable that names the active mutant of a combined build.
const selector = "HOLDFAST_MUTANT"

// A combination puts many mutants into one build, because a build takes far longer than a test.
// Each function that a mutant changes begins with a branch to the changed body:
//
//	if os.Getenv(selector) == NAME { return func() RESULTS { BODY }() }
//
// The map holds the text to insert, by file and offset.
type combination map[string]map[int]string

// add adds m and reports whether it could. A mutant that changes anything but the bodies of Go
// functions needs its own build. So does an invalid one, whose error that build reports.
func (c combination) add(m mutant) bool {
	changed, err := newOverlay(m.edits)
	if err != nil {
		return false
	}
	own := combination{}
	for file, text := range changed {
		original, err := os.ReadFile(file)
		if err != nil {
			return false
		}
		if own[file] = branches(m.name, string(original), text); len(own[file]) == 0 {
			return false
		}
	}
	for file, insertions := range own {
		if c[file] == nil {
			c[file] = map[int]string{}
		}
		for offset, branch := range insertions {
			c[file][offset] += branch
		}
	}
	return true
}

// overlay returns the files with the branches inserted.
func (c combination) overlay() (overlay, error) {
	o := overlay{}
	for file, insertions := range c {
		original, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		text := string(original)
		clauseEnd := parseSource(text).clauseEnd
		for _, offset := range slices.Backward(slices.Sorted(maps.Keys(insertions))) {
			text = text[:offset] + insertions[offset] + text[offset:]
		}
		o[file] = text[:clauseEnd] + `; import mutantOS "os"` + text[clauseEnd:]
	}
	return o, nil
}

// branches returns the insertions that make original behave like changed while the named mutant
// is active. It returns none if branches cannot express the change.
func branches(name, original, changed string) map[int]string {
	before, after := parseSource(original), parseSource(changed)
	if !slices.Equal(before.rest, after.rest) {
		return nil
	}
	insertions := map[int]string{}
	for i, f := range before.functions {
		body := after.functions[i].body
		if body == f.body {
			continue
		}
		if strings.Contains(body, "recover()") { // The additional call could disable it.
			return nil
		}
		call := "return func() " + f.results + body + "()"
		if f.results == "" {
			call = "func() " + body + "(); return"
		}
		insertions[f.start] = fmt.Sprintf("if mutantOS.Getenv(%q) == %q { %s };", selector, name, call)
	}
	return insertions
}

// A source is a Go file, divided into its function bodies and the rest.
type source struct {
	clauseEnd int // the offset after the package clause
	functions []function
	rest      []string
}

type function struct {
	start         int // the offset after the body's opening brace
	results, body string
}

// parseSource finds no functions in a text that is not valid Go, such as Lua or SQL.
func parseSource(text string) source {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return source{rest: []string{text}}
	}
	offset := func(p token.Pos) int { return int(p - file.FileStart) }
	s, end := source{clauseEnd: offset(file.Name.End())}, 0
	for _, decl := range file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil {
			brace := offset(f.Body.Lbrace)
			s.rest = append(s.rest, text[end:brace])
			end = offset(f.End())
			results := strings.TrimSpace(text[offset(f.Type.Params.End()):brace])
			s.functions = append(s.functions, function{brace + 1, results, text[brace:end]})
		}
	}
	s.rest = append(s.rest, text[end:])
	return s
}
