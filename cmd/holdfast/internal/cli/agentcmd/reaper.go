package agentcmd

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// reaperPoll is how often a reaper checks that its program still runs.
const reaperPoll = 500 * time.Millisecond

// A launch is the line with which a worker thread asks the reaper for an agent.
type launch struct {
	Command string   `json:"command"`
	Dir     string   `json:"dir"`
	Env     []string `json:"env"`
}

// runReaper starts and reaps the private agents of a Node program's worker threads, until that
// program has exited. Node reaps a child only in the thread that has started it, so an agent that
// ends after its worker would stay a zombie. So would an orphan, if Node is process 1.
//
// The socket is in a directory that only the program's user can enter.
func runReaper() error {
	proc.IgnoreSignals() // A worker may need an agent while its program stops.
	var o struct {
		Socket string `json:"socket"`
		PID    int    `json:"pid"`
	}
	if json.NewDecoder(os.Stdin).Decode(&o) != nil {
		return exit.Usagef("--reaper is for the Node client; use holdfast agent -- COMMAND")
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: o.Socket})
	if err != nil {
		return exit.Silent(exit.Unavailable) // Another worker has just started a reaper.
	}
	defer listener.Close()
	_ = os.Chdir("/") // The program's directory may be unmounted later.
	fmt.Println("listening")
	for os.Getppid() == o.PID {
		_ = listener.SetDeadline(time.Now().Add(reaperPoll))
		if conn, err := listener.AcceptUnix(); err == nil {
			go runAgentOn(conn)
		} else if !os.IsTimeout(err) {
			time.Sleep(reaperPoll) // No descriptor is left.
		}
	}
	return nil
}

// runAgentOn answers a launch with the ID of a new agent. The connection itself is the agent's
// input and output, so the agent ends with the worker, and outlives a reaper that is killed.
func runAgentOn(conn *net.UnixConn) {
	defer conn.Close()
	var l launch
	if json.NewDecoder(conn).Decode(&l) != nil {
		return
	}
	file, err := conn.File()
	if err != nil {
		return
	}
	defer file.Close()
	cmd := exec.Command(l.Command, "agent", "--private")
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stdout = l.Dir, l.Env, file, file
	if cmd.Start() == nil {
		fmt.Fprintln(conn, cmd.Process.Pid)
		_ = cmd.Wait()
	}
}
