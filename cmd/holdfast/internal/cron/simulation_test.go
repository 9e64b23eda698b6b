package cron

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A simulation is a fleet with random jobs and faults. Its rules are in rules_test.go and operator_test.go.
type simulation struct {
	*fleet
	rand     *rand.Rand
	operator *holdfast.Client // has no faults
	manual   sync.WaitGroup
	lines    []string // of the crontab, one job each
	jobs     []*crontab.Job
	former   []*crontab.Job       // the jobs as they were before each change of a schedule
	dropped  bool                 // the last job is not in the file at present
	owedFrom map[string]time.Time // when a job was last given to the replicas on purpose, or resumed
	returned time.Time            // when the last job came back after its latest removal
	repaired map[string]time.Time // the start of a job's last manual run that succeeded while it was overdue; needs history.mu
	lives    []*life
	faults   []*fault
	watched  map[string]time.Time // since when a condition has held; see lasts
}

// A life is a time in which a replica has had one crontab.
type life struct {
	*replica
	jobs       []*crontab.Job
	begin, end time.Time
	canary     bool
}

// A fault is a time in which some rules do not apply.
type fault struct {
	kind       string
	begin, end time.Time
}

// The seed selects the jobs and the faults. The replicas' own pauses differ from run to run.
func TestDaemonsKeepTheirRulesUnderRandomFaults(t *testing.T) {
	for seed := range testutil.Rounds(t, 12, 5000) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			inStep(t, func(f *fleet) { simulate(f, uint64(seed)) })
		})
	}
}

func simulate(f *fleet, seed uint64) {
	s := &simulation{fleet: f, rand: rand.New(rand.NewPCG(seed, 0)), watched: map[string]time.Time{}}
	s.owedFrom, s.repaired = map[string]time.Time{}, map[string]time.Time{}
	s.operator, _ = holdfast.New(f.server.Store(), nil)
	defer s.operator.Close(context.Background())
	s.drawJobs()
	s.others.Store(pick[int64](s, 5, 88))
	s.maxJobs = pick(s, 0, 0, 0, 1)
	for range 1 + s.rand.IntN(2) {
		s.join()
	}
	for begin := time.Now(); time.Since(begin) < 25*time.Minute; s.strike() {
		s.pass(s.duration(6 * time.Minute))
	}
	s.pass(8 * time.Minute)
	s.manual.Wait()
	s.checkHistory()
	if s.Failed() {
		s.Logf("the crontab:\n%s\nthe history:\n%s", strings.Join(s.lines, ""), strings.Join(s.history.lines, "\n"))
	}
	for _, l := range s.live() {
		l.cancel()
	}
}

func pick[T any](s *simulation, choices ...T) T { return choices[s.rand.IntN(len(choices))] }

func (s *simulation) duration(limit time.Duration) time.Duration {
	return time.Duration(s.rand.Int64N(int64(limit))).Round(time.Millisecond)
}

func (s *simulation) drawJobs() {
	for _, name := range []string{"a", "b", "c"} {
		flags := pick(s, "", "", "--catch-up 10s", "--attempts 3", "--attempts 2 --catch-up 0", "--overlap", "--each")
		times := pick(s, "*/4", "1-59/12", "2-59/12", "3-59/20")
		command := pick(s, "./ok", "./ok", "./flaky") + " " + pick(s, "1s", "1s", "40s", "7m", "19m")
		s.lines = append(s.lines, fmt.Sprintf("# holdfast: --name %s %s\n%s * * * * %s\n", name, flags, times, command))
	}
	s.jobs = s.parse(s.file())
}

func (s *simulation) file() string {
	if s.dropped {
		return strings.Join(s.lines[:2], "")
	}
	return strings.Join(s.lines, "")
}

// live returns the replicas that have the ordinary crontab, and have not been told to stop.
func (s *simulation) live() []*life {
	return slices.DeleteFunc(slices.Clone(s.lives), func(l *life) bool { return !l.end.IsZero() || l.canary })
}

