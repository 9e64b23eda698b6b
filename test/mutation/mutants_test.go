package main

import (
	"path/filepath"
	"testing"
)

// The gate detects an outdated mutant, although only the soak runs the mutants.
func TestMutantsApply(t *testing.T) {
	t.Chdir("../..")
	for _, m := range mutants {
		if _, err := m.overlay(filepath.Join(t.TempDir(), "overlay")); err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
	}
}
