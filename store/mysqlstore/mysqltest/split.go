package mysqltest

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Splitter is a proxy with the rules of ProxySQL's guide: a SELECT goes to the replica unless
// it ends in FOR UPDATE. It supports neither passwords nor TLS.
type Splitter struct {
	Addr  string
	Reads atomic.Int64 // that went to the replica

	primary, replica string
}

// The commands that carry a statement.
const (
	comQuery   = 0x03
	comPrepare = 0x16
)

var startsRead = regexp.MustCompile(`(?i)^[\s(]*SELECT`)

func isRead(statement []byte) bool {
	return startsRead.Match(statement) && !bytes.HasSuffix(bytes.TrimSpace(statement), []byte("FOR UPDATE"))
}

// StartSplitter starts a proxy for r and its primary. It is closed when the test ends.
func (r *Replica) StartSplitter(tb testing.TB) *Splitter {
	tb.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(tb, err)
	s := &Splitter{Addr: l.Addr().String(), primary: r.primary.Addr(), replica: r.Addr()}
	var wg sync.WaitGroup
	tb.Cleanup(func() { l.Close(); wg.Wait() })
	wg.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { s.serve(client) })
		}
	})
	return s
}

// serve relays replies without reading them, because only one server has a request at a time.
func (s *Splitter) serve(client net.Conn) {
	defer client.Close()
	relay := func(server net.Conn) {
		_, _ = io.Copy(client, server)
		client.Close()
	}
	primary, err := net.Dial("tcp", s.primary)
	if err != nil {
		return
	}
	defer primary.Close()
	go relay(primary)
	var login []byte
	var replica net.Conn
	for err == nil {
		var packet []byte
		if packet, err = readPacket(client); err != nil {
			return
		}
		if login == nil {
			login = packet
		}
		switch starts := len(packet) > 5 && packet[3] == 0; {
		case starts && packet[4] == comPrepare && isRead(packet[5:]):
			// The two servers' statement IDs would collide. This error makes the client send text.
			_, err = client.Write([]byte("\x09\x00\x00\x01\xff\xb5\x05#42000"))
		case starts && packet[4] == comQuery && isRead(packet[5:]):
			s.Reads.Add(1)
			if replica == nil {
				if replica, err = logIn(s.replica, login); err != nil {
					return
				}
				defer replica.Close()
				go relay(replica)
			}
			_, err = replica.Write(packet)
		default:
			_, err = primary.Write(packet)
		}
	}
}

// logIn repeats a client's login, which without a password does not depend on the greeting.
func logIn(addr string, login []byte) (net.Conn, error) {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	if _, err = readPacket(c); err == nil {
		_, err = c.Write(login)
	}
	if err == nil {
		_, err = readPacket(c)
	}
	if err != nil {
		c.Close()
	}
	return c, err
}

// readPacket returns a packet with its header of four bytes.
func readPacket(r io.Reader) ([]byte, error) {
	packet := make([]byte, 4)
	if _, err := io.ReadFull(r, packet); err != nil {
		return nil, err
	}
	packet = append(packet, make([]byte, binary.LittleEndian.Uint32(packet)&(1<<24-1))...)
	_, err := io.ReadFull(r, packet[4:])
	return packet, err
}
