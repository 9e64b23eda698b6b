package sentinel

import (
	"cmp"
	"context"
)

// InReach reports whether so many sentinels reply that the others could not replace the master
// without them. The client follows a failover that one of them reports.
func (m *Master) InReach(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.mu.Lock()
	addrs := m.askableLocked()
	m.mu.Unlock()
	answers := make(chan answer, len(addrs))
	for _, addr := range addrs {
		started := m.tasks.Go(func() {
			c := m.config.Connect(addr)
			defer c.Close()
			r, err := c.Ask(ctx)
			answers <- answer{c, r, err}
		})
		if !started {
			return false
		}
	}
	agreed, total := make(map[string]bool), 0
	for range addrs {
		a := <-answers
		if a.err != nil || !m.agreesWith(a.client.Addr(), a.report) {
			continue
		}
		agreed[cmp.Or(a.report.ID, a.client.Addr())] = true
		// A failover needs the votes of more than half of all sentinels.
		if total = max(total, cmp.Or(a.report.Sentinels, len(addrs))); 2*len(agreed) >= total {
			return true
		}
	}
	return false
}

// agreesWith applies the report of a sentinel, and reports whether that watches the client's master.
// It may not have heard of the latest failover yet.
func (m *Master) agreesWith(sentinel string, r Report) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.applyReportLocked(sentinel, r, false)
	return r.Master == m.addr || r.Master == m.previous
}
