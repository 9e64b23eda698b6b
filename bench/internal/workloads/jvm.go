package workloads

import (
	"cmp"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A jvmPool keeps Java workers between trials, so that a run warms each JVM only once. Each
// trial still has a new client.
type jvmPool struct{ idle []*worker }

// take returns a worker without a client, which comes back if the trial succeeds.
func (p *jvmPool) take(t *trial) (w *worker) {
	if last := len(p.idle) - 1; last >= 0 {
		w, p.idle = p.idle[last], p.idle[:last]
	} else {
		argv, err := contestants.RedissonCommand()
		t.check(err)
		w = t.spawn("", argv...)
		w.warmed = map[string]bool{}
	}
	w.t = t
	t.Cleanup(func() {
		if !t.failed && t.step(func() { w.call(contestants.Request{Op: contestants.OpClose}) }) == nil {
			p.idle = append(p.idle, w)
		} else {
			w.stop()
		}
	})
	return w
}

func (p *jvmPool) close() {
	for _, w := range p.idle {
		w.stop()
	}
}

// jvmWarmUp returns the time that the trial's JVMs need for its workload, and counts them as
// warm from now on. Their times add up, because their compilers share the CPUs.
func (t *trial) jvmWarmUp() (d time.Duration) {
	family := cmp.Or(t.benchmark.family, t.benchmark.Name)
	for _, w := range t.workers {
		switch {
		case len(w.warmed) == 0:
			d += t.jit
		case !w.warmed[family]:
			d += t.jit * 2 / 5
		default:
			d += t.jit / 10 // a new client makes the JVM discard some compiled code
		}
		w.warmed[family] = true
	}
	return d
}

// awaitCompilers waits a while for the trial's JVMs to become idle, because they go on
// compiling in the background and would slow the next round.
func (t *trial) awaitCompilers() {
	const period = 40 * time.Millisecond
	end := time.Now().Add(2 * t.Duration)
	for _, w := range t.workers {
		for busy := t.contestant.Library == contestants.Redisson; busy && time.Now().Before(end); {
			busy = w.call(contestants.Request{Op: contestants.OpIdle, Duration: period}).CPU > period/4
		}
	}
}
