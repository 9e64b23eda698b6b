package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A worker is a Python or Node program with its private agent.
type worker struct {
	tb      testing.TB
	cmd     *exec.Cmd
	input   io.WriteCloser
	replies *bufio.Reader
}

func startWorker(tb testing.TB, args []string) *worker {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Stderr = "..", os.Stderr
	cmd.Env = append(os.Environ(), "HOLDFAST_COMMAND=build/holdfast", "PYTHONPATH=clients/python/src", "NODE_PATH=interop/drivers/node/node_modules")
	input, err := cmd.StdinPipe()
	servertest.Check(tb, err)
	output, err := cmd.StdoutPipe()
	servertest.Check(tb, err)
	servertest.Check(tb, cmd.Start())
	return &worker{tb, cmd, input, bufio.NewReader(output)}
}

func (w *worker) stop() {
	servertest.Check(w.tb, w.input.Close())
	servertest.Check(w.tb, w.cmd.Wait())
}

// ask gives all workers the same line, and returns their samples in milliseconds.
func ask(line string, workers ...*worker) (samples []float64) {
	for _, w := range workers {
		_, err := fmt.Fprintln(w.input, line)
		servertest.Check(w.tb, err)
	}
	for _, w := range workers {
		reply, err := w.replies.ReadString('\n')
		servertest.Check(w.tb, err)
		for word := range strings.FieldsSeq(reply) {
			seconds, err := strconv.ParseFloat(word, 64)
			servertest.Check(w.tb, err)
			samples = append(samples, 1000*seconds)
		}
	}
	return samples
}

// agentMemory adds up fields of a file in /proc for the worker's only child, in MB.
func (w *worker) agentMemory(file string, fields ...string) (total float64) {
	var children []string
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", w.cmd.Process.Pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // The thread may have ended.
		children = append(children, strings.Fields(string(text))...)
	}
	if len(children) != 1 {
		w.tb.Fatalf("the worker has the children %v, want only its agent", children)
	}
	text, err := os.ReadFile("/proc/" + children[0] + "/" + file)
	servertest.Check(w.tb, err)
	for _, field := range fields {
		var kB float64
		_, rest, _ := strings.Cut(string(text), "\n"+field+":")
		_, err := fmt.Sscan(rest, &kB)
		servertest.Check(w.tb, err)
		total += kB * 1024 / 1e6
	}
	return total
}
