package agentcmd

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/agent"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/serve"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	maxOrderBytes = 1 << 20

	// exitDelay is how long after closing its descriptors a dying process may still seem to run.
	exitDelay = time.Second

	endPoll = 5 * time.Millisecond
)

// An order is the line with which a program starts its private agent. Unlike arguments, it is not
// visible to other users.
type order struct {
	Store   string `json:"store"`
	Program string `json:"program"`
	PID     int    `json:"pid"`
	Label   string `json:"label"`
	Thread  int    `json:"thread"` // Linux's ID of the worker thread that alone uses the agent, or 0
}

// runPrivate implements --private. It answers the order with one line, and serves until the end
// of its input or of the program.
func (s *agentServer) runPrivate() error {
	// The program may get the same signals, and needs its locks until it has stopped.
	proc.IgnoreSignals()
	in, out := bufio.NewReader(os.Stdin), json.NewEncoder(os.Stdout)
	serving, stop := context.WithCancel(context.Background())
	defer stop()
	o, err := readOrder(in)
	var url string
	if err == nil {
		url, err = s.startPrivate(serving, o)
	}
	if err != nil {
		code := map[int]string{exit.Usage: "invalid", exit.Refused: "refused"}[exit.Code(err)]
		_ = out.Encode(map[string]string{"code": cmp.Or(code, "unavailable"), "error": err.Error()})
		return exit.Silent(exit.Code(err))
	}
	program := watchProgram(o)
	_ = out.Encode(map[string]string{"url": url, "token": s.token}) // After an error, the input ends too.

	awaitEnd(in, program.runs)
	s.agent.Stop()
	s.releaseAtExit(program)
	for s.agent.Outcomes() > 0 {
		time.Sleep(endPoll)
	}
	becomes(connect.CloseTimeout, func() bool { live, promised := s.agent.Leases(); return live == promised })
	stop()
	s.closeStore()
	return nil
}

// releaseAtExit leaves most leases to expire, because a child of the program may still work. SQLite
// is the exception, since it frees a dead Go program's locks at once too.
func (s *agentServer) releaseAtExit(program watchedProgram) {
	// The end of the input does not prove that the work has stopped. Node, for example, closes a
	// terminated worker's sockets before it waits for that worker's writes to files.
	asked := func(l agent.Lease) bool { return l.ReleaseAtExit }
	for program.works() && slices.ContainsFunc(s.agent.Promised(), asked) {
		time.Sleep(drainPoll)
	}
	ended := !program.works()
	s.agent.Release(func(l agent.Lease) bool { return ended && asked(l) })
	embedded := storeurl.Lookup(s.URL()).Embedded
	if embedded && len(s.agent.Promised()) > 0 && becomes(exitDelay, func() bool { return !program.runs() }) {
		s.agent.Release(func(agent.Lease) bool { return true })
	}
}

// A watchedProgram has functions that are false only after a proven end.
type watchedProgram struct {
	runs  func() bool // the process
	works func() bool // the thread that uses the agent, if there is only one, or else the process
}

func watchProgram(o order) watchedProgram {
	process := watchProcess(o.PID)
	if o.Thread <= 0 {
		return watchedProgram{runs: process, works: process}
	}
	thread := watchProcess(o.Thread) // For kill, Linux takes the ID of a thread too.
	// A reaper's child is not told by its parent's ID that the program has died and is not reaped yet.
	zombie := func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", o.PID))
		return !thread() && bytes.Contains(stat, []byte(") Z "))
	}
	return watchedProgram{
		runs:  func() bool { return process() && !zombie() },
		works: func() bool { return process() && thread() },
	}
}

func readOrder(in io.Reader) (o order, err error) {
	switch err := json.NewDecoder(io.LimitReader(in, maxOrderBytes)).Decode(&o); {
	case err != nil || o.PID <= 0:
		return o, exit.Usagef("--private is for the Python and Node clients, which write their settings to its input; use holdfast agent -- COMMAND")
	case argtext.IsBlank(o.Store):
		return o, exit.Usagef("the store's URL is empty; use a server's URL, or sqlite: for the locks of this machine")
	}
	if err := agent.CheckLabel(o.Label); err != nil {
		return o, exit.Usagef("%v", err)
	}
	return o, nil
}

func (s *agentServer) startPrivate(ctx context.Context, o order) (url string, err error) {
	s.Flags, s.token = connect.Flags{Given: o.Store, Private: true}, rand.Text()
	server, err := serve.Listen(serve.Config{Addr: "127.0.0.1:0"})
	if err != nil {
		return "", err
	}
	s.newAgent()
	options := holdfast.Options{
		Label:    o.Label,
		Monitors: []holdfast.Monitor{s.agent.Monitor(nil)},
	}
	program := deadlock.Agent{Program: record.Cut(o.Program, record.MaxProgram), PID: o.PID, Calls: s.agent.Calls}
	if err := s.open(ctx, *admin.AsAgent(options, program)); err != nil {
		server.Close()
		return "", err
	}
	go func() {
		if server.Serve(ctx, s.agent.Handler(s.token), slog.New(slog.DiscardHandler)) != nil {
			os.Exit(exit.Unavailable) // The program replaces a dead agent, but not a deaf one.
		}
	}()
	return strings.TrimSuffix(server.URL(), "/"), nil
}

// awaitEnd also watches the program, because a child that it has forked may keep the input open.
func awaitEnd(in io.Reader, runs func() bool) {
	ended := task.Spawn(func() { _, _ = io.Copy(io.Discard, in) })
	for !task.IsClosed(ended) && runs() {
		task.AwaitBriefly(context.Background(), ended, time.Second)
	}
}

// becomes reports whether cond is true within d.
func becomes(d time.Duration, cond func() bool) bool {
	for end := time.Now().Add(d); !cond(); time.Sleep(endPoll) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}
