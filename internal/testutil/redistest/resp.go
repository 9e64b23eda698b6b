package redistest

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// An Error is an error reply from the server.
type Error string

func (e Error) Error() string { return string(e) }

// Do runs one command with all permissions, on a new direct connection. A reply
// is a string, int64, nil, [Error] or []any. Do fails the test if the command
// fails.
func (s *Server) Do(args ...any) any {
	s.tb.Helper()
	reply, err := s.TryDo(args...)
	if err != nil {
		s.tb.Fatalf("%v: %v", args, err)
	}
	return reply
}

// TryDo is like Do but returns the error.
func (s *Server) TryDo(args ...any) (any, error) {
	c, err := s.dial()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.do(args...)
}

// A conn is a minimal RESP2 client. It deliberately shares no code with the
// clients under test.
type conn struct {
	net.Conn
	r *bufio.Reader
}

func newConn(c net.Conn) (*conn, error) {
	return &conn{c, bufio.NewReader(c)}, c.SetDeadline(time.Now().Add(testutil.Timeout))
}

func (s *Server) dial() (*conn, error) {
	nc, err := net.DialTimeout("tcp", s.Addr(), testutil.Timeout)
	if err != nil {
		return nil, err
	}
	if s.spec.TLS {
		config, err := s.TLSConfig()
		if err != nil {
			return nil, err
		}
		nc = tls.Client(nc, config)
	}
	c, err := newConn(nc)
	switch {
	case err != nil:
	case s.sentinelConf == "" || AtLeast(6, 2):
		_, err = c.do("AUTH", adminUser, s.secret)
	case s.spec.Password != "": // older sentinels have no users
		_, err = c.do("AUTH", s.spec.Password)
	}
	if err != nil {
		nc.Close()
		return nil, err
	}
	return c, nil
}

func (c *conn) do(args ...any) (any, error) {
	if _, err := c.Write(encode(args)); err != nil {
		return nil, err
	}
	return c.reply()
}

func (c *conn) reply() (any, error) {
	reply, err := readReply(c.r)
	if e, ok := reply.(Error); ok {
		return nil, e
	}
	return reply, err
}

func encode(args []any) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "*%d\r\n", len(args))
	for _, arg := range args {
		text, ok := arg.([]byte)
		if !ok {
			text = fmt.Append(nil, arg)
		}
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(text), text)
	}
	return b.Bytes()
}

func readReply(r *bufio.Reader) (any, error) {
	line, err := r.ReadString('\n')
	if err != nil {
		return nil, err
	}
	if len(line) < 3 {
		return nil, fmt.Errorf("reply %q is not RESP", line)
	}
	kind, line := line[0], line[1:len(line)-2]
	switch kind {
	case '+':
		return line, nil
	case '-':
		return Error(line), nil
	}
	n, err := strconv.ParseInt(line, 10, 64)
	switch {
	case err != nil:
		return nil, err
	case kind == ':':
		return n, nil
	case kind != '$' && kind != '*':
		return nil, fmt.Errorf("unknown reply type %q", kind)
	case n < 0:
		return nil, nil
	case kind == '$':
		text := make([]byte, n+2)
		_, err := io.ReadFull(r, text)
		return string(text[:n]), err
	}
	list := make([]any, n)
	for i := range list {
		item, readErr := readReply(r)
		list[i], err = item, errors.Join(err, readErr)
	}
	return list, err
}
