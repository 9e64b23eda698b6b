//go:build soak

package contention

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// workerEnv makes the test binary run as a worker. Its value is a job in JSON.
const workerEnv = "HOLDFAST_CONTENTION_WORKER"

// A job tells a worker to take the lock repeatedly for Duration, and at least once.
type job struct {
	URL, Dir  string
	Fair      bool
	TTL, Hold time.Duration
	FirstHold time.Duration // of the first grant to any worker, while all others arrive
	Duration  time.Duration
}

func TestMain(m *testing.M) {
	var j job
	if json.Unmarshal([]byte(os.Getenv(workerEnv)), &j) != nil {
		os.Exit(m.Run())
	}
	grants, err := j.run(context.Background())
	if err != nil {
		fmt.Print(err)
		os.Exit(1)
	}
	fmt.Print(grants)
}

// run returns the number of grants within the duration.
func (j job) run(ctx context.Context) (grants int, err error) {
	c, err := holdfast.Open(ctx, j.URL, nil)
	fmt.Println("ready")
	if err != nil {
		return 0, err
	}
	defer c.Close(ctx)
	_, _ = io.Copy(io.Discard, os.Stdin) // the signal to start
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

// onStores samples the stores, because they share the code that orders contenders.
func onStores(t *testing.T, f func(*testing.T, stores.Store)) {
	for _, name := range sample.Pick(t.Name(), 1, []string{"kubernetes", "s3", "mongodb"}) {
		t.Run(name, func(t *testing.T) { f(t, stores.Named(name)) })
	}
}

// Every fourth worker is fair, and so refreshes its ticket as often as the holder renews.
func TestNoContenderStarvesOrLosesItsLease(t *testing.T) {
	onStores(t, func(t *testing.T, s stores.Store) {
		j := job{TTL: 5 * time.Second, FirstHold: 12 * time.Second, Hold: 20 * time.Millisecond, Duration: time.Minute}
		grants := contend(t, s, 32, j)
		t.Logf("each process had %d to %d grants", slices.Min(grants), slices.Max(grants))
		if slices.Min(grants) == 0 {
			t.Errorf("the grants of each process are %v", grants)
		}
	})
}

func TestMoreContendersThanTicketsAllFinish(t *testing.T) {
	onStores(t, func(t *testing.T, s stores.Store) { contend(t, s, 200, job{FirstHold: 12 * time.Second}) })
}

// contend lets n workers start at the same instant, and returns their results.
func contend(t *testing.T, s stores.Store, n int, j job) []int {
	j.URL, j.Dir = s.Start(t).URL, t.TempDir()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	stdin, start, err := os.Pipe()
	servertest.Check(t, err)
	defer stdin.Close()
	grants := make([]int, n)
	for i := range n {
		j.Fair = i%4 == 0
		text, _ := json.Marshal(j)
		cmd := exec.CommandContext(ctx, os.Args[0])
		cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), workerEnv+"="+string(text)), stdin, os.Stderr
		pipe, err := cmd.StdoutPipe()
		servertest.Check(t, err)
		servertest.Check(t, cmd.Start())
		out := bufio.NewReader(pipe)
		_, _ = out.ReadString('\n')
		wg.Go(func() {
			result, _ := io.ReadAll(out)
			if err := cmd.Wait(); err != nil {
				t.Errorf("worker %d: %v: %s", i, err, result)
			}
			grants[i], _ = strconv.Atoi(string(result))
		})
	}
	began := time.Now()
	start.Close()
	wg.Wait()
	t.Logf("all finished after %v", time.Since(began).Round(time.Second))
	return grants
}
