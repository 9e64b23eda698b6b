package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// sellerVariable holds a seller as JSON, and makes this program run as that seller.
const sellerVariable = "FLASHSALE_SELLER"

// A process is a running seller, as its parent sees it.
type process struct {
	cmd   *exec.Cmd
	stdin io.Closer
}

// start runs s in a new process. If s is to pause, start waits until it has.
func start(ctx context.Context, s seller) (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	config, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), sellerVariable+"="+string(config))
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	if s.Pause {
		if _, err := fmt.Fscanln(stdout, new(string)); err != nil {
			return nil, fmt.Errorf("a seller ended before its pause: %v", cmd.Wait())
		}
	}
	return &process{cmd, stdin}, nil
}

// finish resumes the processes that are paused, and waits until all have exited.
func finish(processes []*process) error {
	for _, p := range processes {
		p.stdin.Close()
	}
	for _, p := range processes {
		if err := p.cmd.Wait(); err != nil {
			return fmt.Errorf("a seller failed: %w", err)
		}
	}
	return nil
}

// kill ends the process if it is still running.
func (p *process) kill() {
	p.cmd.Process.Kill()
	p.cmd.Wait()
}

// runSeller is the main function of a process that start created.
func runSeller(config string) error {
	var s seller
	if err := json.Unmarshal([]byte(config), &s); err != nil {
		return err
	}
	return s.sellAll(context.Background())
}

// pause blocks a seller until its parent calls finish.
func pause() {
	fmt.Println("paused")
	io.Copy(io.Discard, os.Stdin)
}
