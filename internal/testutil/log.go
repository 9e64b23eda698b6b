package testutil

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// A Log has the lines that slog's default logger has received with one context.
type Log struct {
	mu    sync.Mutex
	lines []string
}

// CaptureLog returns a child of ctx whose records go to the returned Log. Tests that run in
// parallel therefore see only their own.
func CaptureLog(ctx context.Context) (context.Context, *Log) {
	routeDefaultLogger()
	l := new(Log)
	return context.WithValue(ctx, logKey{}, l), l
}

// Lines returns the records so far, as text.
func (l *Log) Lines() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}

// Write adds one record.
func (l *Log) Write(record []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, strings.TrimSpace(string(record)))
	return len(record), nil
}

// RunWithoutWarnings is like m.Run, but fails if a client logs a mistake that no test has captured.
func RunWithoutWarnings(m *testing.M) int {
	routeDefaultLogger()
	code := m.Run()
	if warned.Load() {
		fmt.Println("FAIL: a client has warned of a mistake")
		return 1
	}
	return code
}

var warned atomic.Bool

type logKey struct{}

var routeDefaultLogger = sync.OnceFunc(func() {
	output, flags := log.Writer(), log.Flags()
	slog.SetDefault(slog.New(logRouter{slog.NewTextHandler(os.Stderr, nil)}))
	log.SetOutput(output) // SetDefault has redirected package log too.
	log.SetFlags(flags)
})

type logRouter struct{ slog.Handler }

func (r logRouter) Handle(ctx context.Context, record slog.Record) error {
	if l, ok := ctx.Value(logKey{}).(*Log); ok {
		return slog.NewTextHandler(l, nil).Handle(ctx, record)
	}
	// The monitor's messages are only the names of events, and have no remedy.
	if strings.HasPrefix(record.Message, "holdfast: ") && strings.Contains(record.Message, "; ") {
		warned.Store(true)
	}
	return r.Handler.Handle(ctx, record)
}
