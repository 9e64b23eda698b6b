package interop

import (
	"fmt"
	"os"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestMain(m *testing.M) {
	code := testutil.RunWithoutWarnings(m)
	if *update && code == 0 {
		if err := writeResults(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// TestTables checks that every peer has all results and that the generated table
// is up to date.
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
				t.Errorf("%s: %s has no result for %q", resultsFile, p.Name, c)
			}
		}
	}
	got, err := os.ReadFile(tableFile)
	if err != nil {
		t.Fatal(err)
	}
	want, err := renderPage(rows)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("the table in %s does not match %s; run go test -update .", tableFile, resultsFile)
	}
}
