//go:build unix

package croncmd

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

func TestWatcherWaitsUntilTheFileIsStable(t *testing.T) {
	w := &watcher{path: filepath.Join(t.TempDir(), "crontab")}
	w.current()
	for i, step := range []struct {
		content string
		changed bool
	}{{"a", false}, {"ab", false}, {"ab", true}, {"ab", false}, {"", false}, {"ab", false}, {"ab", false}} {
		if err := os.WriteFile(w.path, []byte(step.content), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, got := w.changed(); got != step.changed {
			t.Errorf("in step %d, changed is %v", i, got)
		}
	}
}

func TestWatchJudgesAFileByTheOneInUse(t *testing.T) {
	const whole, cut, broken = "@daily rm -rf data/cache\n", "@daily rm -rf data", "nonsense"
	utf16 := func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	for name, c := range map[string]struct {
		signaled, watched []string // the versions, in this order
		warning           string   // about the last one; "" if it is loaded
	}{
		"cut":                       {[]string{whole}, []string{cut}, "cut off"},
		"cut twice":                 {[]string{whole}, []string{cut, cut + "/ca"}, "cut off"},
		"cut after an empty file":   {[]string{whole}, []string{"", cut}, "cut off"},
		"cut after a refused load":  {[]string{whole, broken}, []string{cut}, "cut off"},
		"cut after a forced empty":  {[]string{whole, ""}, []string{cut}, "cut off"},
		"cut after a first feed":    {[]string{cut}, []string{whole, cut}, "cut off"},
		"cut in UTF-16":             {[]string{utf16(whole)}, []string{utf16(cut)}, "cut off"},
		"saved as Windows-1252":     {[]string{whole}, []string{"@daily echo caf\xe9\n"}, keptPrevious},
		"empty":                     {[]string{cut}, []string{""}, "is empty"},
		"only a byte order mark":    {[]string{cut}, []string{"\xff\xfe"}, "is empty"},
		"only a comment":            {[]string{whole}, []string{"# none\n"}, ""},
		"completed":                 {[]string{whole}, []string{cut, whole}, ""},
		"whole in UTF-16":           {[]string{whole}, []string{utf16(whole)}, ""},
		"never a feed":              {[]string{cut}, []string{cut + "/tmp"}, ""},
		"a feed only while refused": {[]string{cut}, []string{broken + "\n", cut + "/tmp"}, ""},
		"no feed since a signal":    {[]string{whole, cut}, []string{cut + "/tmp"}, ""},
		"first text":                {[]string{""}, []string{cut}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			cmd := &command{out: output.NewPrinter(&log), watch: true, path: "crontab"} // No such file may be read.
			r := newTestReloader(cmd)
			for _, content := range c.signaled {
				r.apply(t, r.reload, content)
			}
			for _, content := range c.watched {
				log.Reset()
				r.apply(t, r.noteChange, content)
			}
			loaded := strings.Contains(log.String(), "loaded ")
			if loaded != (c.warning == "") || !strings.Contains(log.String(), c.warning) {
				t.Errorf("the log is %q, want the warning %q", log.String(), c.warning)
			}
			if r.file.refused == loaded {
				t.Errorf("refused is %v", r.file.refused)
			}
		})
	}
}

func TestRefusalEndsWhenTheChangeIsUndoneWithoutASignal(t *testing.T) {
	cmd := &command{out: output.NewPrinter(io.Discard), path: "crontab"}
	const good = "@daily true\n"
	r := newTestReloader(cmd)
	r.apply(t, r.reload, good)
	r.apply(t, r.reload, "nonsense\n")
	if r.apply(t, r.noteChange, "@hourly true\n"); !r.file.refused {
		t.Error("a version that was not loaded has ended the refusal")
	}
	if r.apply(t, r.noteChange, good); r.file.refused {
		t.Error("the refusal lasts, although the file is the one in use")
	}
}

func TestReloadReplacesAVersionThatStillWaits(t *testing.T) {
	r, loads := newTestReloader(&command{out: output.NewPrinter(io.Discard), path: "crontab"}), make(chan []*crontab.Job, 2)
	admitAll := r.admit
	r.jobs, r.admit = loads, func(ctx context.Context, _ []*crontab.Job) <-chan error {
		verdict := make(chan error, 1)
		context.AfterFunc(ctx, func() { verdict <- ctx.Err() })
		return verdict
	}
	r.reload(t.Context(), version{content: "@daily ./first\n"})
	r.admit = admitAll
	r.apply(t, r.reload, "@daily ./second\n")
	if jobs := <-loads; jobs[0].Command != "./second" || len(loads) > 0 || r.file.refused {
		t.Errorf("%q was loaded first, and refused is %v", jobs[0].Command, r.file.refused)
	}
}

// newTestReloader admits every file.
func newTestReloader(cmd *command) *reloader {
	return &reloader{command: cmd, file: new(watcher), jobs: make(chan []*crontab.Job, 4), admit: func(context.Context, []*crontab.Job) <-chan error {
		verdict := make(chan error, 1)
		verdict <- nil
		return verdict
	}}
}

func (r *reloader) apply(t *testing.T, step func(context.Context, version), content string) {
	if step(t.Context(), version{content: content}); r.verdict != nil {
		r.finish(t.Context(), <-r.verdict)
	}
}
