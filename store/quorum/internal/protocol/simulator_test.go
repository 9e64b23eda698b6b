package protocol

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// simulation models clients, nodes and the network. It runs the real Attempt and
// Admission against memory stores. It uses one goroutine in a synctest bubble, so a
// seed reproduces a run exactly.
type simulation struct {
	config    simConfig
	rng       *rand.Rand
	start     time.Time
	now       int               // in units since start
	events    [1 << 13][]func() // ring buffer of the events due in each time unit
	nodes     []*simNode
	clients   []*simClient
	owners    int
	highest   int64  // greatest token granted
	violation string // the first violation
	stats

	// Parameters drawn from the seed.
	loss   int           // percent of the messages
	delays time.Duration // maximum delay of most messages
	pause  time.Duration // maximum time between a client's acquisitions
}

// maxUnits ends simulations that make little progress.
const maxUnits = 100_000

type stats struct{ grants, renewals, repairs, restarts, raises int }

func (s *stats) add(x stats) {
	s.grants += x.grants
	s.renewals += x.renewals
	s.repairs += x.repairs
	s.restarts += x.restarts
	s.raises += x.raises
}

// simConfig configures a simulation. The commented flags each disable one rule of the
// protocol, for the negative controls.
type simConfig struct {
	nodes        int
	oldVotes     bool // a vote for an earlier token counts for a greater one
	sameOwner    bool // an owner ID is reused after its release
	sameToken    bool // a client reuses a token, with the same owner ID
	noFloor      bool // a restarted node is admitted without a floor
	noQuarantine bool // a restarted node votes at once
	restarts     bool
	firstSeed    uint64
}

const (
	unit         = time.Millisecond
	ttl          = 120 * unit
	replyTimeout = ttl / 4
	skew         = 20 * ttl // maximum offset of a client's clock, in either direction
)

type simNode struct {
	*memstore.Server
	store driver.Store
	down  bool
}

func newSimulation(seed uint64, cfg simConfig) *simulation {
	sim := &simulation{config: cfg, rng: rand.New(rand.NewPCG(seed, 1)), start: time.Now()}
	sim.loss = []int{1, 5, 20}[sim.rng.IntN(3)]
	sim.delays = []time.Duration{unit, 12 * unit, 40 * unit}[sim.rng.IntN(3)]
	sim.pause = []time.Duration{20 * unit, 20 * unit, 40 * unit, 8 * ttl, 40 * ttl}[sim.rng.IntN(5)]
	for range cfg.nodes {
		s := memstore.NewServer()
		sim.nodes = append(sim.nodes, &simNode{Server: s, store: s.Store()})
	}
	for i := range 4 {
		client := &simClient{sim: sim, id: i}
		client.reset()
		sim.clients = append(sim.clients, client)
		sim.after(sim.randDuration(10*unit), client.acquire)
	}
	if cfg.restarts {
		sim.after(sim.randDuration(10*ttl), sim.crash)
	}
	return sim
}

// run advances time until the given number of grants or the first violation.
func (sim *simulation) run(grants int) {
	for slept := 0; sim.stats.grants < grants && sim.now < maxUnits && sim.violation == ""; sim.now++ {
		due := &sim.events[sim.now%len(sim.events)]
		if len(*due) > 0 {
			time.Sleep(time.Duration(sim.now-slept) * unit)
			slept = sim.now
		}
		for i := 0; i < len(*due); i++ { // events may append to the slice
			(*due)[i]()
		}
		clear(*due)
		*due = (*due)[:0]
	}
}

// after schedules do to run after d, rounded up to whole units.
func (sim *simulation) after(d time.Duration, do func()) {
	units := int((max(d, 0) + unit - 1) / unit)
	if units >= len(sim.events) {
		panic("delay exceeds the event buffer")
	}
	slot := &sim.events[(sim.now+units)%len(sim.events)]
	*slot = append(*slot, do)
}

// randDuration returns a duration of up to d. It uses whole units so that events often
// coincide.
func (sim *simulation) randDuration(d time.Duration) time.Duration {
	return time.Duration(sim.rng.Int64N(int64(d/unit)+1)) * unit
}

func (sim *simulation) chance(percent int) bool { return sim.rng.IntN(100) < percent }

// delay returns a message delay that is usually short but can exceed the TTL.
func (sim *simulation) delay() time.Duration {
	if sim.chance(3) {
		return sim.randDuration(2 * ttl)
	}
	return sim.randDuration(sim.delays)
}

func (sim *simulation) violate(format string, args ...any) {
	if sim.violation == "" {
		sim.violation = fmt.Sprintf("after %v and %d grants: ", time.Since(sim.start), sim.stats.grants) + fmt.Sprintf(format, args...)
	}
}

