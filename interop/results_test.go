package interop

import (
	"fmt"
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	code := m.Run()
	if *update && code == 0 {
		if err := writeResults(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// TestTables: the tables in the READMEs are what the tests showed, of every peer
// in every column.
func TestTables(t *testing.T) {
	if *update {
		t.Skip("not applicable: -update rewrites the tables")
	}
	rows, err := readResults()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range peers {
		for _, c := range columns {
			if row(&rows, p.Name).Cells[c] == "" {
				t.Errorf("%s does not say of %s: %s", resultsFile, p.Name, c)
			}
		}
	}
	for _, d := range documents {
		have, err := os.ReadFile(d.file)
		if err != nil {
			t.Fatal(err)
		}
		want, err := d.with(rows)
		if err != nil {
			t.Fatal(err)
		}
		if string(have) != want {
			t.Errorf("the table in %s is not that of %s: go test -update .", d.file, resultsFile)
		}
	}
}
