//go:build unix

package promises

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

func init() {
	worker.Register("spin", func(w *worker.Worker, args []string) string { return spinUntilEnded(w.Leases[args[0]]) })
	worker.Register("churn", churn)
}

// freeze stops workers outside their writes, where they would block all clients of an embedded store.
func (s *site) freeze(workers ...*worker.Process) {
	defer s.BlockWrites(s)()
	for _, p := range workers {
		p.Freeze()
	}
}

func (s *site) kill(workers ...*worker.Process) {
	var wg sync.WaitGroup
	for _, p := range workers {
		wg.Go(p.Kill)
	}
	wg.Wait()
}

// failures are the ways in which a process fails.
var failures = map[string]func(*site, ...*worker.Process){"killed": (*site).kill, "frozen": (*site).freeze}

// spinUntilEnded polls the lease's context until it ends. It returns "stale" if the
// context is ever still live after the deadline.
func spinUntilEnded(l *holdfast.Lease) string {
	for {
		deadline, now := l.Deadline(), time.Now()
		err := l.Context().Err()
		switch {
		case err != nil:
			return worker.Result(err)
		case now.After(deadline):
			return "stale"
		}
	}
}

// churn acquires and releases a name repeatedly and returns each lease's fingerprint
// and token.
func churn(w *worker.Worker, args []string) string {
	n, err := strconv.Atoi(args[1])
	if err != nil {
		return worker.Result(err)
	}
	fields := []string{"ok"}
	for range n {
		err := w.Client().Do(context.Background(), args[0], func(_ context.Context, l *holdfast.Lease) error {
			fields = append(fields, l.Fingerprint()+"/"+strconv.FormatInt(l.Token(), 10))
			return nil
		})
		if err != nil {
			return worker.Result(err)
		}
	}
	return strings.Join(fields, " ")
}