func (s *simulation) note(format string, args ...any) { s.history.add(func() {}, "* "+format, args...) }

// during calls f as a fault of the given kind.
func (s *simulation) during(kind string, f func()) {
	s.note("%s", kind)
	begun := &fault{kind: kind, begin: time.Now()}
	s.faults = append(s.faults, begun)
	f()
	synctest.Wait()
	if begun.end = time.Now(); begun.end.After(begun.begin) {
		s.note("end of %s", kind)
	}
}

// pass lets time pass, and checks the rules meanwhile.
func (s *simulation) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); s.checkNow() {
		synctest.Sleep(min(sampleInterval, time.Until(end)))
	}
}

func (s *simulation) startWith(file string) *life {
	l := &life{begin: time.Now(), jobs: s.parse(file), replica: s.start(file)}
	s.note("%p has started", l.replica)
	s.lives = append(s.lives, l)
	return l
}

func (s *simulation) join() { s.startWith(s.file()) }

func (s *simulation) stop(l *life) {
	s.note("%p stops", l.replica)
	l.end = time.Now()
	l.cancel()
	synctest.Wait()
}

func (s *simulation) strike() {
	l, job := pick(s, s.live()...), pick(s, s.jobs...)
	switch s.rand.IntN(16) {
	case 0:
		s.during("restart", func() {
			s.stop(l)
			s.pass(pick(s, 0, s.duration(8*time.Minute)))
			s.join()
		})
	case 1:
		s.during("restart", func() { // a rolling one
			s.join()
			s.pass(s.duration(time.Minute))
			s.stop(l)
		})
	case 2:
		s.during("kill", func() {
			s.kill(l.replica)
			s.stop(l)
			s.pass(s.duration(3 * time.Minute))
			s.join()
		})
	case 3:
		s.during("reload", s.toggleLastJob)
	case 4:
		s.during("outage", func() { s.cutOff(s.live()) })
	case 5:
		s.during("outage", func() { s.cutOff([]*life{l}) })
	case 6:
		s.during("pause", func() { s.pause(job) })
	case 7:
		s.runByHand(job)
	case 8:
		s.during("breakage", func() { s.breakAndRepair(job) })
	case 9:
		s.others.Store(pick[int64](s, 5, 88, 95))
		s.note("others have %d connections", s.others.Load())
	case 10:
		s.during("loss", s.server.Forget)
	case 11:
		s.during("canary", s.deployAndWithdraw)
	case 12:
		s.during("step", func() {
			step := s.duration(80*time.Second) - 40*time.Second
			s.step(step)
			s.pass(s.duration(5 * time.Minute))
			s.step(-step)
		})
	case 13:
		s.during("change", func() { s.changeSchedule(s.rand.IntN(2)) })
	case 14:
		s.during("emptying", s.emptyAndRestore)
	case 15:
		s.during("restart", func() { s.missAndRunByHand(job) })
	}
}

// toggleLastJob takes that job out of the file, or puts it back.
func (s *simulation) toggleLastJob() {
	s.dropped = !s.dropped
	records, err := admin.Of(s.operator).JobRecords("g/c")
	s.must(err)
	state, err := records.GetJob(s.Context(), "g/c", 0)
	s.must(err)
	if !s.dropped && !state.Removed.IsZero() {
		s.owedFrom["g/c"], s.returned = time.Now(), time.Now()
	}
	s.reloadAll(s.file())
}

func (s *simulation) reloadAll(file string) {
	for _, l := range s.live() {
		s.reloadOne(l, file)
	}
}

func (s *simulation) reloadOne(l *life, file string) {
	l.end = time.Now()
	s.lives = append(s.lives, &life{replica: l.replica, jobs: s.parse(file), begin: time.Now()})
	s.reload(l.replica, file)
}

