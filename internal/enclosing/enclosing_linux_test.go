package enclosing_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/enclosing"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// The test's process plays the run too, so it is in the run's session.
func TestOnlyACallThatWouldWaitForItsRunIsRefused(t *testing.T) {
	server := memstore.NewServer()
	open := func() (*holdfast.Client, *drivertest.Faulty) {
		net := drivertest.NewFaulty(server.Store())
		c, err := holdfast.New(net, nil)
		servertest.Check(t, err)
		t.Cleanup(func() { c.Close(t.Context()) })
		return c, net
	}
	run, _ := open()
	mutex, err := run.Mutex("k", nil).Lock(t.Context())
	servertest.Check(t, err)
	reader, err := run.RWMutex("rw", nil).RLock(t.Context())
	servertest.Check(t, err)
	held, err := run.Holder(t.Context(), "k")
	servertest.Check(t, err)
	t.Setenv(enclosing.Variable, fmt.Sprintf(`[{"name": "k", "token": %d, "owner": %q}, {"name": "rw", "token": %d, "owner": "read:%s"}]`,
		held.Token, held.Fingerprint, reader.Token(), reader.Fingerprint()))
	job, net := open()

	want := func(what string, want error) func(*holdfast.Lease, error) {
		return func(lease *holdfast.Lease, err error) {
			t.Helper()
			if !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", what, err, want)
			}
			if err == nil {
				servertest.Check(t, lease.Unlock())
			}
		}
	}
	limited := &holdfast.MutexOptions{Wait: 5 * time.Second, Reentrant: true}
	want("a mutex", holdfast.ErrDeadlock)(job.Mutex("k", limited).Lock(t.Context()))
	want("a writer", holdfast.ErrDeadlock)(job.RWMutex("rw", nil).TryLock(t.Context()))
	want("a reader", nil)(job.RWMutex("rw", nil).RLock(t.Context()))

	servertest.Check(t, mutex.Unlock())
	net.Forget()
	for range 3 {
		want("after the run", nil)(job.Mutex("k", nil).Lock(t.Context()))
	}
	if n := len(net.Calls(drivertest.Inspect)); n != 1 {
		t.Errorf("a stale variable has cost %d requests, want 1", n)
	}
}

// A session has the ID 0 in a PID namespace that its leader is not in.
func TestCallIsRefusedInAContainerWhoseSessionBeganOutside(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestOnlyACallThatWouldWaitForItsRunIsRefused$")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Skipf("cannot create a PID namespace: %v", err)
	}
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
