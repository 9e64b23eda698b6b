package redistest

import "sync"

// A Move is a slot migration in progress.
type Move struct {
	c        *Cluster
	slot     int64
	from, to *Server
}

// Move migrates the slot of key, with all its keys, to another master.
func (c *Cluster) Move(key any, to *Server) {
	c.tb.Helper()
	m := c.StartMove(key, to)
	m.MigrateKeys()
	m.Finish()
}

// StartMove marks the slot of key as migrating. It does not move any keys.
func (c *Cluster) StartMove(key any, to *Server) *Move {
	c.tb.Helper()
	m := &Move{c: c, slot: c.Slot(key), from: c.Master(key), to: to}
	to.Do("CLUSTER", "SETSLOT", m.slot, "IMPORTING", m.from.Do("CLUSTER", "MYID"))
	m.from.Do("CLUSTER", "SETSLOT", m.slot, "MIGRATING", to.Do("CLUSTER", "MYID"))
	return m
}

// MigrateKeys migrates the given keys, or all keys of the slot if none are
// given.
func (m *Move) MigrateKeys(keys ...any) {
	m.c.tb.Helper()
	all := len(keys) == 0
	if all {
		keys = m.from.Do("CLUSTER", "GETKEYSINSLOT", m.slot, 10000).([]any)
	}
	if len(keys) == 0 {
		return
	}
	m.migrate(keys)
	if all { // clients may have added keys meanwhile
		m.MigrateKeys()
	}
}

// migrateMu serializes MIGRATE commands. MIGRATE blocks the source node, so two
// nodes that migrate to each other would deadlock until they time out.
var migrateMu sync.Mutex

func (m *Move) migrate(keys []any) {
	m.c.tb.Helper()
	migrateMu.Lock()
	defer migrateMu.Unlock()
	host, port := m.to.hostPort()
	m.from.Do(append([]any{"MIGRATE", host, port, "", 0, 10000, "AUTH2", adminUser, m.to.secret, "KEYS"}, keys...)...)
}

// finishMu serializes changes of slot ownership. Nodes accept the claim with the
// highest configuration epoch. Concurrent claims can get the same epoch, and
// some nodes then never learn the new owner.
var finishMu sync.Mutex

// Finish assigns the slot to its new master and waits until all running nodes
// see the change. All keys must have been migrated.
func (m *Move) Finish() {
	m.c.tb.Helper()
	finishMu.Lock()
	defer finishMu.Unlock()
	id := m.to.Do("CLUSTER", "MYID")
	m.to.Do("CLUSTER", "SETSLOT", m.slot, "NODE", id)
	m.from.Do("CLUSTER", "SETSLOT", m.slot, "NODE", id)
	if err := m.c.each(func(s *Server) error {
		return await(s.addr+" knows the slot's new owner", func() bool { return !s.proc.Running() || s.slotOwner(m.slot) == id })
	}); err != nil {
		m.c.tb.Fatal(err)
	}
}
