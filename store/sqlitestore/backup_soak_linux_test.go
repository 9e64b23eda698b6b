//go:build soak

package sqlitestore_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

// Processes that keep dropping SQLite's locks still exclude each other.
func TestExclusionDuringBackups(t *testing.T) {
	const rounds, increments = 40, 20
	dir, counter := tempDir(t), filepath.Join(t.TempDir(), "counter")
	writeFile(t, counter, "0")
	workers := []*worker.Process{start(t, dir), start(t, dir), start(t, dir)}
	for _, p := range workers {
		p.Want("ok", "ping")
		p.Want("ok", "keepreading")
	}
	for _, p := range workers {
		for range rounds {
			p.Send("count %s %d", counter, increments)
			p.Send("reopen")
		}
	}
	for _, p := range workers {
		for range 2 * rounds {
			if got := p.Reply(); got != "ok" {
				t.Fatal(got)
			}
		}
	}
	want := fmt.Sprint(len(workers) * rounds * increments)
	if got, err := os.ReadFile(counter); string(got) != want {
		t.Errorf("counter = %s, %v; want %s", got, err, want)
	}
	workers[0].Want("fine", "doctor database")
}
