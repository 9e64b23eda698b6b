// Package view renders the console's HTML pages.
package view

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"html/template"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
	"github.com/holdfast-go/holdfast/internal/output/shellquote"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

//go:embed templates assets
var files embed.FS

// A Page is the input of Render.
type Page struct {
	Template  string // the name of a file in templates, without its extension
	Title     string
	Content   any  // what the template shows
	AboutJobs bool // it is the list of jobs or the page of one

	Root     string             // the relative URL of the console's root, ending in a slash
	Store    string             // empty for a visitor who has not signed in
	SignOut  bool               // show the button
	Snapshot *snapshot.Snapshot // the source of the page's status and warnings; may be nil
	Refresh  time.Duration      // 0 for a page that does not update itself
}

// Render returns the HTML of p.
func Render(p Page) ([]byte, error) {
	var b bytes.Buffer
	err := templates()[p.Template].Execute(&b, p)
	return b.Bytes(), err
}

// The style sheet and the script are part of each page, so that the login form needs no route
// without authentication. The policy admits them by their hashes.
var (
	style  = sync.OnceValue(func() string { return asset("console.css") })
	script = sync.OnceValue(func() string { return asset("console.js") })
)

// Policy returns the content security policy that the pages need.
var Policy = sync.OnceValue(func() string {
	return "default-src 'none'; style-src " + hash(style()) + "; script-src " + hash(script()) +
		"; img-src data:; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
})

func asset(name string) string {
	b, err := files.ReadFile("assets/" + name)
	if err != nil {
		panic(err)
	}
	return strings.ReplaceAll(string(b), "\r", "") // as a browser does before it computes the hash
}

func hash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// templates are parsed on first use, so that a program pays nothing until it serves a page.
var templates = sync.OnceValue(func() map[string]*template.Template {
	layout := template.Must(template.New("layout.html").Funcs(template.FuncMap{
		"style":  func() template.CSS { return template.CSS(style()) },
		"script": func() template.JS { return template.JS(script()) },

		"text": Text, "brief": brief, "number": number, "count": countOf, "period": duration.Format, "age": age, "left": left,
		"clock": clock, "utc": utc, "sentence": sentence, "unreachable": unreachable, "refused": refused,
		"who": who, "kind": listing.Kind, "kindIn": kindIn, "recordState": lockjson.RecordState,
		"diagram": newDiagram, "bars": newBars, "charts": newCharts, "inc": func(i int) int { return i + 1 }, "ranges": shardgroup.Ranges,
		"runs": newRunRows, "mark": markOf, "legend": func() []mark { return legend }, "schedule": splitSchedule,
		"attempt": timeline.Attempt, "current": timeline.Current, "hasRun": timeline.HasRun, "isFailure": timeline.IsFailure,
		"isLastRun": timeline.IsLastRun, "periodic": timeline.IsPeriodic,
		"output": outputText, "lastLine": lastLine, "pauseID": PauseID, "waitsForFailure": waitsForFailure, "runCommand": runCommand,
		"replicaState": timeline.ReplicaState, "replicas": newReplicas, "base": path.Base,
		"setting": shellquote.Setting, "silence": silence, "nonce": rand.Text, "requestMark": requestMark, "took": duration.Brief,
		"details": timeline.Details, "unrepeated": timeline.Unrepeated,
		"nextCheck": func(last time.Time) time.Time { return last.Add(snapshot.DiagnoseInterval) },
	}).ParseFS(files, "templates/layout.html", "templates/parts.html", "templates/job.html", "templates/group.html", "templates/replicas.html"))

	all := make(map[string]*template.Template)
	for _, name := range []string{"list", "lock", "client", "jobs", "revoke", "open", "reset", "pause", "resume", "run", "batch", "deadlocks", "doctor", "login", "message"} {
		all[name] = template.Must(template.Must(layout.Clone()).ParseFS(files, "templates/"+name+".html"))
	}
	return all
})
