package servertest

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
)

// Run lets a program that is not a test start servers. It calls f with a TB and
// returns the failure, if any. Otherwise the servers run until stop is called.
//
// The TB has the methods Helper, Name, Cleanup, TempDir, Context, Failed, Log, Fatal
// and Skip, and their variants with a format. A failure after f has returned, or in
// another goroutine, is a panic.
func Run(f func(testing.TB)) (stop func(), err error) {
	s := &scope{}
	defer func() {
		switch r := recover().(type) {
		case nil:
		case failure:
			s.close()
			stop, err = func() {}, r
		default:
			panic(r)
		}
	}()
	f(s)
	return s.close, nil
}

// Once returns a function that calls start once and gives the result to all tests.
// What start creates lasts until the process exits. Only Linux can kill servers at
// that point, so on other systems each call runs start for its own test.
func Once[T any](start func(testing.TB) T) func(testing.TB) T {
	if runtime.GOOS != "linux" {
		return start
	}
	once := sync.OnceValues(func() (v T, err error) {
		_, err = Run(func(tb testing.TB) { v = start(tb) })
		return v, err
	})
	return func(tb testing.TB) T {
		tb.Helper()
		v, err := once()
		if f, ok := err.(failure); ok && f.skip {
			tb.Skip(f.text)
		}
		Check(tb, err)
		return v
	}
}

// A failure is the panic with which a scope ends the function that uses it.
type failure struct {
	text string
	skip bool
}

func (f failure) Error() string { return f.text }

// A scope is a TB that belongs to no test.
type scope struct {
	testing.TB // nil; TB has an unexported method

	mu       sync.Mutex
	cleanups []func()
}

func (s *scope) Helper()                           {}
func (s *scope) Name() string                      { return "servertest" }
func (s *scope) TempDir() string                   { return Dir(s) }
func (s *scope) Context() context.Context          { return context.Background() }
func (s *scope) Failed() bool                      { return false }
func (s *scope) Log(...any)                        {}
func (s *scope) Logf(string, ...any)               {}
func (s *scope) Fatal(args ...any)                 { panic(failure{text: fmt.Sprint(args...)}) }
func (s *scope) Fatalf(format string, args ...any) { s.Fatal(fmt.Sprintf(format, args...)) }
func (s *scope) Skip(args ...any)                  { panic(failure{text: fmt.Sprint(args...), skip: true}) }
func (s *scope) Skipf(format string, args ...any)  { s.Skip(fmt.Sprintf(format, args...)) }

func (s *scope) Cleanup(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cleanups = append(s.cleanups, f)
}

func (s *scope) close() {
	s.mu.Lock()
	cleanups := s.cleanups
	s.cleanups = nil
	s.mu.Unlock()
	for _, f := range slices.Backward(cleanups) {
		f()
	}
}
