// Package sentinel finds a master through Redis Sentinel, and follows its failovers.
//
// In a planned failover, the old master confirms writes for seconds after its replica has been
// promoted, and those writes are lost. Only the sentinel that leads the failover announces it, at
// least 0.1 s before the promotion. A [Master] therefore listens to every sentinel, and pauses
// from that announcement until the promotion; see [Master.Await].
package sentinel

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

const (
	// For these times after an address was learned, a dial does not ask for it again. After an
	// announcement, the other sentinels may still report the old master.
	reportLife       = time.Second
	announcementLife = 10 * time.Second

	unknownEpoch = -1
)

// Config describes a master and its sentinels.
type Config struct {
	Name    string   // of the master
	Addrs   []string // of some sentinels, which name the others
	User    string   // the ACL user on the sentinels
	Dial    hosts.DialFunc
	Connect Connector
	Timeout time.Duration // of a request of the store
}

// A Master is the server that the sentinels currently call by one name. It sends no request
// before the first call of Dial or Await, and is safe for concurrent use.
type Master struct {
	// OnMove disconnects from a master that has been replaced. It runs before Await reports the
	// move, and must not call the Master. Like InUse, it must be set before the first call.
	OnMove func()
	// InUse reports whether the master has just replied on another connection. A dial then
	// needs no sentinel.
	InUse func() bool

	config Config
	tasks  *task.Group
	start  sync.Once

	period atomic.Pointer[period] // written under mu

	lookingUp chan struct{} // semaphore that guards asker, and lets concurrent dials share a lookup
	asker     Client        // connects to the preferred sentinel; may be nil

	mu          sync.Mutex // guards the fields below and those of all members
	addr        string     // empty until a sentinel has named it
	previous    string     // the address before the latest move
	epoch       int64      // the sentinels' config-epoch for addr, or unknownEpoch
	moves       uint64
	freshUntil  time.Time
	preferred   string // the sentinel from which addr was learned
	members     []*member
	starting    bool   // some members have not reported yet, and may know of a failover
	discovering bool   // the listed sentinels have had their time to say who they are
	peers       []Peer // the latest list of sentinels
	pause       *pause // nil unless a failover has been announced
}

// New returns a Master, which the caller must close.
func New(config Config) *Master {
	m := &Master{config: config, tasks: task.NewGroup(), OnMove: func() {}, InUse: func() bool { return false }, lookingUp: make(chan struct{}, 1), epoch: unknownEpoch, starting: true}
	m.period.Store(&period{resumed: make(chan struct{})})
	return m
}

// Config returns the configuration of m.
func (m *Master) Config() Config { return m.config }

// Dial connects to the master. It is a redis.Options.Dialer, and ignores the given address.
func (m *Master) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	m.start.Do(m.begin)
	if err := m.lookUpForDial(ctx); err != nil {
		return nil, err
	}
	m.mu.Lock()
	addr := m.addr
	m.mu.Unlock()
	return m.config.Dial(ctx, network, addr)
}

// Close disconnects from the sentinels. Await then returns driver.ErrClosed during a pause.
func (m *Master) Close() {
	m.tasks.Stop()
	m.tasks.Wait()
	m.lookingUp <- struct{}{}
	defer func() { <-m.lookingUp }()
	m.setAsker(nil)
}

// applyReportLocked takes the master's address from the report of a sentinel. One that has
// just restarted or is cut off may be behind, so another address needs a later epoch. A
// report for a dial needs none, because operators can reset the epochs.
func (m *Master) applyReportLocked(sentinel string, r Report, forDial bool) {
	later := m.epoch != unknownEpoch && r.Epoch > m.epoch
	switch {
	case r.Master == m.addr:
		m.epoch = max(m.epoch, r.Epoch)
	case m.addr == "":
		m.addr, m.epoch, m.preferred = r.Master, r.Epoch, sentinel
		m.freshUntil = time.Now().Add(reportLife)
	case later:
		m.moveLocked(sentinel, r.Master, r.Epoch, announcementLife)
	case forDial:
		m.moveLocked(sentinel, r.Master, r.Epoch, reportLife)
	}
}

// switchedLocked handles the announcement that one master has replaced another. Each sentinel
// makes it, and the leader repeats it seconds later, perhaps during the next failover.
func (m *Master) switchedLocked(s *member, from, to string) {
	s.master = to
	outdated := to == m.previous && from != m.addr
	if to != m.addr && !outdated {
		m.moveLocked(s.addr, to, unknownEpoch, announcementLife)
	} else if m.pause != nil && m.pause.master == from {
		m.endPauseLocked()
	}
}

func (m *Master) moveLocked(sentinel, addr string, epoch int64, life time.Duration) {
	m.previous, m.addr, m.epoch = m.addr, addr, epoch
	m.preferred, m.freshUntil = sentinel, time.Now().Add(life)
	m.setPeriodLocked(true) // A request that loses its connection must see the move.
	m.OnMove()
	m.moves++
	if m.pause != nil && m.pause.master != addr {
		m.endPauseLocked()
	}
	m.updatePeriodLocked()
}
