package inspectcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// A selection is the jobs that the arguments select, and their groups.
type selection struct {
	jobs   []admin.Record
	groups []timeline.Group
}

// selectJobs applies the optional argument and --state.
func (in *jobsCommand) selectJobs(ctx context.Context, args []string) (s selection, err error) {
	literal := isLiteral(args)
	if literal {
		s, err = in.readJob(ctx, args[0])
	} else {
		s, err = in.readJobs(ctx, nameMatcher(args))
	}
	if literal && err == nil && len(s.jobs) == 0 {
		err = in.unknownJobError(ctx, args[0])
	}
	return s.inState(in.state), err
}

func (in *inspector) readJobs(ctx context.Context, matches func(name string) bool) (selection, error) {
	all, err := admin.Of(in.Store.Client).Records(ctx)
	groups := timeline.Groups(all)
	jobs := slices.DeleteFunc(all, func(r admin.Record) bool { return r.Kind != output.KindOnce || !matches(r.Name) })
	return selection{jobs, groups}, err
}

// readJob lists the other jobs only if it needs them to tell whether the group is abandoned.
func (in *inspector) readJob(ctx context.Context, name string) (selection, error) {
	r, err := in.Record(ctx, name)
	if errors.Is(err, holdfast.ErrInvalid) { // No job can have that name.
		err = nil
	}
	if err != nil || r.Kind != output.KindOnce {
		return selection{}, err
	}
	s := selection{jobs: []admin.Record{r}}
	s.groups = timeline.Groups(s.jobs)
	if g := timeline.GroupOf(r, s.groups); g != nil && g.Live == 0 {
		if all, err := admin.Of(in.Store.Client).Records(ctx); err == nil { // A client may lack the right to list.
			s.groups = timeline.Groups(all)
		}
	}
	return s, nil
}

// inState keeps the jobs that are in any of the states, which may be "" for all, and only their groups.
func (s selection) inState(states string) (kept selection) {
	used := map[string]bool{}
	for _, r := range s.jobs {
		has := func(state string) bool { return timeline.InState(r, timeline.GroupOf(r, s.groups), state) }
		if states == "" || slices.ContainsFunc(strings.Split(states, ","), has) {
			kept.jobs = append(kept.jobs, r)
			used[timeline.GroupName(r)] = true
		}
	}
	kept.groups = slices.DeleteFunc(slices.Clone(s.groups), func(g timeline.Group) bool { return !used[g.Name] })
	return kept
}

func (in *inspector) unknownJobError(ctx context.Context, name string) error {
	return exit.Errorf(exit.NotHeld, "job %s is not on record%s%s", lockerr.QuoteName(name, nil), in.Store.LocationSuffix(), in.SuggestJob(ctx, name))
}

func filter(jobs []admin.Record, keep func(admin.Record) bool) []admin.Record {
	return slices.DeleteFunc(slices.Clone(jobs), func(r admin.Record) bool { return !keep(r) })
}
