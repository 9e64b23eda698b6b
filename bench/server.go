package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// server is a redis-server child process on a free loopback port.
type server struct {
	addr    string
	process *servertest.Process
}

// startServer starts a server without persistence and waits until it answers.
func startServer() (*server, error) {
	addr, err := servertest.ReserveAddr()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "holdfast-bench.")
	if err != nil {
		return nil, err
	}
	s := &server{addr: addr}
	s.process = &servertest.Process{Path: "redis-server", Dir: dir, Ready: s.ready, Args: []string{
		"--port", servertest.Port(addr), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no",
		"--databases", "1", "--loglevel", "warning", "--maxclients", "4000",
	}}
	if err := s.process.Start(); err != nil {
		s.stop()
		return nil, fmt.Errorf("start redis-server: %w; install Redis 6.2 or newer", err)
	}
	return s, nil
}

// startServers starts the workload's servers, then kills or stops some as it specifies.
func startServers(w workload) (addrs []string, stop func(), err error) {
	var all []*server
	stop = func() {
		for _, s := range all {
			s.stop()
		}
	}
	for len(all) < max(w.servers, 1) {
		s, err := startServer()
		if err != nil {
			return nil, stop, err
		}
		all, addrs = append(all, s), append(addrs, s.addr)
	}
	for _, s := range all[len(all)-w.stopped:] {
		if err := s.process.Freeze(); err != nil {
			return nil, stop, err
		}
	}
	for _, s := range all[len(all)-w.dead:] {
		s.process.Kill()
	}
	return addrs, stop, nil
}

func (s *server) ready() error {
	a, err := dialAdmin(s.addr)
	if err != nil {
		return err
	}
	defer a.conn.Close()
	_, err = a.info()
	return err
}

func (s *server) stop() {
	s.process.Kill()
	servertest.ReleaseAddr(s.addr)
	os.RemoveAll(s.process.Dir)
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