// changeSchedule gives a job a schedule that it has never had. The replicas get it one by one.
func (s *simulation) changeSchedule(i int) {
	flags, line, _ := strings.Cut(s.lines[i], "\n")
	_, rest, _ := strings.Cut(line, " ")
	s.lines[i] = fmt.Sprintf("%s\n%d-59/%d %s", flags, len(s.former), pick(s, 3, 7, 31, 60), rest)
	s.note("the new line is %q", s.lines[i])
	s.former = append(s.former, s.jobs[i])
	s.jobs[i] = s.parse(s.file())[i]
	s.owedFrom[s.jobs[i].Name] = time.Now()
	rolling := pick(s, false, true)
	for _, l := range s.live() {
		if rolling {
			s.join()
		} else {
			s.reloadOne(l, s.file())
		}
		s.pass(s.duration(pick(s, time.Minute, 20*time.Minute)))
		if rolling {
			s.stop(l)
		}
	}
}

// emptyAndRestore takes all shared jobs out of the file by accident.
func (s *simulation) emptyAndRestore() {
	s.reloadAll(pick(s, "", "# holdfast: --name chore --each\n@yearly ./ok\n"))
	s.pass(s.duration(25 * time.Minute))
	s.reloadAll(s.file())
}

// missAndRunByHand stops all replicas. The operator runs a job before or after one has returned.
func (s *simulation) missAndRunByHand(job *crontab.Job) {
	for _, l := range s.live() {
		s.stop(l)
	}
	s.pass(s.duration(25 * time.Minute))
	if pick(s, false, true) {
		s.runByHand(job)
		s.pass(s.duration(time.Minute))
		s.join()
	} else {
		s.join()
		s.pass(s.duration(time.Minute))
		s.runByHand(job)
	}
}

// cutOff may also replace a replica, whose successor then has no store either.
func (s *simulation) cutOff(lives []*life) {
	failure := pick(s, driver.ErrUnavailable, nil) // A connection may be refused or hang.
	for _, l := range lives {
		l.net.Partition(failure)
	}
	s.pass(s.duration(6 * time.Minute))
	if s.rand.IntN(4) == 0 {
		s.stop(lives[0])
		s.startsCutOff = true
		lives = append(lives, s.startWith(s.file()))
		s.startsCutOff = false
	}
	s.pass(s.duration(4 * time.Minute))
	for _, l := range lives {
		l.net.Heal()
	}
}

func (s *simulation) pause(job *crontab.Job) {
	s.must(admin.Of(s.operator).Job(job.Name).Pause(s.Context()))
	s.pass(s.duration(10 * time.Minute))
	s.must(admin.Of(s.operator).Job(job.Name).Resume(s.Context(), job.Schedule.Tick(job.Schedule.Next(s.Now()))))
	s.owedFrom[job.Name] = time.Now()
}

func (s *simulation) runByHand(job *crontab.Job) {
	if job.Unlocked() {
		return
	}
	r, begin := s.newReplica(), time.Now()
	before, _ := admin.Of(s.operator).Record(s.Context(), job.Name) // A job without a record is not overdue.
	registered := before.State != nil && before.State.Schedule == job.Schedule.String()
	s.manual.Go(func() {
		if r.RunNow(s.Context(), job).Outcome == holdfast.RunSucceeded && before.Overdue && registered {
			s.history.add(func() { s.repaired[job.Name] = begin }, "* the operator has run %s, which was overdue", job.Name)
		}
	})
	synctest.Wait()
}

func (s *simulation) breakAndRepair(job *crontab.Job) {
	for _, l := range s.live() {
		l.broken.Store(true)
		defer l.broken.Store(false)
	}
	s.pass(s.duration(12 * time.Minute))
	s.runByHand(job)
}

// deployAndWithdraw runs one replica with another schedule and a new job, neither of which gets a tick.
func (s *simulation) deployAndWithdraw() {
	l := s.startWith("# holdfast: --name a\n0 23 * * * ./ok\n# holdfast: --name new\n0 23 * * * ./ok\n")
	l.canary = true
	s.pass(s.duration(2 * time.Minute))
	s.stop(l)
}
