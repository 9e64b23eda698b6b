package contestants

import (
	"context"
	"math/rand/v2"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
)

// A loop is one goroutine of OpCycle.
type loop struct {
	name                    string
	holders                 *atomic.Int32 // nil unless the name is shared
	onlyLock                bool          // samples do not include the unlock
	pause                   time.Duration // the mean before each cycle
	samples                 []time.Duration
	grants, overlaps, stuck int
	worked                  time.Duration
	sold                    int
}

// stuckAfter ends the waits after a round, because rueidislock sometimes misses a release and
// waits forever.
const stuckAfter = 2 * time.Second

func (s *session) cycle(r Request) (result Reply, err error) {
	loops := make([]loop, r.N)
	for i := range loops {
		loops[i].name, loops[i].onlyLock, loops[i].pause = r.name(i), r.oneName(), r.Pause
	}
	if r.Shared != "" {
		word, err := mapWord(r.Shared)
		if err != nil {
			return result, err
		}
		defer syscall.Munmap(word)
		for i := range loops {
			loops[i].holders = (*atomic.Int32)(unsafe.Pointer(&word[0]))
		}
	}
	if r.Turn != nil && r.Turn.Stock != "" && s.data == nil {
		s.data = redis.NewClient(&redis.Options{Addr: Hosts(s.URL)[0]})
	}
	library := s.Locker
	if r.List > 0 {
		library = newFixedList(library.(listLocker), r.List)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	time.Sleep(time.Until(time.Unix(0, r.At)))
	end := time.Unix(0, r.At).Add(r.Duration)
	if r.Turn != nil {
		err = s.takeTurns(loops, *r.Turn, end)
	} else {
		err = forEach(r.N, r.N, func(i int) error { return loops[i].run(s.ctx, library, end) })
	}
	result.At = time.Now().UnixNano()
	runtime.ReadMemStats(&after)
	result.Allocs = float64(after.Mallocs - before.Mallocs)
	for _, l := range loops {
		result.Samples, result.Grants = append(result.Samples, l.samples...), append(result.Grants, l.grants)
		result.Overlaps, result.Stuck = result.Overlaps+l.overlaps, result.Stuck+l.stuck
		result.Worked, result.Sold = result.Worked+l.worked, result.Sold+l.sold
	}
	return result, err
}

func mapWord(file string) ([]byte, error) {
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return syscall.Mmap(int(f.Fd()), 0, 4, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
}

// run locks and unlocks until end, and at least once.
func (l *loop) run(ctx context.Context, library Locker, end time.Time) error {
	ctx, cancel := context.WithCancel(ctx) // the goroutines would contend for a shared one
	defer cancel()
	if l.holders != nil {
		defer time.AfterFunc(time.Until(end)+stuckAfter, cancel).Stop()
	}
	sleeper, err := delay.NewSleeper() // Go's timers would wake the callers in groups
	if err != nil {
		return err
	}
	defer sleeper.Close()
	for began := time.Now(); began.Before(end) || len(l.samples) == 0; began = time.Now() {
		if l.pause > 0 {
			if err := sleeper.Sleep(time.Duration(rand.ExpFloat64() * float64(l.pause))); err != nil {
				return err
			}
			began = time.Now()
		}
		unlock, err := library.Lock(ctx, l.name)
		if err != nil && ctx.Err() != nil {
			l.samples, l.stuck = append(l.samples, time.Since(began)), 1
			return nil
		}
		if err != nil {
			return err
		}
		locked := time.Now()
		if locked.Before(end) {
			l.grants++
		}
		if l.holders != nil {
			l.hold(locked)
		}
		if err := unlock(); err != nil {
			return err
		}
		if l.onlyLock {
			l.samples = append(l.samples, locked.Sub(began))
		} else {
			l.samples = append(l.samples, time.Since(began))
		}
	}
	return nil
}

// hold spins, because yielding costs a goroutine much less than a Java thread.
func (l *loop) hold(since time.Time) {
	if l.holders.Add(1) != 1 {
		l.overlaps++
	}
	for time.Since(since) < time.Microsecond {
	}
	l.holders.Add(-1)
}
