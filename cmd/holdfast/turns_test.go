//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// inner prepares a nested run of the outer run that wrote the file env, from outside its job.
func (e *testEnv) inner(args ...string) *process {
	e.awaitFile("env")
	r := e.holdfast(args...)
	r.Env = append(r.Env, "HOLDFAST_HELD="+e.read("env"))
	return r
}

func TestParallelNestedRunsTakeTurns(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"plain":         "holdfast run job -- sh add",
		"in background": "holdfast run job -- sh -c 'sh add &'",
		"deeper":        "holdfast run job -- sh -c 'holdfast run job -- sh add & holdfast run job -- true'",
		"several names": "holdfast run job --also more -- sh add & holdfast run more --also job -- true",
		"as daemons":    "setsid -w holdfast run job -- sh add",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			e.write("count", "0\n")
			e.write("add", "n=$(cat count); sleep 0.1; echo $((n + 1)) >count")
			e.holdfast("job", "--also", "more", "--", "sh", "-c", strings.Repeat(line+" & ", 2)+"wait").start().wantExit(0)
			if got := e.read("count"); got != "2\n" {
				t.Errorf("two runs added %s", got)
			}
		})
	}
}

// The pipes cannot take all lines, so no stage ends before the last one has begun.
func TestNestedRunsOfOnePipelineShareATurn(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"two stages":    "RUN seq 50000 | RUN wc -l",
		"reader first":  "{ hold ready up; RUN seq 50000; } | RUN sh -c 'touch up; wc -l'",
		"middle last":   "RUN sh -c 'touch up; seq 50000' | { hold ready last; RUN cat; } | { hold ready up; touch last; RUN wc -l; }",
		"four stages":   "RUN seq 50000 | RUN cat | RUN cat | RUN wc -l",
		"two pipelines": "RUN seq 50000 | RUN wc -l >other & RUN seq 50000 | RUN wc -l; wait",
		"named pipe":    "mkfifo pipe; RUN seq 50000 >pipe & RUN wc -l <pipe",
		"deeper":        `RUN sh -c 'seq 25000; hold ready up; seq $(RUN echo 25000)' | RUN sh -c 'touch up; wc -l'`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newTestEnv(t).holdfast("job", "--", "sh", "-c", strings.ReplaceAll(script, "RUN", "holdfast run job --")).start()
			if r.wantExit(0); r.out.String() != "50000\n" {
				t.Errorf("the last stage printed %q", r.out.String())
			}
		})
	}
}

// The loop's body has the pipe as its input, but does not read it, and the writer does not need it to.
func TestNestedRunsOfAPipeTakeTurnsIfNeitherBlocksTheOther(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("count", "0\n")
	e.write("add", "n=$(cat count); seq $1; sleep $2; echo $((n + 1)) >count")
	const script = "holdfast run job -- sh add 2 0.5 | while read line; do holdfast run job -- sh add 0 0; done"
	e.holdfast("job", "--", "sh", "-c", script).start().wantExit(0)
	if got := e.read("count"); got != "3\n" {
		t.Errorf("three runs added %s", got)
	}
}

func TestNestedRunAgainstAnother(t *testing.T) {
	t.Parallel()
	const second = "; hold ready up; holdfast run "
	for name, c := range map[string]struct {
		script string
		code   int
	}{
		"writers":             {"holdfast run job -- hold up stop & :" + second + "-n job -- true", exit.Held},
		"held-exit":           {"holdfast run job -- hold up stop & :" + second + "-n -E 3 job -- true", 3},
		"wait":                {"holdfast run job -- hold up stop & :" + second + "--wait 3s job -- true", exit.Timeout},
		"readers":             {"holdfast run -s job -- hold up stop & :" + second + "-sn job -- true", 0},
		"writer after read":   {"holdfast run -s job -- hold up stop & :" + second + "-n job -- true", exit.Held},
		"reader after write":  {"holdfast run job -- hold up stop & :" + second + "-sn job -- true", exit.Held},
		"cousins":             {"holdfast run job -- sh -c 'holdfast run job -- hold up stop & :" + second + "-n job -- true'", exit.Held},
		"leftover":            {"holdfast run job -- sh -c 'hold up stop &'" + second + "-n job -- true", exit.Held},
		"killed":              {"holdfast run job -- sh -c 'echo >up; kill -9 $$'" + second + "-n job -- true", 0},
		"killed with a child": {"holdfast run job -- sh -c 'hold up stop & kill -9 $$'" + second + "-n job -- true", exit.Held},
		"daemon":              {"holdfast run job -- sh -c 'setsid hold up stop &'" + second + "job -- true", 0},
		"child of the exec":   {"sh -c '(: " + second + "-n job -- true; echo $? >code; touch stop) & exec holdfast run job -- hold up stop'; (exit $(cat code))", exit.Held},
		"both write a pipe":   {"{ holdfast run job -- hold up stop & :" + second + "-n job -- true; echo $? >code; touch stop; } | cat; (exit $(cat code))", exit.Held},
		"both read a pipe":    {"echo | { exec 3<&0; holdfast run job -- hold up stop <&3 & :" + second + "-n job -- true; }", exit.Held},
		"both feed a run":     {"{ holdfast run job -- hold up stop & :" + second + "-n job -- true; echo $? >code; touch stop; } | holdfast run job -- cat; (exit $(cat code))", exit.Held},
		"both ends of a pipe": {"mkfifo pipe; holdfast run job -- hold up stop <>pipe >&0 & :" + second + "-n job -- true <>pipe >&0", exit.Held},
		"filter between":      {"holdfast run job -- hold up stop | cat | { :" + second + "-n job -- true; echo $? >code; touch stop; }; (exit $(cat code))", exit.Held},
		"older variable":      {`old=$HOLDFAST_HELD holdfast run job -- sh -c 'HOLDFAST_HELD=$old holdfast run -n job -- true; exit $?'`, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.holdfast("job", "--", "sh", "-c", c.script+"; code=$?; touch stop; exit $code").start()
			if r.wantExit(c.code); c.code != 0 && !strings.Contains(r.err.String(), "another nested run (pid ") {
				t.Errorf("stderr = %q", r.err.String())
			}
		})
	}
}

func TestDistantNestedRunsTakeTurns(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	outer := e.holdfast("job", "--", "sh", "-c", "printenv HOLDFAST_HELD >env; hold outer stop").start()
	e.inner("job", "--", "sh", "-c", "holdfast run -n job -- true && setsid hold daemon never &").start().wantExit(0)

	first := e.inner("job", "--", "sh", "-c", workerScript).start()
	e.awaitWorker()
	e.inner("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	waiter := func(args ...string) *process {
		r := e.inner(append([]string{"--json", "job", "--"}, args...)...).start()
		r.awaitStderr(`"event":"waiting"`)
		return r
	}
	canceled := waiter("stamp", "never-ran")
	canceled.signal(syscall.SIGTERM)
	canceled.wantExit(143)

	second := waiter("sh", "-c", "stamp next; hold up never")
	first.signal(syscall.SIGKILL)
	e.awaitFile("up")
	e.wantStoppedBefore("next", "beats")

	last := waiter("stamp", "never-ran")
	e.write("stop", "now")
	outer.wantExit(0)
	second.wantExit(exit.Lost)
	if last.wantExit(exit.Lost); e.exists("never-ran") {
		t.Error("a command ran without its turn")
	}
}
