// Package serve implements the driver protocol of interop/README.md for Go drivers.
package serve

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// Lock is one thread's handle on one lock.
type Lock interface {
	// Acquire waits for the lock, without limit if wait is negative or the library has
	// no timeout. A ttl of 0 selects the library's default. The token is 0 if the
	// library has none.
	Acquire(ttl, wait time.Duration) (acquired bool, token int64, err error)
	Unlock() error
}

// Trier is a Lock whose library can acquire without waiting.
type Trier interface {
	Try(ttl time.Duration) (acquired bool, token int64, err error)
}

// Extender is a Lock whose library can set a new TTL.
type Extender interface {
	Extend(ttl time.Duration) error
}

// Library describes the library under test.
type Library struct {
	Name   string
	Module string // module whose version hello reports
	Open   func(name string) Lock
}

type request struct {
	ID      int    `json:"id"`
	Op      string `json:"op"`
	Thread  string `json:"thread"`
	Name    string `json:"name"`
	TTL     int64  `json:"ttl"`
	Wait    int64  `json:"wait"`
	Key     string `json:"key"`
	Total   int    `json:"total"`
	Threads int    `json:"threads"`
}

type reply struct {
	ID    int    `json:"id"`
	OK    bool   `json:"ok"`
	Value any    `json:"value"`
	Token int64  `json:"token,omitempty"`
	At    int64  `json:"at,omitempty"`
	Error string `json:"error,omitempty"`
}

// Run serves requests until standard input closes. The first command-line argument is
// a comma-separated list of addresses. Counters in Redis are stored on the first.
func Run(l Library) {
	addr, _, _ := strings.Cut(os.Args[1], ",")
	s := &server{library: l, rdb: redis.NewClient(&redis.Options{Addr: addr}), threads: map[string]*thread{}}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var r request
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			panic(err)
		}
		if r.Op == "exit" {
			return
		}
		s.thread(r.Thread).requests <- r
	}
}

type server struct {
	library Library
	rdb     *redis.Client
	threads map[string]*thread
	out     sync.Mutex
}

// thread handles its requests sequentially.
type thread struct {
	requests chan request
	locks    map[string]Lock
}

func (s *server) thread(id string) *thread {
	t, ok := s.threads[id]
	if !ok {
		t = &thread{make(chan request, 1), map[string]Lock{}}
		s.threads[id] = t
		go func() {
			for r := range t.requests {
				s.send(s.handle(t, r))
			}
		}()
	}
	return t
}

func (s *server) send(r reply) {
	line, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	s.out.Lock()
	defer s.out.Unlock()
	os.Stdout.Write(append(line, '\n'))
}

var errUnsupported = errors.New("unsupported")

func (s *server) handle(t *thread, r request) reply {
	resp := reply{ID: r.ID}
	var err error
	ttl, wait := time.Duration(r.TTL)*time.Millisecond, time.Duration(r.Wait)*time.Millisecond
	if r.Name != "" && t.locks[r.Name] == nil {
		t.locks[r.Name] = s.library.Open(r.Name)
	}
	l := t.locks[r.Name]
	switch r.Op {
	case "hello":
		resp.Value = s.hello()
	case "trylock":
		trier, ok := l.(Trier)
		if !ok {
			err = errUnsupported
			break
		}
		resp.Value, resp.Token, err = trier.Try(ttl)
		resp.At = time.Now().UnixMilli()
	case "lock":
		resp.Value, resp.Token, err = l.Acquire(ttl, wait)
		resp.At = time.Now().UnixMilli()
	case "unlock":
		err = l.Unlock()
	case "extend":
		e, ok := l.(Extender)
		if !ok {
			err = errUnsupported
			break
		}
		err = e.Extend(ttl)
	case "count":
		resp.Value, err = s.count(r, ttl)
	default:
		err = errUnsupported
	}
	resp.OK = err == nil
	if err != nil {
		resp.Error = err.Error()
	}
	return resp
}

func (s *server) hello() any {
	ops := []string{"lock", "unlock", "count"}
	if _, ok := s.library.Open("hello").(Trier); ok {
		ops = append(ops, "trylock")
	}
	if _, ok := s.library.Open("hello").(Extender); ok {
		ops = append(ops, "extend")
	}
	return map[string]any{"client": s.library.Name, "version": version(s.library.Module), "ops": ops}
}

func version(module string) string {
	info, _ := debug.ReadBuildInfo()
	for _, m := range info.Deps {
		if m.Path == module {
			return strings.TrimPrefix(m.Version, "v")
		}
	}
	return ""
}

// span is the start and end of one hold, in Unix milliseconds.
type span [2]int64

// countResult is the value of a reply to count.
type countResult struct {
	Done    int    `json:"done"`
	MaxWait int64  `json:"maxwait"`
	Holds   []span `json:"holds"`
}

// count has r.Threads goroutines increment a counter until it reaches r.Total. Each
// increment is a read and a write under the lock.
func (s *server) count(r request, ttl time.Duration) (countResult, error) {
	var (
		mu   sync.Mutex
		sum  countResult
		wg   sync.WaitGroup
		errs error
	)
	for range r.Threads {
		wg.Go(func() {
			c, err := s.countWorker(s.library.Open(r.Name), r, ttl)
			mu.Lock()
			defer mu.Unlock()
			sum.Done += c.Done
			sum.MaxWait = max(sum.MaxWait, c.MaxWait)
			sum.Holds = append(sum.Holds, c.Holds...)
			errs = errors.Join(errs, err)
		})
	}
	wg.Wait()
	return sum, errs
}

func (s *server) countWorker(l Lock, r request, ttl time.Duration) (countResult, error) {
	var c countResult
	for {
		start := time.Now()
		if acquired, _, err := l.Acquire(ttl, time.Minute); err != nil || !acquired {
			return c, fmt.Errorf("lock not acquired: %w", err)
		}
		c.MaxWait = max(c.MaxWait, time.Since(start).Milliseconds())
		from := time.Now().UnixMilli()
		n, err := s.readCounter(r.Key)
		if err != nil && err != redis.Nil {
			return c, err
		}
		finished := n >= r.Total
		if !finished {
			if err := s.writeCounter(r.Key, n+1); err != nil {
				return c, err
			}
			c.Done++
			c.Holds = append(c.Holds, span{from, time.Now().UnixMilli()})
		}
		if err := l.Unlock(); err != nil {
			return c, err
		}
		if finished {
			return c, nil
		}
	}
}

// readCounter reads a file if key is an absolute path, and otherwise a Redis key.
func (s *server) readCounter(key string) (int, error) {
	if !filepath.IsAbs(key) {
		return s.rdb.Get(context.Background(), key).Int()
	}
	text, err := os.ReadFile(key)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(string(text))
}

func (s *server) writeCounter(key string, n int) error {
	if !filepath.IsAbs(key) {
		return s.rdb.Set(context.Background(), key, n, 0).Err()
	}
	return os.WriteFile(key, []byte(strconv.Itoa(n)), 0o600)
}
