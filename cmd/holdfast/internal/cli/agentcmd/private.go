package agentcmd

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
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
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/storeurl"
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
		if code == "" {
			code = "unavailable"
		}
		_ = out.Encode(map[string]string{"code": code, "error": err.Error()})
		return exit.Silent(exit.Code(err))
	}
	runs := watchProcess(o.PID)
	_ = out.Encode(map[string]string{"url": url, "token": s.token}) // After an error, the input ends too.

	awaitEnd(in, runs)
	s.agent.Stop()
	s.releaseAtExit(runs)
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
func (s *agentServer) releaseAtExit(runs func() bool) {
	// The input also ends with a worker thread of Node, which its process may outlive.
	for runs() && slices.ContainsFunc(s.agent.Promised(), func(l agent.Lease) bool { return l.ReleaseAtExit }) {
		time.Sleep(drainPoll)
	}
	embedded := storeurl.Lookup(s.URL()).Embedded
	wanted := func(l agent.Lease) bool { return l.ReleaseAtExit || embedded }
	// The end of the input does not prove that the work has stopped.
	exited := slices.ContainsFunc(s.agent.Promised(), wanted) && becomes(exitDelay, func() bool { return !runs() })
	s.agent.Release(func(l agent.Lease) bool { return exited && wanted(l) })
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
		Agent:    &holdfast.AgentOptions{Program: record.Cut(o.Program, record.MaxProgram), PID: o.PID, Calls: s.agent.Calls},
	}
	if err := s.open(ctx, options); err != nil {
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
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, in)
	}()
	for ticks := time.Tick(time.Second); runs(); {
		select {
		case <-ended:
			return
		case <-ticks:
		}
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