// crash restarts a random node, provided that a majority keeps voting.
func (sim *simulation) crash() {
	sim.after(ttl+sim.randDuration(4*ttl), sim.crash)
	voting := 0
	for _, node := range sim.nodes {
		if s, err := node.store.(driver.Proposer).Standing(context.Background()); err == nil && s.Voting && !node.down {
			voting++
		}
	}
	node := sim.nodes[sim.rng.IntN(len(sim.nodes))]
	if voting <= len(sim.nodes)/2+1 || node.down {
		return
	}
	sim.stats.restarts++
	node.down = true
	sim.after(sim.randDuration(ttl/2), func() {
		if node.down = false; sim.chance(70) {
			node.Forget()
		} else {
			node.Restart()
		}
		if sim.config.noQuarantine {
			s, _ := node.store.(driver.Proposer).Standing(context.Background())
			_ = node.store.(driver.Proposer).Admit(context.Background(), s.Run, 0)
		}
	})
}

// simClient is a client that acquires the lock repeatedly.
type simClient struct {
	sim        *simulation
	id         int
	skew       time.Duration // offset of its clock
	highest    int64         // greatest token proposed or seen
	admission  Admission
	monitoring bool

	attempt    *Attempt
	deadline   time.Time // the client acts as the holder until then
	generation int       // invalidates events scheduled for earlier leases
}

// reset simulates a new process, which has seen no tokens.
func (client *simClient) reset() {
	client.highest = 0
	client.skew = client.sim.randDuration(2*skew) - skew
	client.admission = Admission{MaxTTL: ttl, NoQuarantine: client.sim.config.noQuarantine}
}

// nextToken mirrors the store's token source, with the client's skewed clock.
func (client *simClient) nextToken(above int64) int64 {
	now := time.Now().Add(client.skew).UnixMicro()
	if client.sim.config.sameToken {
		return max(above+1, now/int64(2*ttl/time.Microsecond)*int64(2*ttl/time.Microsecond))
	}
	client.highest = max(client.highest+1, above+1, now)
	return client.highest
}

func (client *simClient) newOwner() string {
	client.sim.owners++
	if client.sim.config.sameOwner || client.sim.config.sameToken {
		return fmt.Sprint("client ", client.id)
	}
	return fmt.Sprint("owner ", client.sim.owners)
}

func (client *simClient) acquire() {
	client.generation++
	if client.sim.chance(20) {
		client.reset()
	}
	a := NewAttempt(len(client.sim.nodes), client.newOwner(), ttl, client.nextToken)
	client.attempt, client.deadline = a, time.Time{}
	client.send(a, a.Propose(func(v Result) { client.handleAcquire(a, v) }))
}

func (client *simClient) handleAcquire(a *Attempt, v Result) {
	sim := client.sim
	if v.Err != nil {
		sim.after(sim.randDuration(sim.pause), client.acquire)
		return
	}
	if a.round > 1 {
		sim.stats.raises++
	}
	client.deadline = v.Validity.Sent.Add(v.Validity.TTL)
	if !time.Now().Before(client.deadline) {
		sim.after(0, client.release)
		return
	}
	sim.checkGrant(client, a.token)
	client.scheduleNext()
}

// checkGrant checks mutual exclusion and token order for a new grant.
func (sim *simulation) checkGrant(client *simClient, token int64) {
	sim.stats.grants++
	client.checkExclusive()
	if token <= sim.highest {
		sim.violate("token %d was granted after %d", token, sim.highest)
	}
	sim.highest = max(sim.highest, token)
}

// checkExclusive checks that no other client holds the lock.
func (client *simClient) checkExclusive() {
	for _, other := range client.sim.clients {
		if other != client && time.Now().Before(other.deadline) {
			client.sim.violate("two holders: client %d until %v, client %d until %v", client.id, client.deadline.Sub(client.sim.start), other.id, other.deadline.Sub(client.sim.start))
		}
	}
}

// scheduleNext schedules the holder's next action: renew, crash or release.
func (client *simClient) scheduleNext() {
	sim, generation := client.sim, client.generation
	then := func(do func()) func() {
		return func() {
			if client.generation == generation {
				do()
			}
		}
	}
	switch {
	case sim.chance(40):
		sim.after(ttl/3, then(client.renew))
	case sim.chance(10):
		sim.after(time.Until(client.deadline)+sim.randDuration(ttl), then(client.acquire)) // crash without releasing
	default:
		sim.after(sim.randDuration(ttl/4), then(client.release))
	}
}

func (client *simClient) renew() {
	a := client.attempt
	client.send(a, a.Renew(ttl, func(v Result) {
		switch end := v.Validity.Sent.Add(v.Validity.TTL); {
		case v.Err == nil && time.Now().Before(client.deadline) && end.After(client.deadline):
			client.sim.stats.renewals++
			client.deadline = end
			client.checkExclusive()
			client.scheduleNext()
		case errors.Is(v.Err, driver.ErrGone), !time.Now().Before(client.deadline):
			client.sim.after(0, client.release)
		default:
			client.scheduleNext()
		}
	}))
}

