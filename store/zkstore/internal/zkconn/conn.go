package zkconn

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// MaxRequest is the default limit of the servers, jute.maxbuffer.
const MaxRequest = 1 << 20

// A session identifies a ZooKeeper session. The zero value requests a new one.
type session struct {
	id     int64
	secret [16]byte
}

// A Conn is one network connection, with its own zk.Conn, which is kept from reconnecting.
// It is safe for concurrent use.
type Conn struct {
	*zk.Conn
	Addr    string        // of the server
	Timeout time.Duration // the negotiated session timeout, which the handshake sets

	dialer *Dialer
	server hosts.Server
	ctx    context.Context // done once the connection has failed
	cancel context.CancelCauseFunc

	raw        net.Conn
	ephemerals chan []byte // the reply to getEphemerals

	session        session // set by the handshake
	latestPassword string  // what the password file had at the login

	lastRead atomic.Int64 // when data last arrived, as a time.Duration since opened
	opened   time.Time

	lifetime lifetime
	gauge    gauge
	batcher  batcher

	mu      sync.Mutex
	watches map[string]*watch // of waiters, by path
}

// Context returns a context that is done once the connection has failed.
func (c *Conn) Context() context.Context { return c.ctx }

// Alive reports whether the connection has not failed yet.
func (c *Conn) Alive() bool { return c.ctx.Err() == nil }

// Fail ends the connection and its requests. Unlike Close, it leaves the session alive.
func (c *Conn) Fail(cause error) { c.cancel(cause) }

// SessionID returns the ID of the session, which is the owner of its ephemeral nodes.
func (c *Conn) SessionID() int64 { return c.session.id }

// dial connects to one server and resumes the session. It returns zk.ErrSessionExpired
// if the session has ended. The caller must make the connection fail when done with it.
func (d *Dialer) dial(ctx context.Context, server hosts.Server, resume session) (*Conn, error) {
	dial := (&net.Dialer{}).DialContext
	if d.TLS != nil {
		config := d.TLS().Clone()
		config.ServerName = cmp.Or(config.ServerName, server.Name())
		dial = (&tls.Dialer{Config: config}).DialContext
	}
	raw, err := dial(ctx, "tcp", server.Addr)
	if err != nil {
		return nil, err
	}
	c := &Conn{Addr: server.String(), dialer: d, server: server, opened: time.Now(), watches: map[string]*watch{}}
	c.raw, c.ephemerals = raw, make(chan []byte, 1)
	c.gauge.timeout, c.gauge.report = d.Timeout, d.Pace
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	reply, err := c.handshake(raw, resume, d.SessionTimeout)
	stop()
	if err != nil {
		raw.Close()
		return nil, err
	}
	replies := &replyFilter{source: bufio.NewReader(rawReader{c}), ephemerals: c.ephemerals}
	sock := &socket{Conn: raw, owner: c, reader: io.MultiReader(bytes.NewReader(reply), replies)}
	host := &oneHost{conn: c}
	var events <-chan zk.Event
	c.Conn, events, err = zk.Connect([]string{server.Addr}, c.Timeout,
		zk.WithDialer(func(string, string, time.Duration) (net.Conn, error) { return sock, c.ctx.Err() }),
		zk.WithHostProvider(host), zk.WithMaxConnBufferSize(MaxRequest),
		zk.WithLogger(log.New(io.Discard, "", 0)),
		zk.WithEventCallback(func(ev zk.Event) {
			switch ev.Type {
			case zk.EventNodeDeleted, zk.EventNodeDataChanged:
				c.fireWatch(ev.Path)
				d.NodeChanged(ev)
			case zk.EventNodeCreated, zk.EventNodeChildrenChanged:
				c.fireWatch(ev.Path)
			}
		}))
	if err != nil {
		raw.Close()
		return nil, err
	}
	closeAfterFailure := func() {
		<-c.ctx.Done()
		raw.Close() // first, so that the session survives
		// Close waits a second for a reply, unless the library has noticed the failure.
		for open := true; open && !host.paused.Load(); {
			_, open = <-events
		}
		c.Close()
		for range events {
		}
	}
	if !d.Tasks.Go(closeAfterFailure) { // The store was closed during the handshake.
		c.Fail(driver.ErrClosed)
		closeAfterFailure()
		return nil, driver.ErrClosed
	}
	return c, nil
}

// The packets of the handshake. The library can neither resume a given session nor
// report the timeout that the server chose.
type (
	connectRequest struct {
		Length, Version int32
		LastZxid        int64 // 0, because login brings the server up to date
		sessionFields
	}
	sessionFields struct {
		TimeoutMillis int32
		ID            int64
		SecretLength  int32
		Secret        [16]byte
	}
)

