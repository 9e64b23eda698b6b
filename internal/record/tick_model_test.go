package record_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/schedule"
)

// Five machines start a process for each tick of a year. The schedules meet skipped and repeated
// times, and ticks that are closer than a run is long.
func TestYearOfTicks(t *testing.T) {
	specs := []string{
		"CRON_TZ=America/New_York 30 2 * * 0,3", "CRON_TZ=Europe/London */30 1 * * 0",
		"CRON_TZ=Australia/Lord_Howe 15,20 2 * * 0", "CRON_TZ=America/Santiago 0 0 1 * 0",
	}
	seen := map[string]int{}
	for seed := range testutil.Rounds(t, len(specs), 30*len(specs)) {
		spec, attempts := specs[seed%len(specs)], 1+seed%3
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			inBubble(t, func(e *env) {
				f := &fleet{env: e, schedule: schedule.MustParse(spec), attempts: attempts, ticks: map[int64]*tickLog{}, seen: seen}
				f.runYear(rand.New(rand.NewPCG(uint64(seed), 0)))
			})
		})
	}
	t.Log(seen)
	results := []string{"succeeded", "failed", "crashed", "skipped", "exhausted", "refused", "undone"}
	if testutil.Soak { // these are too rare for a few seeds
		results = append(results, "overtaken", "stood by")
	}
	for _, result := range results {
		if seen[result] == 0 {
			t.Errorf("no start has the result %q", result)
		}
	}
}

type fleet struct {
	*env
	schedule *schedule.Schedule
	attempts int

	mu      sync.Mutex
	ticks   map[int64]*tickLog
	latest  time.Time // the latest tick for which a record was sent
	running int       // jobs of live processes
	seen    map[string]int
	upAt    time.Time // the end of the latest outage
}

// A tickLog is what has happened for one tick.
type tickLog struct {
	jobs, successes int
	skips           int
	lostStarts      int // processes that died between sending their record and starting the job
	lostSuccesses   int // processes that died between a success and the reply to their report
}

func (l *tickLog) attempts() int { return l.jobs + l.lostStarts }

// A process is one start on one machine.
type process struct {
	tick   time.Time
	ahead  time.Duration // the machine's clock
	step   time.Duration // by which that clock is stepped during the call
	late   time.Duration
	pause  time.Duration // between choosing its tick and the call
	takes  time.Duration
	fails  bool
	dieAt  int32 // the request after which it dies; 0 for never
	faults uint64

	undoes, unlocks bool          // instead of the job, and inside it
	outage          time.Duration // of the store, from the end of the job

	sent, ran, dead bool // guarded by fleet.mu
	lateFaults      int  // likewise
}

func (f *fleet) runYear(rng *rand.Rand) {
	pick := func(choices ...time.Duration) time.Duration { return choices[rng.IntN(len(choices))] }
	var clocks [5]time.Duration
	var all sync.WaitGroup
	start := time.Now().AddDate(27, 0, 0)
	time.Sleep(time.Until(start.AddDate(0, 0, -30)))
	f.mu.Lock()
	for tick := f.schedule.Next(start); tick.Before(start.AddDate(1, 0, 0)); tick = f.schedule.Next(tick) {
		f.ticks[tick.Unix()] = new(tickLog)
		gap := f.schedule.Next(tick).Sub(tick)
		for i := range clocks {
			if rng.IntN(4) == 0 {
				clocks[i] = pick(0, 0, 0, time.Second, -time.Second, 25*time.Second, -25*time.Second, -4*time.Minute, time.Hour, -8*24*time.Hour)
			}
			p := &process{
				tick: tick, ahead: clocks[i], step: pick(0, 0, 0, 20*time.Second, -20*time.Second),
				late: pick(0, 0, 0, 0, time.Second, -20*time.Second, 2*time.Minute, gap*8/10), pause: pick(0, 0, 0, 6*time.Minute),
				takes: pick(0, time.Second, time.Second, time.Minute, 7*time.Minute), fails: rng.IntN(3) == 0, faults: rng.Uint64(),
				undoes: rng.IntN(6) == 0, unlocks: rng.IntN(6) == 0, outage: pick(0, 0, 0, 0, 20*time.Second, 150*time.Second),
			}
			if rng.IntN(4) == 0 {
				p.dieAt = 1 + rng.Int32N(12)
			}
			if rng.IntN(5) > 0 { // otherwise the machine is down
				all.Go(func() { f.run(p) })
			}
		}
	}
	f.mu.Unlock()
	all.Wait()
	for tick, log := range f.ticks {
		if log.skips > 0 && log.attempts() == 0 {
			f.Errorf("tick %v was skipped, but never ran", time.Unix(tick, 0))
		}
	}
}

