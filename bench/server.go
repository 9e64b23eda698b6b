package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// server is a redis-server child process on a free loopback port.
type server struct {
	addr string
	dir  string
	cmd  *exec.Cmd
}

// startServer starts a server without persistence and waits until it answers.
func startServer(ctx context.Context) (*server, error) {
	dir, err := os.MkdirTemp("", "holdfast-bench.")
	if err != nil {
		return nil, err
	}
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	s := &server{addr: net.JoinHostPort("127.0.0.1", port), dir: dir}
	s.cmd = exec.Command("redis-server", "--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no",
		"--dir", dir, "--databases", "1", "--loglevel", "warning", "--maxclients", "4000")
	s.cmd.Stderr = os.Stderr
	dieWithParent(s.cmd)
	if err := s.cmd.Start(); err != nil {
		os.Remove(dir)
		return nil, fmt.Errorf("start redis-server: %w; install Redis 6.2 or newer", err)
	}
	if err := s.waitReady(ctx); err != nil {
		s.stop()
		return nil, fmt.Errorf("redis-server at %s is not ready: %w", s.addr, err)
	}
	return s, nil
}

// startServers starts the workload's servers, then kills or stops some as it specifies.
func startServers(ctx context.Context, w workload) (addrs []string, stop func(), err error) {
	var all []*server
	stop = func() {
		for _, s := range all {
			s.stop()
		}
	}
	for len(all) < max(w.servers, 1) {
		s, err := startServer(ctx)
		if err != nil {
			return nil, stop, err
		}
		all, addrs = append(all, s), append(addrs, s.addr)
	}
	for _, s := range all[len(all)-w.stopped:] {
		if err := s.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
			return nil, stop, err
		}
	}
	for _, s := range all[len(all)-w.dead:] {
		s.stop()
	}
	return addrs, stop, nil
}

func freePort() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer l.Close()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port), nil
}

func (s *server) waitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for {
		a, err := dialAdmin(s.addr)
		if err == nil {
			defer a.conn.Close()
			if _, err = a.info(); err == nil {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		case <-time.After(time.Millisecond):
		}
	}
}

func (s *server) stop() {
	s.cmd.Process.Kill()
	s.cmd.Wait()
	os.RemoveAll(s.dir)
}

// admin reads the server's statistics. It uses a raw connection, so that it adds
// almost nothing to the usage of the measured process.
type admin struct {
	conn  net.Conn
	reply *bufio.Reader
}

func dialAdmin(addr string) (*admin, error) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	return &admin{conn, bufio.NewReader(conn)}, nil
}

// info returns the fields of INFO.
func (a *admin) info() (map[string]string, error) {
	if _, err := io.WriteString(a.conn, "INFO everything\r\n"); err != nil {
		return nil, err
	}
	head, err := a.reply.ReadString('\n')
	if err != nil {
		return nil, err
	}
	size, err := strconv.Atoi(strings.Trim(head, "$\r\n"))
	if err != nil {
		return nil, fmt.Errorf("unexpected reply to INFO: %q", head)
	}
	body := make([]byte, size+len("\r\n"))
	if _, err := io.ReadFull(a.reply, body); err != nil {
		return nil, err
	}
	fields := map[string]string{}
	for line := range strings.Lines(string(body)) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			fields[key] = value
		}
	}
	return fields, nil
}