// handshake starts or resumes a session, and returns the server's reply.
func (c *Conn) handshake(raw net.Conn, resume session, timeout time.Duration) ([]byte, error) {
	f := sessionFields{int32(timeout.Milliseconds()), resume.id, int32(len(resume.secret)), resume.secret}
	request := connectRequest{Length: int32(binary.Size(connectRequest{}) - 4), sessionFields: f}
	sent := c.dialer.Clock.Now()
	var length uint32
	if err := cmp.Or(binary.Write(raw, binary.BigEndian, request), binary.Read(raw, binary.BigEndian, &length)); err != nil {
		if hosts.IsAlert(err) {
			return nil, err
		}
		return nil, errHandshake
	}
	if length < 4 || length > 64 {
		return nil, errNotZooKeeper
	}
	reply := make([]byte, 4+length)
	binary.BigEndian.PutUint32(reply, length)
	if _, err := io.ReadFull(raw, reply[4:]); err != nil {
		return nil, errHandshake
	}
	if _, err := binary.Decode(reply[8:], binary.BigEndian, &f); err != nil { // after length and version
		return nil, errNotZooKeeper
	}
	// Some servers, such as ClickHouse Keeper, start a new session instead. It would not keep the old one's nodes alive.
	replaced := resume.id != 0 && f.ID != resume.id
	if f.ID == 0 || f.TimeoutMillis <= 0 || replaced {
		return nil, zk.ErrSessionExpired
	}
	c.session, c.Timeout = session{f.ID, f.Secret}, time.Duration(f.TimeoutMillis)*time.Millisecond
	c.lifetime.start(sent, c.Timeout)
	c.gauge.roundTrip = c.dialer.Clock.Now().Sub(sent)
	return reply, nil
}

// A socket gives the library a connection whose handshake is done. It discards the
// library's own handshake and replays the server's reply.
type socket struct {
	net.Conn
	owner   *Conn
	reader  io.Reader
	greeted bool
}

// Write leaves it to Read to report a failure. After a failed write, the library
// completes the request twice, and can deadlock if it is being closed.
func (s *socket) Write(p []byte) (int, error) {
	if !s.greeted {
		s.greeted = true
		return len(p), nil
	}
	if _, err := s.Conn.Write(p); err != nil {
		s.owner.Fail(fmt.Errorf("connection lost: %w", err))
	}
	return len(p), nil
}

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.reader.Read(p)
	if err != nil {
		s.owner.Fail(fmt.Errorf("connection lost: %w", err))
	}
	return n, err
}

// The deadline in rawReader.Read replaces the library's. It also ends a blocked Write.
func (s *socket) SetReadDeadline(time.Time) error  { return nil }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }

func (s *socket) Close() error {
	s.owner.Fail(zk.ErrConnectionClosed)
	return s.Conn.Close()
}

// A rawReader gives up on a silent server while the leases have time left to move to another.
type rawReader struct{ conn *Conn }

func (r rawReader) Read(p []byte) (int, error) {
	c := r.conn
	_ = c.raw.SetReadDeadline(time.Now().Add(c.Timeout / 4)) // if this fails, so does Read
	n, err := c.raw.Read(p)
	c.lastRead.Store(int64(time.Since(c.opened)))
	return n, err
}

// oneHost is a zk.HostProvider that makes the library pause after a failure, until it
// is closed.
type oneHost struct {
	conn   *Conn
	paused atomic.Bool
}

func (h *oneHost) Init([]string) error { return nil }
func (h *oneHost) Len() int            { return 1 }
func (h *oneHost) Connected()          {}

func (h *oneHost) Next() (server string, pause bool) {
	h.paused.Store(!h.conn.Alive())
	return h.conn.Addr, h.paused.Load()
}

// Commit runs a transaction. If its outcome is unknown, Commit ends the connection, so
// that it cannot run after a later request. Use it in place of the library's Multi.
func (c *Conn) Commit(ops ...any) ([]zk.MultiResponse, error) {
	sent := c.dialer.Clock.Now()
	results, err := c.Multi(ops...)
	switch {
	case err == nil:
		c.lifetime.confirm(sent)
		c.gauge.observeWrite(c.dialer.Clock.Now().Sub(sent))
	case !IsRejection(err):
		c.Fail(err)
	}
	return results, err
}

// Barrier commits a transaction that changes nothing. The server has then applied all
// earlier writes and delivered their watch events. Unlike a sync, it needs a quorum.
func (c *Conn) Barrier() error {
	_, err := c.Commit(&zk.CheckVersionRequest{Path: c.dialer.Root, Version: -1})
	if err == zk.ErrNoNode {
		return nil
	}
	return err
}