func (client *simClient) release() {
	client.generation++
	client.deadline = time.Time{}
	a := client.attempt
	client.send(a, a.Release(0, func(Result) { client.sim.after(client.sim.randDuration(client.sim.pause), client.acquire) }))
}

// send transmits requests. Each may be lost, duplicated or delayed, or lose its reply.
func (client *simClient) send(a *Attempt, reqs []Request) {
	for _, req := range reqs {
		if req.Op == OpRepair {
			client.sim.stats.repairs++
		}
		client.transmit(a, req)
	}
}

func (client *simClient) transmit(a *Attempt, req Request) {
	sim, sent, pending := client.sim, time.Now(), true
	if req.Op == OpGrace {
		sim.after(unit, func() { client.send(a, a.Handle(Reply{Request: req})) })
		return
	}
	if sim.config.oldVotes && req.Op == OpPropose && a.nodes[req.Node].holds {
		sim.after(0, func() { client.send(a, a.Handle(Reply{Request: req, Sent: sent, ValidFor: req.TTL})) })
		return
	}
	notAfter := sent.Add(replyTimeout)
	deliver := func(reply Reply) {
		if !pending {
			return
		}
		pending = false
		reply.Request, reply.Sent = req, sent
		if errors.Is(reply.Err, driver.ErrQuarantine) {
			client.monitor()
		}
		client.send(a, a.Handle(reply))
	}
	sim.after(replyTimeout, func() { deliver(Reply{Err: driver.ErrUnknown, InFlightUntil: notAfter}) })
	for range 1 + sim.rng.IntN(10)/9 {
		if sim.chance(sim.loss) {
			continue
		}
		sim.after(sim.delay(), func() {
			node := sim.nodes[req.Node]
			if node.down {
				return
			}
			reply := node.serve(a, req, notAfter)
			if !sim.chance(sim.loss) {
				sim.after(sim.delay(), func() { deliver(reply) })
			}
		})
	}
	if req.Op == OpRelease && req.RepeatAt.After(sent) {
		again := req
		again.RepeatAt = time.Time{}
		sim.after(req.RepeatAt.Sub(sent), func() { client.transmit(a, again) })
	}
}

// serve executes a request on the node.
func (node *simNode) serve(a *Attempt, req Request, notAfter time.Time) (reply Reply) {
	ctx := context.Background()
	switch req.Op {
	case OpPropose, OpRepair:
		_, reply.Err = node.store.(driver.Proposer).Propose(ctx, driver.Proposal{
			Name: "n", Kind: driver.Mutex, Owner: a.owner, TTL: req.TTL, NotAfter: notAfter,
			Token: req.Token, Repair: req.Op == OpRepair,
		})
		reply.ValidFor = req.TTL
	case OpRenew:
		node.store.Renew(ctx, []driver.Hold{{Name: "n", Owner: a.owner, TTL: req.TTL}}, func(_ int, _ driver.Validity, err error) {
			reply.Err, reply.ValidFor = err, req.TTL
		})
	case OpRelease:
		reply.Released, reply.Err = node.store.Release(ctx, driver.Hold{Name: "n", Owner: a.owner, Rest: req.MinHold})
	}
	return reply
}

// monitor runs the admission of quarantined nodes.
func (client *simClient) monitor() {
	if client.monitoring {
		return
	}
	client.monitoring = true
	statuses := make([]NodeStatus, len(client.sim.nodes))
	for i, node := range client.sim.nodes {
		statuses[i].Err = driver.ErrUnknown
		client.sim.after(client.sim.randDuration(client.sim.delays), func() {
			if !node.down && !client.sim.chance(client.sim.loss) {
				statuses[i].Standing, statuses[i].Err = node.store.(driver.Proposer).Standing(context.Background())
			}
		})
	}
	client.sim.after(2*client.sim.delays, func() {
		client.monitoring = false
		actions, again := client.admission.Plan(statuses)
		for _, action := range actions {
			client.sim.after(client.sim.delay(), func() { client.apply(action) })
		}
		if again >= 0 {
			client.sim.after(again, client.monitor)
		}
	})
}

func (client *simClient) apply(action Action) {
	node := client.sim.nodes[action.Node]
	proposer := node.store.(driver.Proposer)
	switch {
	case node.down:
	case !action.Admit:
		_ = proposer.Quarantine(context.Background(), action.Run, action.Due)
	case client.sim.config.noFloor:
		_ = proposer.Admit(context.Background(), action.Run, 0)
	default:
		_ = proposer.Admit(context.Background(), action.Run, action.Floor)
	}
}
