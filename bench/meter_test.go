package main

import (
	"bufio"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// countingProxy forwards connections to a server and counts their commands.
type countingProxy struct {
	net.Listener
	commands atomic.Int64
	conns    sync.WaitGroup
}

func newCountingProxy(t *testing.T, server string) *countingProxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &countingProxy{Listener: l}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			p.conns.Go(func() { p.forward(conn, server) })
		}
	}()
	return p
}

func (p *countingProxy) forward(client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	var replies sync.WaitGroup
	replies.Go(func() {
		io.Copy(client, server)
		io.Copy(io.Discard, server) // the client has disconnected
	})
	defer replies.Wait() // the server closes only after executing all commands
	defer server.(*net.TCPConn).CloseWrite()
	for r := bufio.NewReader(client); ; {
		text, err := readCommand(r)
		if err != nil {
			return
		}
		p.commands.Add(1)
		if _, err := io.WriteString(server, text); err != nil {
			return
		}
	}
}

// drain waits until the server has executed all forwarded commands. The clients must
// have closed their connections.
func (p *countingProxy) drain(t *testing.T) {
	t.Helper()
	last, err := net.Dial("tcp", p.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer last.Close()
	last.(*net.TCPConn).CloseWrite()
	io.Copy(io.Discard, last) // returns once this and all earlier connections were accepted
	p.conns.Wait()
}

// readCommand reads an array of strings and returns it as it was sent.
func readCommand(r *bufio.Reader) (string, error) {
	var text strings.Builder
	head, err := r.ReadString('\n')
	text.WriteString(head)
	for range length(head) {
		if head, err = r.ReadString('\n'); err != nil {
			return "", err
		}
		text.WriteString(head)
		if _, err = io.CopyN(&text, r, int64(length(head)+len("\r\n"))); err != nil {
			return "", err
		}
	}
	return text.String(), err
}

// length parses a RESP header such as "*3" or "$11".
func length(head string) int {
	n, _ := strconv.Atoi(strings.Trim(head, "*$\r\n"))
	return n
}

// For each contestant, the command count from the server's statistics must equal the
// count on the connection.
func TestCommandCountMatchesProxy(t *testing.T) {
	for _, c := range contestants() {
		t.Run(c.name, func(t *testing.T) {
			server := serverFor(t)
			proxy := newCountingProxy(t, server.addr)
			addrs := []string{proxy.Addr().String()}
			if c.runs("W8") { // a quorum; only the first server is measured
				addrs = append(addrs, serverFor(t).addr, serverFor(t).addr)
			}
			m, err := newMeter(server.addr, c.directCommands)
			if err != nil {
				t.Fatal(err)
			}
			// session runs a new client for some cycles and returns the command counts of the
			// server and the proxy.
			session := func(cycles int) (counted, forwarded float64) {
				before, err := m.read()
				if err != nil {
					t.Fatal(err)
				}
				commands := proxy.commands.Load()
				l, err := c.open(t.Context(), settings{Addr: addrs[0], Addrs: addrs, TTL: longTTL})
				if err != nil {
					t.Fatal(err)
				}
				for range cycles {
					cycleOnce(t, l)
				}
				l.Close()
				proxy.drain(t)
				after, err := m.read()
				if err != nil {
					t.Fatal(err)
				}
				return after.since(before).sent, float64(proxy.commands.Load() - commands)
			}
			session(1) // load the scripts
			baseCounted, baseForwarded := session(1)
			counted, forwarded := session(11)
			got, want := counted-baseCounted, forwarded-baseForwarded
			if got != want || want < 10 { // a lagging node gets fewer requests
				t.Errorf("server counted %v commands and proxy %v, want equal and at least 10; check directCommands %v", got, want, c.directCommands)
			}
		})
	}
}

func cycleOnce(t *testing.T, l locker) {
	t.Helper()
	unlock, err := l.Lock(t.Context(), "bench:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := unlock(); err != nil {
		t.Fatal(err)
	}
}
