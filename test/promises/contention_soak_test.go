//go:build soak && unix

package promises

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A job tells a worker to take the lock repeatedly for Duration, and at least once.
type job struct {
	Dir       string
	Fair      bool
	TTL, Hold time.Duration
	FirstHold time.Duration // of the first grant to any worker, while all others arrive
	Duration  time.Duration
}

func init() {
	worker.Register("contend", func(w *worker.Worker, args []string) string {
		var j job
		worker.Must(0, json.Unmarshal([]byte(strings.Join(args, " ")), &j))
		defer w.Client().Close(context.Background())
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
		defer cancel()
		return strconv.Itoa(worker.Must(j.run(ctx, w.Client())))
	})
}

// run returns the number of grants within the duration.
func (j job) run(ctx context.Context, c *holdfast.Client) (grants int, err error) {
	m := c.Mutex("contended", &holdfast.MutexOptions{TTL: j.TTL, Fair: j.Fair})
	for start := time.Now(); ; grants++ {
		if err := m.Do(ctx, j.work); err != nil || time.Since(start) > j.Duration {
			return grants, err
		}
	}
}

// work fails if another worker is inside, the token has not grown, or the lease ends.
func (j job) work(_ context.Context, lease *holdfast.Lease) error {
	inside, tokenFile := filepath.Join(j.Dir, "inside"), filepath.Join(j.Dir, "token")
	if err := os.Mkdir(inside, 0o700); err != nil {
		return err
	}
	defer os.Remove(inside)
	text, _ := os.ReadFile(tokenFile)
	last, _ := strconv.ParseInt(string(text), 10, 64)
	switch {
	case lease.Token() <= last:
		return fmt.Errorf("token %d came after %d", lease.Token(), last)
	case last == 0:
		time.Sleep(j.FirstHold)
	}
	time.Sleep(j.Hold)
	return errors.Join(os.WriteFile(tokenFile, fmt.Append(nil, lease.Token()), 0o600), lease.Check())
}

// onConditionalWrites runs f on the stores where each client's write can make another's fail.
func onConditionalWrites(t *testing.T, f func(*site)) {
	onServers(t, stores.With(stores.Conditional), alone, "", f)
}

// Every fourth worker is fair, and so refreshes its ticket as often as the holder renews.
func TestNoContenderStarvesOrLosesItsLease(t *testing.T) {
	onConditionalWrites(t, func(s *site) {
		j := job{TTL: 5 * time.Second, FirstHold: 12 * time.Second, Hold: 20 * time.Millisecond, Duration: time.Minute}
		grants := contend(s, 32, j)
		s.Logf("each process had %d to %d grants", slices.Min(grants), slices.Max(grants))
		if slices.Min(grants) == 0 {
			s.Errorf("the grants of each process are %v", grants)
		}
	})
}

func TestMoreContendersThanTicketsAllFinish(t *testing.T) {
	onConditionalWrites(t, func(s *site) { contend(s, 200, job{FirstHold: 12 * time.Second}) })
}

// contend lets n workers start at the same instant, and returns their results.
func contend(s *site, n int, j job) []int {
	j.Dir = s.TempDir()
	workers, grants := make([]*worker.Process, n), make([]int, n)
	for i := range n {
		workers[i] = worker.Start(s, s.URL)
		workers[i].Want("ok", "connect")
	}
	began := time.Now()
	for i, p := range workers {
		j.Fair = i%4 == 0
		text, _ := json.Marshal(j)
		p.Send("contend %s", text)
	}
	for i, p := range workers {
		grants[i], _ = strconv.Atoi(p.Reply())
	}
	s.Logf("all finished after %v", time.Since(began).Round(time.Second))
	return grants
}
