//go:build soak

package etcdstore

import (
	"bufio"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyWaitingReaders(t *testing.T) {
	const readers = 1000
	f := newFixture(t).withRealTickets()
	c := must(holdfast.New(f.s, nil))(t)
	defer c.Close(t.Context())
	writer := acquire(t, f.other, as(driver.Write))
	start := time.Now()
	granted := storetest.StartReaders(t, c, "a", readers)
	testutil.Eventually(t, "all readers have tickets", func() bool {
		time.Sleep(100 * time.Millisecond)
		return f.keys() == readers+1
	})
	queued := time.Since(start)
	time.Sleep(time.Second)
	before := f.requests()
	time.Sleep(pollInterval)
	idle := f.requests() - before
	if idle > readers/20 {
		t.Errorf("the waiting readers sent %d requests in %v", idle, pollInterval)
	}
	start = time.Now()
	release(t, f.other, writer)
	leases := granted()
	woken := time.Since(start)
	var wg sync.WaitGroup
	for _, l := range leases {
		wg.Go(func() {
			if err := l.Unlock(); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	t.Logf("queued in %v, %d requests per poll, granted in %v, released in %v", queued, idle, woken, time.Since(start)-woken)
	wantEqual(t, "keys", f.keys(), 0)
}

func TestEtcdctlAmongReaders(t *testing.T) {
	testutil.NeedCommand(t, "etcdctl")
	f, late := newFixture(t), as(driver.Read)
	reader := acquire(t, f.s, as(driver.Read))
	cmd := exec.CommandContext(t.Context(), "etcdctl", "--endpoints", etcdtest.Shared(t).Addr(), "lock", f.s.prefix+"a")
	cmd.Env = []string{"ETCDCTL_API=3"}
	out := bufio.NewReader(must(cmd.StdoutPipe())(t))
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	locked := background(func() error { return errorOf(out.ReadString('\n')) })
	testutil.Eventually(t, "etcdctl waits", func() bool { return f.keys() == 2 })
	wantBusy(t, f.s, late)
	time.Sleep(time.Second)
	wantEqual(t, "grants to etcdctl beside a reader", len(locked), 0)
	release(t, f.s, reader)
	check(t, testutil.Receive(t, "the grant to etcdctl", locked))
	b := wantBusy(t, f.s, late)
	check(t, cmd.Process.Signal(os.Interrupt))
	check(t, f.s.Wait(t.Context(), late, b))
	acquire(t, f.s, late)
}
