//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A nested run of another name ends with the outer one: when the outer lock is
// lost, the inner command dies in time too.
func TestNestedEndsWithTheOuter(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.revocable("outer", "--", "holdfast", "run", "inner", "--", "beat", "beats").start()
	p.awaitFile("beats")
	next := p.holdfast("outer", "--", "stamp", "next").start()
	p.revoke("outer")
	first.wantEnd(exitLost)
	next.wantEnd(0)
	p.wantStoppedBefore("next", "beats")
	p.holdfast("inner", "--", "true").start().wantEnd(0)
}

// What another store keeps under the outer name, or whether this user may look at it
// there, is nothing to a run of another name.
func TestNestedInAnotherStore(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	s.Do("RPUSH", "list", "no lock")
	s.Do("ACL", "SETUSER", "app", "on", ">secret", "~*inner*", "~*hf:*", "&*", "+@all")
	p := newPlace(t)
	for outer, user := range map[string]string{"list": "", "hidden": "app:secret@"} {
		p.holdfast(outer, "--", "holdfast", "run", "--store", "redis://"+user+s.Addr(), "inner", "--", "true").start().wantEnd(0)
	}
}

// When the inner lock is lost the inner command ends and the outer one goes on.
func TestInnerLossSparesTheOuter(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	script := "holdfast run " + revocableFlags + " inner -- sh -c 'beat a & beat b'; echo inner $?; hold up stop"
	outer := p.holdfast("outer", "--", "sh", "-c", script).start()
	p.awaitFile("a")
	p.awaitFile("b")
	p.revoke("inner")
	p.awaitFile("up")
	if want := "inner 76\n"; outer.out.String() != want {
		t.Errorf("the script printed %q, want %q", outer.out.String(), want)
	}
	p.holdfast("--no-wait", "inner", "--", "stamp", "next").start().wantEnd(0)
	p.wantStoppedBefore("next", "a", "b")
	p.holdfast("--no-wait", "outer", "--", "true").start().wantEnd(exitHeld)
	p.write("stop", "now")
	outer.wantEnd(0)
}

// A nested run is in the outer command's group, one that only inherited the
// variable is not.
func TestNestedStaysInTheGroup(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	group := `cut -d" " -f5 /proc/$$/stat`
	r := p.holdfast("outer", "--", "sh", "-c", group+"; holdfast run inner -- sh -c '"+group+"'").start()
	r.wantEnd(0)
	if got := strings.Fields(r.out.String()); len(got) != 2 || got[0] != got[1] {
		t.Errorf("groups of the outer and the inner command: %v, want the same twice", got)
	}
}

// A variable that a daemon inherited opens nothing.
func TestInheritedVariableIsNotBelieved(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("job", "--", "sh", "-c", "printenv HOLDFAST_HELD > env; hold up stop").start()
	p.awaitFile("up")
	stale := strings.TrimSpace(p.read("env"))
	p.tryWith(nextToken(t, stale), exitHeld)
	p.tryWith(stale, 0) // true as long as the lock is held
	p.write("stop", "now")
	first.wantEnd(0)

	holder := p.holdfast("job", "--", "hold", "up2", "stop2").start()
	p.awaitFile("up2")
	p.tryWith(stale, exitHeld)
	p.write("stop2", "now")
	holder.wantEnd(0)
}

// One server of three may have kept what is over: it is not believed alone.
func TestInheritedVariableAndAMinority(t *testing.T) {
	t.Parallel()
	var addrs []string
	for range 3 {
		addrs = append(addrs, redistest.Start(t, redistest.Spec{}).Addr())
	}
	open := func(addrs ...string) *holdfast.Client {
		c, err := holdfast.Open(t.Context(), "redlock://"+strings.Join(addrs, ",")+"?quarantine=off", &holdfast.Options{NoPing: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(context.Background()) })
		return c
	}
	all, one := open(addrs...), open(addrs[0], closedAddr(t), closedAddr(t))
	l, err := all.Mutex("job", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	o := outer{Name: l.Name(), Token: l.Token(), Owner: l.Fingerprint()}
	if ok, err := o.verify(t.Context(), all); !ok || err != nil {
		t.Errorf("a lock that is held: %v, %v", ok, err)
	}
	if ok, err := o.verify(t.Context(), one); ok || !errors.Is(err, holdfast.ErrNoQuorum) {
		t.Errorf("by one server of three: %v, %v, want ErrNoQuorum", ok, err)
	}
	if err := l.Unlock(); err != nil {
		t.Error(err)
	}
}

// tryWith runs something under the lock in an environment that says it is held.
func (p *place) tryWith(held string, code int) {
	p.t.Helper()
	r := p.holdfast("--no-wait", "job", "--", "true")
	r.Env = append(r.Env, "HOLDFAST_HELD="+held)
	r.start().wantEnd(code)
}

func parent(pid int) int {
	ppid, _ := parentOf(pid)
	return ppid
}

// nextToken changes the token and keeps the fingerprint.
func nextToken(t *testing.T, held string) string {
	t.Helper()
	var list []outer
	if err := json.Unmarshal([]byte(held), &list); err != nil || len(list) != 1 {
		t.Fatalf("HOLDFAST_HELD is %q: %v", held, err)
	}
	list[0].Token++
	b, err := json.Marshal(list)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// A nested run of the same name is replaced by its command, so that signals and
// codes are the command's.
func TestNestedSameNameIsTheCommand(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	first := p.holdfast("job", "--", "sh", "-c", "holdfast run job -- catch up log; exit $?").start()
	pid := p.awaitPid("up")
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", parent(pid))); err != nil || string(name) != "sh\n" {
		t.Errorf("above the command is %q (%v), want the shell itself", name, err)
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	first.wantEnd(0)
}
