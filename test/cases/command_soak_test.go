//go:build soak && unix

package cases_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// With the defaults the death of a host stops the job elsewhere no longer than
// the default TTL.
func TestB051DefaultsSurviveADeadHost(t *testing.T) {
	t.Parallel()
	inFolder(t, "command", func(w *world) {
		a := w.run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", w.file("pid"))
		child := w.pids("pid", 1)[0]
		if left := w.holding("job").Left; left <= 0 || left > defaultTTL {
			w.Errorf("the defaults hold the name for %v after a crash", left)
		}
		b := w.run("--wait", "5m", "job", "--", "true")
		a.signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may be dead already
		b.exits(defaultTTL, 0)
	})
	inOwnRedis(t, "command redis", redistest.Spec{Clock: true}, func(w *world) {
		a := w.run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", w.file("pid"))
		child := w.pids("pid", 1)[0]
		a.signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may be dead already
		w.run("--no-wait", "job", "--", "true").exits(w.s(20), 75)
		w.redis.Skew(defaultTTL) // instead of waiting
		w.run("--no-wait", "job", "--", "true").exits(w.s(20), 0)
	})
}

// Waiting ends at once by a signal; the command never starts, and nothing of the
// waiter stays.
func TestB073SignalsWhileWaiting(t *testing.T) {
	t.Parallel()
	eachProcess(t, "command", func(w *world) {
		l := w.client().lock("k", w.ttl(60))
		for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
			r := w.run("k", "--", "touch", w.file("started"))
			w.soon(w.s(10), "the command waits", func() bool { return w.waiters("k") == 1 })
			r.signal(sig)
			r.exits(w.s(4), 128+int(sig))
			w.deserted("k")
			if _, err := os.Stat(w.file("started")); err == nil {
				w.Error("the command was started")
			}
		}
		w.is(l.Check(), nil)
	})
}

// On loss the whole process group ends, not only a shell; exit codes pass
// through.
func TestB169TheWholeGroupEnds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		argv []string
		pids int
	}{
		"shell":      {[]string{"sh", "-c", `echo $$ >>"$0"; sleep 1000; true`}, 1},
		"plain":      {[]string{"sh", "-c", `echo $$ >>"$0"; exec sleep 1000`}, 1},
		"grandchild": {[]string{"sh", "-c", `echo $$ >>"$0"; (sh -c 'echo $$ >>"$0"; exec sleep 1000' "$0") & wait`}, 2},
		"stubborn":   {[]string{"sh", "-c", `trap '' TERM; echo $$ >>"$0"; while :; do sleep 0.1; done`}, 1},
	} {
		eachProcess(t, name, func(w *world) {
			argv := append([]string{"--ttl", fmt.Sprint(w.s(12)), "k", "--"}, c.argv...)
			r := w.run(append(argv, w.file("pids"))...)
			pids := w.pids("pids", c.pids)
			w.remove("k")
			r.exits(w.s(12), 76)
			for _, pid := range pids {
				if alive(pid) {
					w.Errorf("process %d lives on without the lock", pid)
				}
			}
		})
	}
	eachProcess(t, "codes", func(w *world) {
		w.run("k", "--", "sh", "-c", "exit 7").exits(w.s(20), 7)
		w.run("k", "--", "sh", "-c", "kill -USR1 $$").exits(w.s(20), 128+int(syscall.SIGUSR1))
	})
}