func (f *fleet) run(p *process) {
	time.Sleep(time.Until(p.tick.Add(p.late - p.ahead)))
	clock := clockAhead(p.ahead)
	tick := f.schedule.Tick(clock.Now())
	if !tick.Time.Equal(p.tick) {
		f.Errorf("a start at %v belongs to %v, want %v", clock.Now(), tick.Time, p.tick)
	}
	time.Sleep(p.pause)
	defer time.AfterFunc(time.Second, func() { clock.ahead.Add(int64(p.step)) }).Stop()

	c := f.open()
	defer c.Close(f.Context())
	ctx, exit := context.WithCancel(f.Context())
	defer exit()
	c.net.Plan(f.faultsOf(p, c, exit))
	job := c.OnceAt("k", tick, &holdfast.OnceOptions{Attempts: f.attempts, Clock: clock, TTL: 2 * time.Minute, Setup: time.Minute, Patience: -1})
	run, err := job.Start(ctx)
	if err == nil && p.undoes {
		time.Sleep(2 * time.Second)
		err = run.Undo()
		run.Unlock()
	} else if err == nil {
		_, err = run.Do(f.Context(), func(_ context.Context, l *holdfast.Lease) error {
			err := f.work(p)
			if p.unlocks {
				l.Unlock()
				time.Sleep(20 * time.Millisecond)
			}
			return err
		})
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if result, ok := f.judge(p, tick, err); ok {
		f.seen[result]++
	} else {
		f.Errorf("%+v was %s at %v, but its tick has %+v: %v", *p, result, time.Now(), *f.ticks[p.tick.Unix()], err)
	}
}

func (f *fleet) faultsOf(p *process, c *client, exit func()) func(drivertest.Call) drivertest.Fault {
	var requests atomic.Int32
	return func(call drivertest.Call) drivertest.Fault {
		f.mu.Lock()
		defer f.mu.Unlock()
		n := requests.Add(1)
		if call.Method == drivertest.Put && !p.dead {
			if p.sent = true; p.tick.After(f.latest) {
				f.latest = p.tick
			}
		}
		if n == p.dieAt {
			f.kill(p)
			time.AfterFunc(time.Millisecond, func() { c.net.Partition(driver.ErrUnavailable); exit() })
			return drivertest.Fault{LoseReply: true}
		}
		if p.dead {
			return drivertest.Fault{LoseRequest: true}
		}
		if time.Now().Before(f.upAt) {
			return drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable}
		}
		if i := rand.New(rand.NewPCG(p.faults, uint64(n))).IntN(6 * len(networkFaults)); i < len(networkFaults) {
			// A machine whose late report fails twice more is as silent as a dead one.
			if call.Method == drivertest.Put && networkFaults[i].Again == nil && p.takes < 0 && !p.fails && p.outage > time.Minute {
				if p.lateFaults++; p.lateFaults == 2 {
					f.ticks[p.tick.Unix()].lostSuccesses++
				}
			}
			return networkFaults[i]
		}
		return drivertest.Fault{}
	}
}

// A copy of a request comes after the original. A release that its own copy overtakes finds the
// lock gone, and must report a loss.
var networkFaults = []drivertest.Fault{
	{LoseRequest: true}, {LoseReply: true}, {Before: 4 * time.Second}, {Again: []time.Duration{time.Millisecond, time.Second, time.Minute}},
}

func (f *fleet) kill(p *process) {
	log := f.ticks[p.tick.Unix()]
	switch p.dead = true; {
	case p.sent && !p.ran:
		log.lostStarts++
	case p.ran && p.takes >= 0:
		f.running--
	case p.ran && !p.fails:
		log.lostSuccesses++
	}
}

func (f *fleet) work(p *process) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p.dead {
		return errJob
	}
	log := f.ticks[p.tick.Unix()]
	p.ran, log.jobs = true, log.jobs+1
	if log.jobs > f.attempts || log.successes > log.lostSuccesses {
		f.Errorf("tick %v runs again with %+v and a limit of %d", p.tick, *log, f.attempts)
	}
	if f.running++; f.running > 1 {
		f.Errorf("the job of %v overlaps another", p.tick)
	}
	f.mu.Unlock()
	time.Sleep(p.takes)
	f.mu.Lock()
	if p.dead {
		return errJob
	}
	f.upAt = time.Now().Add(p.outage)
	if f.running, p.takes = f.running-1, -1; p.fails {
		return errJob
	}
	log.successes++
	return nil
}

// judge names the result of a process, and reports whether the history of its tick allows it.
func (f *fleet) judge(p *process, tick holdfast.Tick, err error) (result string, ok bool) {
	log := f.ticks[p.tick.Unix()]
	skip, _ := errors.AsType[*holdfast.NotDueError](err)
	held, _ := errors.AsType[*holdfast.HeldError](err)
	switch {
	case p.dead:
		return "crashed", true
	case err == nil && p.undoes:
		return "undone", true
	case err == nil:
		return "succeeded", p.ran
	case err == errJob:
		return "failed", p.ran
	case skip != nil && skip.Overtaken:
		return "overtaken", f.latest.After(p.tick)
	case skip != nil: // with one attempt, the job may be about to start
		log.skips++
		return "skipped", log.successes > 0 || f.attempts == 1 && skip.Last.Outcome == holdfast.RunInProgress && skip.Last.Tick.Equal(p.tick)
	case errors.Is(err, holdfast.ErrExhausted):
		return "exhausted", log.attempts() >= f.attempts && log.successes <= log.lostSuccesses
	case errors.Is(err, holdfast.ErrRefused):
		return "refused", p.ahead.Abs() > time.Minute
	case held != nil && held.StandByEnded:
		return "stood by", f.attempts > 1 && (f.latest.After(p.tick) || time.Until(tick.Next) <= p.ahead+p.step.Abs())
	}
	return "unexpected", false
}
