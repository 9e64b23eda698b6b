package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// An overlay maps the paths of source files to the text that replaces them in a build.
type overlay map[string]string

// newOverlay returns an overlay with the edits applied.
func newOverlay(edits []edit) (overlay, error) {
	o := overlay{}
	for _, e := range edits {
		text, ok := o[e.file]
		if !ok {
			b, err := os.ReadFile(e.file)
			if err != nil {
				return nil, fmt.Errorf("run this in the root of the module: %w", err)
			}
			text = string(b)
		}
		if !strings.Contains(text, e.old) {
			return nil, fmt.Errorf("%s no longer contains %q; update the mutant", e.file, e.old)
		}
		o[e.file] = strings.ReplaceAll(text, e.old, e.new)
	}
	return o, nil
}

var testFunction = regexp.MustCompile(`(?m)^func (Test\w*)(\(\w+ \*testing\.T\))`)

// keepOnly renames all other test functions in dir to _. The compiler generates no code for
// them, but their imports still count as used.
func (o overlay) keepOnly(dir string, functions []string) error {
	files, err := filepath.Glob(dir + "*_test.go")
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		o[file] = testFunction.ReplaceAllStringFunc(string(text), func(header string) string {
			parts := testFunction.FindStringSubmatch(header)
			if slices.Contains(functions, parts[1]) {
				return header
			}
			return "func _" + parts[2]
		})
	}
	return nil
}

// write stores the overlay in dir, and returns the argument for the go command's -overlay.
func (o overlay) write(dir string) (string, error) {
	replace := map[string]string{}
	for name, text := range o {
		replace[name] = filepath.Join(dir, fmt.Sprint(len(replace), "_", filepath.Base(name)))
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, list, 0o600)
}
