package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9/logging"
)

// A session is the state of a Go worker.
type session struct {
	settings
	locker
	ctx     context.Context
	unlocks []func() error // by the number of the name
	start   chan struct{}  // closed by opAwait
	grants  chan grant
	failure atomic.Value // the text of an error of opAwait, which fails all later operations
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
	if err := json.Unmarshal([]byte(config), &s.settings); err != nil {
		return err
	}
	finishProfiles, err := startProfiles(s.Profile)
	if err != nil {
		return err
	}
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	if s.locker, err = adapters[s.Library](ctx, s.settings); err != nil {
		return replies.Encode(reply{Error: err.Error()})
	}
	defer s.Close()
	var r request
	for err = replies.Encode(reply{}); err == nil && requests.Decode(&r) == nil; {
		err = replies.Encode(s.handle(r))
	}
	return errors.Join(err, finishProfiles())
}

func (s *session) handle(r request) (result reply) {
	var err error
	before := cpuTime()
	switch r.Op {
	case opCycle:
		result, err = s.cycle(r)
	case opLock:
		err = s.lock(r)
	case opUnlock:
		time.Sleep(r.Duration)
		result.At = time.Now().UnixNano()
		err = s.unlocks[r.First]()
		time.Sleep(3 * time.Millisecond) // the reply would compete with the waiter for a CPU
	case opPrepare:
		s.prepare(r.N)
	case opAwait:
		close(s.start)
	case opGranted:
		g := <-s.grants
		result.Name, result.At, err = g.name, g.at.UnixNano(), g.err
	case opUnlockAll:
		err = forEach(len(s.unlocks), r.N, func(i int) error { return s.unlocks[i]() })
	case opUse:
		err = forEach(r.N, 64, func(i int) error { return s.use(lockName(i)).err })
	case opIdle:
		time.Sleep(r.Duration)
	case opMemory:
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

func (s *session) lock(r request) error {
	s.unlocks = make([]func() error, r.First+r.N)
	return forEach(r.N, 64, func(i int) (err error) {
		i += r.First
		// A single lock is for a hand-off, which must not include stopping a goroutine.
		if l, ok := s.locker.(manualRenewer); ok && r.N > 1 {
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
		name := lockName(i)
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

func memoryInUse() reply {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its objects for one collection
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return reply{Heap: float64(mem.HeapAlloc), Stacks: float64(mem.StackInuse), Goroutines: float64(runtime.NumGoroutine())}
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(fmt.Sprintf("getrusage of this process: %v", err)) // cannot fail
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
