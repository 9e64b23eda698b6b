package sentinel

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

const (
	// startLimit is how long a new client waits for sentinels that have not reported.
	startLimit = 250 * time.Millisecond
	// refusedDelay is the time until a sentinel that refuses all channels is tried again.
	refusedDelay = time.Minute
	// quickRetries allows for a password or a certificate that is being rotated.
	quickRetries = 15
)

// A member is a sentinel to which a Master listens.
type member struct {
	addr   string
	listed bool   // in Config.Addrs; the others were discovered
	peerID string // under which it was discovered
	stop   context.CancelFunc

	master   string // the address that it has last named; empty for a stranger
	stranger bool   // another group's sentinel has taken its address
	tried    bool   // it has reported or failed at least once
	id       string // empty unless it is connected and has said who it is
	omitted  bool   // the latest list of sentinels lacks it
}

// begin starts to listen to the sentinels.
func (m *Master) begin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, addr := range m.config.Addrs {
		m.addMemberLocked(&member{addr: addr, listed: true})
	}
	m.tasks.Go(func() {
		if m.tasks.Sleep(m.tasks.Context(), startLimit) == nil {
			m.endStart()
			m.poll()
		}
	})
}

func (m *Master) endStart() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.starting, m.discovering = false, true
	m.discoverLocked()
	m.updatePeriodLocked()
}

func (m *Master) addMemberLocked(s *member) {
	ctx, stop := context.WithCancel(m.tasks.Context())
	s.stop = stop
	m.members = append(m.members, s)
	m.tasks.Go(func() { m.listen(ctx, s) })
}

func (m *Master) removeMemberLocked(s *member) {
	s.stop()
	m.members = slices.DeleteFunc(m.members, func(other *member) bool { return other == s })
}

// listen keeps a subscription to s until ctx ends.
func (m *Master) listen(ctx context.Context, s *member) {
	for failures := 1; ctx.Err() == nil; failures++ {
		err := m.config.Connect(s.addr).Listen(ctx, func(r Report) {
			failures = 1
			m.subscribed(s, r)
		}, func(channel, message string) {
			m.announced(s, channel, strings.Fields(message))
		})
		m.disconnected(s)
		backoff.Sleep(ctx, retryDelay(err, failures))
	}
}

// retryDelay is short while a sentinel is down, because it may lead a failover soon after its
// restart. It is long for one that keeps refusing the client, which costs the sentinel more.
func retryDelay(err error, failures int) time.Duration {
	_, badTLS := errors.AsType[*rediserr.TLSError](err)
	refused := badTLS || rediserr.IsReply(err)
	switch {
	case err == errChannelsRefused:
		return refusedDelay
	case refused && failures > quickRetries:
		return task.Jitter(pollInterval)
	}
	return backoff.Delay(failures)
}

// subscribed handles the report with which a subscription begins.
func (m *Master) subscribed(s *member, r Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s.tried, s.id, s.master = true, r.ID, ""
	s.stranger = !s.listed && r.ID != s.peerID && r.Master != m.addr
	if r.Master != "" && !s.stranger {
		s.master = r.Master
		if r.FailingOver && len(r.Refused) == 0 {
			m.beginPauseLocked(r.Master)
		}
		m.applyReportLocked(s.addr, r, false)
		m.setPeersLocked(s.addr, r)
	}
	m.discoverLocked()
}

func (m *Master) disconnected(s *member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s.tried, s.id = true, ""
	if s.omitted && !s.listed {
		m.removeMemberLocked(s)
	}
	m.discoverLocked()
}

// announced handles a message of s, given as its words.
func (m *Master) announced(s *member, channel string, words []string) {
	// Most messages are "TYPE NAME HOST PORT", followed by "@ NAME HOST PORT" of the master
	// unless they are about that. A switch is "NAME HOST PORT HOST PORT".
	addr := func(i int) string { return net.JoinHostPort(words[i], words[i+1]) }
	m.mu.Lock()
	defer m.mu.Unlock()
	// The name is not enough. Many groups use the same one, and s may have joined another.
	ours := func(i int) bool {
		named := len(words) > i+2 && words[i] == m.config.Name
		return named && (addr(i+1) == m.addr || addr(i+1) == s.master)
	}
	switch {
	case channel == tryFailover && ours(1):
		m.beginPauseLocked(addr(2))
	case channel == promoted && ours(5):
		m.switchedLocked(s, addr(6), addr(2))
	case channel == switchMaster && ours(0) && len(words) > 4:
		m.switchedLocked(s, addr(1), addr(3))
	case (channel == abortNoReplica || channel == abortTimeout) && ours(1):
		m.endPauseLocked()
	case channel == newSentinel && ours(5):
		m.addPeerLocked(Peer{ID: words[1], Addr: addr(2)})
	}
}

// setPeersLocked records the sentinels that one of them knows.
func (m *Master) setPeersLocked(sentinel string, r Report) {
	if r.Peers == nil {
		return
	}
	m.peers = r.Peers
	for _, s := range m.members {
		reporter := s.is(Peer{ID: r.ID, Addr: sentinel})
		s.omitted = !reporter && !slices.ContainsFunc(r.Peers, s.is)
	}
}

// discoverLocked listens to the sentinels that are not listed, and ends the start once all have
// been tried. It waits for the listed ones, because their peers may know them by other addresses.
func (m *Master) discoverLocked() {
	allTried := func() bool { return !slices.ContainsFunc(m.members, func(s *member) bool { return !s.tried }) }
	if allTried() {
		m.discovering = true
	}
	if !m.discovering {
		return
	}
	for _, s := range slices.Clone(m.members) {
		same := func(other *member) bool { return other.listed && other.id == s.id }
		if !s.listed && s.id != "" && slices.ContainsFunc(m.members, same) {
			m.removeMemberLocked(s)
		}
	}
	for _, p := range m.peers {
		m.addPeerLocked(p)
	}
	m.peers = nil
	if m.starting && allTried() {
		m.starting = false
		m.updatePeriodLocked()
	}
}

func (m *Master) addPeerLocked(p Peer) {
	if i := slices.IndexFunc(m.members, func(s *member) bool { return s.is(p) }); i >= 0 {
		m.members[i].peerID, m.members[i].omitted = p.ID, false
		return
	}
	m.addMemberLocked(&member{addr: p.Addr, peerID: p.ID})
}

// mayBeAsked reports whether s still belongs to the group, as far as is known.
func (s *member) mayBeAsked() bool {
	left := s.omitted || s.stranger
	return s.listed || !left
}

func (s *member) is(p Peer) bool {
	sameID := s.id != "" && s.id == p.ID
	return sameID || s.addr == p.Addr
}