// Exclusion is not "once": with waiting a short job runs on each machine in
// turn, with a minimum hold and no waiting once a round.
func TestB173OncePerRound(t *testing.T) {
	t.Parallel()
	eachProcess(t, "command", func(w *world) {
		job := []string{"job", "--", "sh", "-c", `echo run >>"$0"`, w.file("runs")}
		var all []*run
		for range 3 {
			all = append(all, w.run(append([]string{"--wait", fmt.Sprint(w.s(20) + w.slack)}, job...)...))
		}
		for _, r := range all {
			r.exits(w.s(40), 0)
		}
		if n := strings.Count(w.text("runs"), "run"); n != 3 {
			w.Errorf("with waiting the job ran %d times, want 3", n)
		}
		var codes []int
		for range 3 { // one after the other, within the minimum
			r := w.run(append([]string{"--no-wait", "--at-least", fmt.Sprint(w.s(16))}, job...)...)
			codes = append(codes, r.code(w.s(40)))
		}
		if n := strings.Count(w.text("runs"), "run") - 3; n != 1 {
			w.Errorf("with a minimum hold the job ran %d times, want 1", n)
		}
		held := 0
		for _, code := range codes {
			if code == 75 {
				held++
			}
		}
		if held != 2 {
			w.Errorf("exit codes %v, want 0 once and 75 twice", codes)
		}
	})
}

// Who never got the lock says so with a code of its own and one line that names
// the holder; an option may make the code 0.
func TestB175TimedOutWaitHasACode(t *testing.T) {
	t.Parallel()
	eachProcess(t, "command", func(w *world) {
		first := w.run("--label", "first host", "k", "--", "sleep", "1000")
		w.soon(w.s(10), "the first host holds", func() bool { return w.held("k") })
		wait := fmt.Sprint(w.s(4))
		second := w.run("--wait", wait, "k", "--", "touch", w.file("started"))
		second.exits(w.s(20), 74)
		line := second.err.String()
		if strings.Count(line, "\n") != 1 || !strings.Contains(line, `"k"`) || !strings.Contains(line, fmt.Sprint(first.cmd.Process.Pid)) {
			w.Errorf("this is not one line that names the holder: %q", line)
		}
		w.run("--wait", wait, "--held-exit", "0", "k", "--", "touch", w.file("started")).exits(w.s(20), 0)
		if _, err := os.Stat(w.file("started")); !errors.Is(err, os.ErrNotExist) {
			w.Error("the command was started without the lock")
		}
	})
}

// A folder that cannot be used is one clear error: there is no silent fallback.
func TestB165NoFallback(t *testing.T) {
	t.Parallel()
	inFolder(t, "command", func(w *world) {
		file := filepath.Join(w.TempDir(), "file")
		w.is(os.WriteFile(file, nil, 0o600), nil)
		r := w.run("--store", "sqlite:"+file, "k", "--", "touch", w.file("started"))
		r.exits(w.s(20), 77)
		if _, err := os.Stat(w.file("started")); !errors.Is(err, os.ErrNotExist) {
			w.Error("the command was started without the lock")
		}
	})
}

// A TTL that is no TTL is a usage error of the command too.
func TestB133OddTTLsOfTheCommand(t *testing.T) {
	t.Parallel()
	inFolder(t, "command", func(w *world) {
		for _, ttl := range []string{"0", "0s", "-1s", "1ns", "30", "1000000h", "soon"} {
			w.run("--ttl="+ttl, "k", "--", "touch", w.file("started")).exits(w.s(20), 64)
		}
		if _, err := os.Stat(w.file("started")); !errors.Is(err, os.ErrNotExist) {
			w.Error("a command was started without a TTL")
		}
	})
}

// pids waits until a file has n lines, each with the id of a process.
func (w *world) pids(name string, n int) []int {
	w.Helper()
	var ids []int
	w.soon(w.s(20), fmt.Sprintf("%d processes run", n), func() bool {
		ids = nil
		for _, line := range strings.Fields(w.text(name)) {
			id, err := strconv.Atoi(line)
			if err != nil {
				w.Fatal(err)
			}
			ids = append(ids, id)
		}
		return len(ids) == n
	})
	return ids
}

// alive reports whether there is such a process, other than a zombie.
func alive(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // where there is /proc
	_, state, _ := bytes.Cut(stat, []byte(") "))
	return syscall.Kill(pid, 0) == nil && !bytes.HasPrefix(state, []byte("Z"))
}
