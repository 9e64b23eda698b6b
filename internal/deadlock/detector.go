package deadlock

import (
	"container/list"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/task"
)

// Config configures a Detector.
type Config struct {
	Client    driver.ClientInfo
	Breakable bool

	// Report is called with a confirmed cycle, and with at least one call of the client that is
	// stuck in it and has not been told. It returns the error for the call that breaks the cycle.
	Report func(c Cycle, calls []engine.LongWait) error
}

// A Detector records one client's long waits and looks for cycles through them. It has a
// goroutine only while there are such waits.
type Detector struct {
	store *Store
	cfg   Config
	wake  chan struct{} // signals a change of calls

	mu      sync.Mutex // guards the fields below
	calls   list.List  // of *call, oldest first
	last    uint64     // the number of the latest call
	running bool
}

// A call is a long wait of this client.
type call struct {
	engine.LongWait
	id    string
	abort chan error

	// Only the detector's goroutine uses the fields below.
	owners   map[string]string // of other processes' holds, by fingerprint; empty if not held
	seen     string            // see Wait.Seen
	reported string            // the ID of the last cycle that was reported
	interval time.Duration     // between checks
	due      time.Time         // of the next check
}

// NewDetector returns a Detector. It sends no request.
func NewDetector(s *Store, cfg Config) *Detector {
	return &Detector{store: s, cfg: cfg, wake: make(chan struct{}, 1)}
}

// Watch implements engine.WaitWatcher. It ignores a call that holds nothing.
func (d *Detector) Watch(w engine.LongWait) (abort <-chan error, end func()) {
	c := &call{LongWait: w, abort: make(chan error, 1), owners: map[string]string{}}
	if len(d.holdsOf(c)) == 0 {
		return nil, func() {}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.last++
	c.id = d.cfg.Client.ID[:13] + "-" + strconv.FormatUint(d.last, 10)
	elem := d.calls.PushBack(c)
	if !d.running {
		d.running = d.store.engine.GoUntilClose(d.run)
	}
	task.Signal(d.wake)
	return c.abort, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.calls.Remove(elem)
		task.Signal(d.wake)
	}
}

// holdsOf returns what c holds now. The holds of other processes are not verified.
func (d *Detector) holdsOf(c *call) []Hold {
	collector := &Collector{ClientID: d.cfg.Client.ID}
	for _, h := range c.Holding {
		collector.Add(d.cfg.Client.ID, h)
	}
	c.Values.Value(collector)
	return collector.Holds
}

// Add adds the hold of h, if it belongs to the collector's client and has not ended.
func (c *Collector) Add(clientID string, h *engine.Handle) {
	if clientID != c.ClientID || h.Err() != nil {
		return
	}
	r := h.Record()
	c.Holds = append(c.Holds, Hold{
		Name: r.Name, Fingerprint: ownerid.Fingerprint(r.Owner), Owner: ownerid.Short(r.Owner), Permits: h.Config().Permits,
	})
}

// waitingCalls returns all calls, oldest first.
func (d *Detector) waitingCalls() (calls []*call) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for e := d.calls.Front(); e != nil; e = e.Next() {
		calls = append(calls, e.Value.(*call))
	}
	return calls
}

// stopIfIdle reports whether the goroutine must end because no call waits.
func (d *Detector) stopIfIdle() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.running = d.calls.Len() > 0
	return !d.running
}
