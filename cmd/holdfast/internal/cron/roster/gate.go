package roster

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
)

// A gate holds back the jobs that are in doubt at a replica's start, so that all others need not wait.
// The zero value is open.
type gate struct {
	mu      sync.Mutex
	opened  chan struct{} // nil unless the gate is closed
	file    []*crontab.Job
	version int             // of file
	doubted map[string]bool // nil before a check of file, when all jobs without a name are
	ran     map[string]time.Time
}

func (g *gate) close(file []*crontab.Job) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.opened, g.file = make(chan struct{}), file
}

func (g *gate) isClosed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.opened != nil
}

// replace gives a closed gate another file, and reports whether it was closed.
func (g *gate) replace(file []*crontab.Job) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil {
		return false
	}
	g.file, g.doubted = file, nil
	g.version++
	return true
}

func (g *gate) subject() (file []*crontab.Job, version int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.file, g.version
}

// holdOnly lets the other jobs pass, unless the file has been replaced.
func (g *gate) holdOnly(version int, jobs []*crontab.Job) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if version != g.version {
		return
	}
	g.doubted = map[string]bool{}
	for _, job := range jobs {
		g.doubted[job.Name] = true
	}
}

// open fails if the file has been replaced. For each job that was in doubt, ran has the last tick of its
// earlier line.
func (g *gate) open(version int, ran map[string]time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if version != g.version {
		return false
	}
	close(g.opened)
	g.opened, g.file, g.doubted, g.ran = nil, nil, nil, ran
	return true
}

// await reports whether the gate opens before ctx is done.
func (g *gate) await(ctx context.Context) bool {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()
	if opened != nil {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
	return !g.isClosed()
}

// Holds reports whether the job must wait for the result of [Member.Admit].
func (m *Member) Holds(job *crontab.Job) bool {
	g := &m.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil || job.Named || job.Each {
		return false
	}
	return g.doubted == nil || g.doubted[job.Name]
}

// RanBeforeEdit reports whether another replica has run the tick by the job's earlier line while the
// job was held.
func (m *Member) RanBeforeEdit(name string, tick time.Time) bool {
	g := &m.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.ran[name].Before(tick)
}
