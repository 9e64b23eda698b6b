package interop

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	// resultsFile stores the recorded test results.
	resultsFile = "results.json"
	// tableFile contains the table that is generated from resultsFile.
	tableFile = "../docs/migrate/README.md"
)

// A Result holds the test results for one peer.
type Result struct {
	Name     string            `json:"name"`
	Language string            `json:"language"`
	Version  string            `json:"version"`
	URL      string            `json:"url"`   // the query of Holdfast's URL
	Cells    map[string]string `json:"shown"` // by column
}

var update = flag.Bool("update", false, "write results.json and the table in docs/migrate/README.md")

// results collects the results of this run.
var results struct {
	sync.Mutex
	rows []Result
}

// record stores one result for a peer. Without -update, it fails the test if the
// result differs from resultsFile.
func record(t *testing.T, d *Driver, url, column, value string) {
	t.Helper()
	results.Lock()
	defer results.Unlock()
	r := row(&results.rows, d.Peer.Name)
	r.Language, r.Version, r.URL = d.Peer.Language, d.Hello.Version, url
	r.Cells[column] = value
	if *update {
		return
	}
	rows, err := readResults()
	if err != nil {
		t.Fatal(err)
	}
	known := row(&rows, d.Peer.Name)
	if known.Version != r.Version || known.URL != url || known.Cells[column] != value {
		t.Errorf("%s %s, %s: %s; %s has version %q with %q; run go test -update .",
			d.Peer.Name, r.Version, column, value, resultsFile, known.Version, known.Cells[column])
	}
}

// row returns a peer's row, adding it if needed.
func row(rows *[]Result, name string) *Result {
	i := slices.IndexFunc(*rows, func(r Result) bool { return r.Name == name })
	if i < 0 {
		i = len(*rows)
		*rows = append(*rows, Result{Name: name, Cells: map[string]string{}})
	}
	return &(*rows)[i]
}

func readResults() ([]Result, error) {
	b, err := os.ReadFile(resultsFile)
	if err != nil {
		return nil, err
	}
	var rows []Result
	return rows, json.Unmarshal(b, &rows)
}

// writeResults merges this run's results into resultsFile and rewrites the table.
func writeResults() error {
	old, err := readResults()
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	var rows []Result
	for _, p := range peers { // keeps the order of peers and drops removed ones
		r := *row(&old, p.Name)
		now := row(&results.rows, p.Name)
		if now.Version != "" {
			r.Language, r.Version, r.URL = now.Language, now.Version, now.URL
		}
		for column, value := range now.Cells {
			r.Cells[column] = value
		}
		rows = append(rows, r)
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetIndent("", "\t")
	e.SetEscapeHTML(false)
	if err := e.Encode(rows); err != nil {
		return err
	}
	if err := os.WriteFile(resultsFile, b.Bytes(), 0o644); err != nil {
		return err
	}
	page, err := renderPage(rows)
	if err != nil {
		return err
	}
	return os.WriteFile(tableFile, []byte(page), 0o644)
}

// columns lists the results that every peer must have.
var columns = []string{"excludes", "late calls", "killed", "counter", "woken"}

// shared lists the features that work tableBlock the peer and Holdfast.
func (r Result) shared() []string {
	s := []string{"lock"}
	if r.Cells["woken"] == wokenByNotification {
		s = append(s, "wake-ups")
	}
	if r.Cells["tokens"] != "" {
		s = append(s, "tokens")
	}
	return s
}

var tableBlock = regexp.MustCompile(`(?s)(<!-- interop -->\n).*?(<!-- /interop -->)`)

// renderPage returns the content of tableFile with a regenerated table.
func renderPage(rows []Result) (string, error) {
	b, err := os.ReadFile(tableFile)
	if err != nil {
		return "", err
	}
	if !tableBlock.Match(b) {
		return "", fmt.Errorf("%s lacks the markers <!-- interop --> and <!-- /interop -->", tableFile)
	}
	return tableBlock.ReplaceAllStringFunc(string(b), func(string) string {
		return "<!-- interop -->\n" + renderTable(rows) + "<!-- /interop -->"
	}), nil
}

func renderTable(rows []Result) string {
	var b strings.Builder
	line := func(cells ...string) { fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | ")) }
	line("Client", "Version", "Holdfast URL", "Shared")
	line("---", "---", "---", "---")
	for _, r := range rows {
		line(r.Name+" ("+r.Language+")", r.Version, "`redis://HOST/DB"+r.URL+"`", strings.Join(r.shared(), ", "))
	}
	return b.String()
}

// Values of the "woken" column: how a peer's waiters learn of a release by Holdfast.
const (
	wokenByNotification = "notified"
	wokenByPolling      = "polls"
)
