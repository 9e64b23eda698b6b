//go:build unix

package croncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

const keptPrevious = "the previous crontab stays in use"

// A reloader gives the daemon the new versions of its file, once they have been admitted.
type reloader struct {
	*command
	file  *watcher
	admit func(context.Context, []*crontab.Job) <-chan error
	jobs  chan<- []*crontab.Job

	// The version that waits to be admitted.
	verdict <-chan error // nil if there is none
	cancel  context.CancelFunc
	version version
	table   *crontab.File
}

// noteChange loads a new version if that needs no signal, and otherwise notes why not.
func (r *reloader) noteChange(ctx context.Context, v version) {
	switch damage := r.file.damage(v); {
	case !r.watch && v.equal(r.file.inUse): // The change was undone.
		r.file.refused = false
	case !r.watch:
		r.logf("changed", "%s has changed, but its previous jobs stay in use; send SIGHUP, or start holdfast cron with --watch", r.path)
	case damage != "":
		r.file.refused = true
		r.logf("warning", "%s %s", r.path, damage)
	default:
		r.reload(ctx, v)
	}
}

// reload begins to load v, in place of a version that still waits. Pass the verdict to finish.
func (r *reloader) reload(ctx context.Context, v version) {
	if v.err == errNotRegular {
		r.logf("warning", "%s is not a regular file; %s", r.path, keptPrevious)
		return
	}
	if r.verdict != nil {
		r.cancel()
		r.finish(ctx, <-r.verdict)
	}
	table, err := r.load(v.content, v.err)
	if err != nil {
		r.refuse(err)
		return
	}
	checking, cancel := context.WithCancel(ctx)
	r.version, r.table, r.cancel = v, table, cancel
	r.verdict = r.admit(checking, table.Jobs)
}

func (r *reloader) finish(ctx context.Context, verdict error) {
	r.cancel()
	r.verdict = nil
	if verdict != nil {
		r.refuse(r.printEdits(verdict))
		return
	}
	select {
	case r.jobs <- r.table.Jobs:
		r.file.loaded(r.version)
		r.logLoaded(r.table.Jobs)
		r.warnAboutNewRebootLines(r.table)
	case <-ctx.Done():
	}
}

// refuse ignores the error of a check that was canceled.
func (r *reloader) refuse(err error) {
	if coded, ok := errors.AsType[*exit.Error](err); ok {
		r.file.refused = true
		r.logf("warning", "%v; %s", cmp.Or(coded.Err, errors.New("the file has errors")), keptPrevious)
	}
}

// printEdits prints a [*roster.EditError] like other errors of the file, and returns the command's
// error for it. It returns nil for any other verdict.
func (cmd *command) printEdits(verdict error) error {
	const maxShown = 40
	refusal, ok := errors.AsType[*roster.EditError](verdict)
	if !ok {
		return nil
	}
	for _, edit := range refusal.Edits[:min(len(refusal.Edits), maxShown)] {
		e := output.Event{Event: "error", Line: edit.Job.Line, Message: fmt.Sprintf("%s:%d: %s", cmd.path, edit.Job.Line, edit)}
		if cmd.out.Emit(e); !cmd.out.JSON {
			cmd.out.Printf(e.Event, "%s", e.Message)
		}
	}
	return exit.Silent(exit.Usage)
}
