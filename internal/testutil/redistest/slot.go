package redistest

import "sync"

// A Move is a slot on its way from one master to another.
type Move struct {
	c        *Cluster
	slot     int64
	from, to *Server
}

// Move moves the slot of a key, with all that is in it, to another master.
func (c *Cluster) Move(key any, to *Server) {
	c.tb.Helper()
	m := c.StartMove(key, to)
	m.Keys()
	m.Finish()
}

// StartMove lets the slot of a key begin to move. All its keys are where they
// were.
func (c *Cluster) StartMove(key any, to *Server) *Move {
	c.tb.Helper()
	m := &Move{c: c, slot: c.Slot(key), from: c.Master(key), to: to}
	to.Do("CLUSTER", "SETSLOT", m.slot, "IMPORTING", m.from.Do("CLUSTER", "MYID"))
	m.from.Do("CLUSTER", "SETSLOT", m.slot, "MIGRATING", to.Do("CLUSTER", "MYID"))
	return m
}

// Keys moves some keys of the slot, or all that it has.
func (m *Move) Keys(keys ...any) {
	m.c.tb.Helper()
	all := len(keys) == 0
	if all {
		keys = m.from.Do("CLUSTER", "GETKEYSINSLOT", m.slot, 10000).([]any)
	}
	if len(keys) == 0 {
		return
	}
	m.send(keys)
	if all { // some may have come meanwhile
		m.Keys()
	}
}

// sending is locked while a node sends keys: it does nothing else meanwhile, so that
// two that send to each other wait until both give up.
var sending sync.Mutex

func (m *Move) send(keys []any) {
	m.c.tb.Helper()
	sending.Lock()
	defer sending.Unlock()
	host, port := m.to.hostPort()
	m.from.Do(append([]any{"MIGRATE", host, port, "", 0, 10000, "AUTH2", admin, m.to.secret, "KEYS"}, keys...)...)
}

// finishing is locked while a slot gets its new master. Nodes believe the one whose
// claim is the latest, and two that claim at once may both think that they are:
// then some never hear who has what.
var finishing sync.Mutex

// Finish gives the slot to its new master, and returns when all nodes that run
// know. No key may be left behind.
func (m *Move) Finish() {
	m.c.tb.Helper()
	finishing.Lock()
	defer finishing.Unlock()
	id := m.to.Do("CLUSTER", "MYID")
	m.to.Do("CLUSTER", "SETSLOT", m.slot, "NODE", id)
	m.from.Do("CLUSTER", "SETSLOT", m.slot, "NODE", id)
	if err := m.c.each(func(s *Server) error {
		return await(s.addr+" knows who has the slot", func() bool { return !s.running.runs() || s.owner(m.slot) == id })
	}); err != nil {
		m.c.tb.Fatal(err)
	}
}
