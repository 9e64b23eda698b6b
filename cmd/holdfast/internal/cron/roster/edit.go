package roster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/record"
)

// An Edit is a line without a name that may be a new version of another replica's job.
//
// A line's default name is its program and a hash of the line. Suppose that an operator changes "backup.sh"
// to "backup.sh --full", and deploys that to one of two replicas. The two lines have different names, and
// so different locks, and both replicas would run a backup at 03:00. Nothing can tell such an edit from
// a new job, so the replica refuses the file until the operator has named the line.
type Edit struct {
	Job *crontab.Job
	Old string // the full name of the job that the file drops

	group    string
	host     string // of a replica that has Old
	schedule string // of Old
	distance int    // between the two jobs
}

// An EditError refuses a crontab. It has at least one edit, and a dropped job is in only one.
type EditError struct{ Edits []Edit }

func (e *EditError) Error() string { return e.Edits[0].String() }

// String gives the cause and both remedies.
func (e Edit) String() string {
	program, hash, _ := crontab.SplitDefaultName(strings.TrimPrefix(e.Job.Name, e.group+"/"))
	// With the whole hash, the suggestion would look like a default name. A rollback of the file would
	// then be refused as an edit of that job.
	fresh := program + "-" + hash[:4]
	return fmt.Sprintf(`this line may be an edit of the job %q (%s), which the replica on host %q still has, so both would run; `+
		`if it is, put "%s" above the line, and if it is a new job, put "%s" there`,
		e.Old, e.schedule, e.host, nameComment(strings.TrimPrefix(e.Old, e.group+"/")), nameComment(fresh))
}

func nameComment(name string) string {
	switch {
	case strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsGraphic(r) }): // The store may have any text.
		name = strconv.Quote(name)
	case strings.ContainsFunc(name, unicode.IsSpace):
		name = "'" + name + "'"
	}
	return "# holdfast: --name " + name
}

// A survey is what the store says about the other replicas of a group.
type survey struct {
	group  string
	others []record.Replica            // those that have not stopped, even if they are silent
	states map[string]*record.JobState // by the job's name
}

func (s *survey) has(r record.Replica, name string) bool {
	state := s.states[name]
	return state != nil && slices.Contains(state.Crontabs, r.Crontab)
}

// unknown returns those of the jobs that no live replica has. Refusing a job that another replica
// already runs would prevent nothing.
func (s *survey) unknown(jobs []*crontab.Job, now time.Time) []*crontab.Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(job *crontab.Job) bool {
		return slices.ContainsFunc(s.others, func(r record.Replica) bool { return r.IsLive(now) && s.has(r, job.Name) })
	})
}

// program returns the program in a default name, and "" for any other name. A name that an operator has
// copied into a comment, as an EditError advises, still counts as a default name.
func (s *survey) program(name string) string {
	if name, ok := strings.CutPrefix(name, s.group+"/"); ok {
		program, _, _ := crontab.SplitDefaultName(name)
		return program
	}
	return ""
}

// dropped returns the jobs with a default name that r has and the file lacks.
func (s *survey) dropped(r record.Replica, file []*crontab.Job) []string {
	lacking := maps.Clone(s.states)
	for _, job := range file {
		delete(lacking, job.Name)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(lacking)), func(name string) bool {
		return s.program(name) == "" || !s.has(r, name)
	})
}

// An index finds the dropped jobs that a line may be an edit of.
type index struct {
	byProgram  map[string][]string
	bySchedule map[string][]string
	wrapped    map[string][]string // like bySchedule, but only those whose name hides their program
}

func (s *survey) newIndex(dropped []string) index {
	x := index{map[string][]string{}, map[string][]string{}, map[string][]string{}}
	for _, name := range dropped {
		program, schedule := s.program(name), s.states[name].Schedule
		x.byProgram[program] = append(x.byProgram[program], name)
		x.bySchedule[schedule] = append(x.bySchedule[schedule], name)
		if hidesProgram(program) {
			x.wrapped[schedule] = append(x.wrapped[schedule], name)
		}
	}
	return x
}

// candidates returns the dropped jobs of the same program. If "backup.sh" has become "timeout 1h backup.sh",
// or the reverse, one of the two names shows only the wrapper. A job with the same schedule counts then.
func (x index) candidates(program, schedule string) []string {
	switch {
	case program == "":
		return nil
	case hidesProgram(program):
		return slices.Concat(x.byProgram[program], x.bySchedule[schedule])
	}
	return slices.Concat(x.byProgram[program], x.wrapped[schedule])
}

func hidesProgram(program string) bool { return argtext.IsWrapper(program) || program == "holdfast" }

// edits pairs each added job that r lacks with the dropped job of r that resembles it most.
func (s *survey) edits(r record.Replica, file, added []*crontab.Job) (all []Edit) {
	dropped := s.newIndex(s.dropped(r, file))
	for _, job := range added {
		schedule := job.Schedule.String()
		candidates := dropped.candidates(s.program(job.Name), schedule)
		if len(candidates) == 0 || s.has(r, job.Name) {
			continue
		}
		distanceTo := func(name string) int { return distance(job.Line, schedule, s.states[name]) }
		old := slices.MinFunc(candidates, func(a, b string) int { return cmp.Compare(distanceTo(a), distanceTo(b)) })
		all = append(all, Edit{Job: job, Old: old, group: s.group, host: r.Host, schedule: s.states[old].Schedule, distance: distanceTo(old)})
	}
	return all
}

// distance prefers a job with the same schedule, and then the nearest line.
func distance(line int, schedule string, old *record.JobState) int {
	const otherSchedule = 1 << 24
	lines := max(line-old.Origin.Line, old.Origin.Line-line)
	if old.Schedule != schedule {
		return otherSchedule + lines
	}
	return lines
}

// newEditError keeps the likeliest pairs. If two new lines resembled one dropped job, the error would
// otherwise advise the same name for both, and the file would be refused again.
func newEditError(edits []Edit) *EditError {
	slices.SortStableFunc(edits, func(a, b Edit) int { return cmp.Compare(a.distance, b.distance) })
	refusal, paired := new(EditError), map[string]bool{}
	for _, e := range edits {
		if !paired[e.Job.Name] && !paired[e.Old] {
			paired[e.Job.Name], paired[e.Old] = true, true
			refusal.Edits = append(refusal.Edits, e)
		}
	}
	slices.SortFunc(refusal.Edits, func(a, b Edit) int { return cmp.Compare(a.Job.Line, b.Job.Line) })
	return refusal
}
