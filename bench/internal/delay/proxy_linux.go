package delay

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Proxy listens on a loopback port and forwards connections to target, a local IPv4 address
// with a port. As on a wire, data arrives d after it was sent, however much is in flight.
// Connecting is not delayed.
//
// One goroutine serves all connections, so a receiver that lets its socket fill up stalls the
// others. stop closes the connections, and returns the error that ended the proxy early, if any.
func Proxy(target string, d time.Duration) (addr string, stop func() error, err error) {
	return new(Traffic).Proxy(target, d)
}

// Proxy is like the function [Proxy], and counts in t what it forwards.
func (t *Traffic) Proxy(target string, d time.Duration) (addr string, stop func() error, err error) {
	to, err := netip.ParseAddrPort(target)
	if err != nil || !to.Addr().Is4() {
		return "", nil, fmt.Errorf("target %q is not an IPv4 address with a port", target)
	}
	p := &proxy{
		delay: d, target: unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())},
		traffic: t, peers: map[int]int{}, isClient: map[int]bool{},
	}
	if addr, err = p.listen(); err != nil {
		return "", nil, errors.Join(err, p.close())
	}
	done := make(chan error, 1)
	go func() { done <- p.run() }()
	return addr, func() error { return errors.Join(unix.Shutdown(p.listener, unix.SHUT_RDWR), <-done, p.close()) }, nil
}

type proxy struct {
	delay                  time.Duration
	target                 unix.SockaddrInet4
	epoll, timer, listener int
	traffic                *Traffic

	peers    map[int]int  // for each socket that can still deliver data, the socket that gets it
	isClient map[int]bool // by socket
	inFlight []packet     // in the order in which they are due
	alarm    time.Time    // for which the timer was last set
	buffer   [64 << 10]byte
}

type packet struct {
	due  time.Time
	from int
	data []byte // empty at the end of the stream
}

func newSocket() (int, error) {
	return unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
}

func (p *proxy) listen() (addr string, err error) {
	var errs [3]error
	p.epoll, errs[0] = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	p.timer, errs[1] = newTimer()
	p.listener, errs[2] = newSocket()
	if err := errors.Join(errs[:]...); err != nil {
		return "", err
	}
	if err := unix.Bind(p.listener, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return "", err
	}
	name, err := unix.Getsockname(p.listener)
	if err != nil {
		return "", err
	}
	// The timer is edge-triggered, which saves reading it.
	err = errors.Join(unix.Listen(p.listener, unix.SOMAXCONN), p.watch(p.listener, 0), p.watch(p.timer, unix.EPOLLET))
	return fmt.Sprint("127.0.0.1:", name.(*unix.SockaddrInet4).Port), err
}

func (p *proxy) watch(fd int, flags uint32) error {
	return unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN | flags, Fd: int32(fd)})
}

// run forwards data until the listener is shut down.
func (p *proxy) run() error {
	addProcessors(1)
	defer addProcessors(-1)
	for events := make([]unix.EpollEvent, 256); ; {
		ready, err := await(p.epoll, events)
		for _, e := range ready {
			switch fd := int(e.Fd); {
			case fd == p.listener && e.Events&unix.EPOLLHUP != 0:
				return err
			case fd == p.listener:
				err = errors.Join(err, p.accept())
			case fd != p.timer:
				err = errors.Join(err, p.receive(fd))
			}
		}
		if err := errors.Join(err, p.deliver()); err != nil {
			return err
		}
	}
}

func (p *proxy) accept() error {
	client, _, err := unix.Accept4(p.listener, unix.SOCK_CLOEXEC)
	if err == unix.EINVAL { // the listener has just been shut down
		return nil
	}
	if err != nil {
		return err
	}
	server, err := newSocket()
	if err != nil {
		return errors.Join(err, unix.Close(client))
	}
	p.peers[client], p.peers[server] = server, client
	p.isClient[client], p.isClient[server] = true, false
	p.traffic.Connections.Add(1)
	unix.Connect(server, &p.target) // after a failure, the first read ends the client's stream
	for _, s := range []int{client, server} {
		err = errors.Join(err, unix.SetNonblock(s, true), unix.SetsockoptInt(s, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1), p.watch(s, 0))
	}
	return err
}

func (p *proxy) receive(socket int) error {
	due := time.Now().Add(p.delay)
	n, err := read(socket, p.buffer[:])
	if err == unix.EAGAIN {
		return nil
	}
	p.inFlight = append(p.inFlight, packet{due, socket, bytes.Clone(p.buffer[:n])})
	if n == 0 {
		return unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, socket, nil)
	}
	p.traffic.Bytes.Add(int64(n))
	if p.isClient[socket] {
		p.traffic.Requests.Add(1)
	}
	return nil
}

// deliver sends the packets that are due, and sets the timer for the next one.
func (p *proxy) deliver() error {
	for now := time.Now(); len(p.inFlight) > 0 && !p.inFlight[0].due.After(now); p.inFlight = p.inFlight[1:] {
		if next := p.inFlight[0]; len(next.data) > 0 {
			write(p.peers[next.from], next.data)
		} else {
			p.endStream(next.from)
		}
	}
	if len(p.inFlight) == 0 || p.inFlight[0].due.Equal(p.alarm) {
		return nil
	}
	p.alarm = p.inFlight[0].due
	return setTimer(p.timer, time.Until(p.alarm))
}

// endStream ends one direction of a connection, and closes the sockets after the second.
func (p *proxy) endStream(from int) {
	to := p.peers[from]
	delete(p.peers, from)
	unix.Shutdown(to, unix.SHUT_WR)
	if _, open := p.peers[to]; !open {
		unix.Close(from)
		unix.Close(to)
	}
}

func (p *proxy) close() error {
	for socket := range p.peers {
		p.endStream(socket)
	}
	return errors.Join(unix.Close(p.listener), unix.Close(p.timer), unix.Close(p.epoll))
}
