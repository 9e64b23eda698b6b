package contestants

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

// A session is the state of a Go worker.
type session struct {
	Settings
	Locker
	ctx     context.Context
	data    *redis.Client  // for a Turn's stock; no library shares it
	fleet   []Locker       // the clients of OpJoin, which last until the process is killed
	unlocks []func() error // by the number of the name
	start   chan struct{}  // closed by OpAwait
	grants  chan grant
	failure atomic.Value // the text of an error of OpAwait, which fails all later operations
}

type grant struct {
	name int
	at   time.Time
	err  error
}

// serve is the main function of a Go worker.
func serve(config string, in io.Reader, out io.Writer) (err error) {
	ctx, cancel := context.WithCancel(context.Background()) // as most callers' contexts are
	defer cancel()
	logging.Disable() // go-redis would log each dial of a killed server
	s := &session{ctx: ctx}
	if err := json.Unmarshal([]byte(config), &s.Settings); err != nil {
		return err
	}
	finishProfiles, err := startProfiles(s.Profile)
	if err != nil {
		return err
	}
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	if s.Locker, err = Adapters[s.Library](ctx, s.Settings); err != nil {
		return replies.Encode(Reply{Error: err.Error()})
	}
	defer s.Close()
	var r Request
	for err = replies.Encode(Reply{}); err == nil && requests.Decode(&r) == nil; {
		err = replies.Encode(s.handle(r))
	}
	return errors.Join(err, finishProfiles())
}

func (s *session) handle(r Request) (result Reply) {
	var err error
	before := cpuTime()
	switch r.Op {
	case OpCycle:
		result, err = s.cycle(r)
	case OpJoin:
		err = s.join(*r.Fleet)
	case OpFleet:
		result, err = s.runFleet(r)
	case OpLock:
		err = s.lock(r)
	case OpUnlock:
		time.Sleep(r.Duration)
		result.At = time.Now().UnixNano()
		err = s.unlocks[r.First]()
		time.Sleep(3 * time.Millisecond) // the reply would compete with the waiter for a CPU
	case OpPrepare:
		s.prepare(r.N)
	case OpAwait:
		close(s.start)
	case OpGranted:
		g := <-s.grants
		result.Name, result.At, err = g.name, g.at.UnixNano(), g.err
	case OpUnlockAll:
		err = forEach(len(s.unlocks), r.N, func(i int) error { return s.unlocks[i]() })
	case OpUse:
		err = forEach(r.N, 64, func(i int) error { return s.use(LockName(i)).err })
	case OpIdle:
		time.Sleep(r.Duration)
	case OpMemory:
		result, err = memoryInUse(), writeProfile(s.Profile, "heap")
	default:
		err = fmt.Errorf("unknown operation %q", r.Op)
	}
	result.CPU = cpuTime() - before
	result.Error, _ = s.failure.Load().(string)
	if err != nil {
		result.Error = err.Error()
	}
	return result
}

func (s *session) lock(r Request) error {
	s.unlocks = make([]func() error, r.First+r.N)
	return forEach(r.N, 64, func(i int) (err error) {
		i += r.First
		// A single lock is for a hand-off, which must not include stopping a goroutine.
		if l, ok := s.Locker.(manualRenewer); ok && r.N > 1 {
			s.unlocks[i], err = l.LockAndRenew(s.ctx, r.name(i), s.TTL/3)
		} else {
			s.unlocks[i], err = s.Lock(s.ctx, r.name(i))
		}
		return err
	})
}

func (s *session) prepare(n int) {
	start, grants := make(chan struct{}), make(chan grant, n)
	s.start, s.grants = start, grants
	for i := range n {
		name := LockName(i)
		go func() {
			<-start
			g := s.use(name)
			g.name = i
			if g.err != nil {
				s.failure.Store(g.err.Error())
			}
			grants <- g
		}()
	}
}

func (s *session) use(name string) grant {
	unlock, err := s.Lock(s.ctx, name)
	at := time.Now()
	if err == nil {
		err = unlock()
	}
	return grant{at: at, err: err}
}

// forEach calls f for 0 to n-1 from several goroutines, and returns the first error.
func forEach(n, goroutines int, f func(int) error) (first error) {
	var (
		next    atomic.Int64
		failure sync.Once
		running sync.WaitGroup
	)
	for range min(n, goroutines) {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if err := f(i); err != nil {
					failure.Do(func() { first = err })
					return
				}
			}
		})
	}
	running.Wait()
	return first
}

func memoryInUse() Reply {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its objects for one collection
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return Reply{Heap: float64(mem.HeapAlloc), Stacks: float64(mem.StackInuse), Goroutines: float64(runtime.NumGoroutine())}
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(fmt.Sprintf("getrusage of this process: %v", err)) // cannot fail
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// WorkerVariable passes the settings to a Go worker.
const WorkerVariable = "HOLDFAST_BENCH_WORKER"

// ServeIfWorker does not return in a process that the benchmark has started as a worker.
func ServeIfWorker() {
	config := os.Getenv(WorkerVariable)
	if config == "" {
		return
	}
	if err := serve(config, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
	os.Exit(0)
}
