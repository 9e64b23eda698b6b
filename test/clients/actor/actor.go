// Package actor carries out the steps of ../scenario_table_test.go with the Go library. The files
// actor.py and actor.cjs in ../testdata do the same with their clients.
//
// An actor prints "ready PID", and then reads lines of the form "ID VERB [NAME] [OPTION[=VALUE]]...". Each
// reply is a line that starts with the same ID. These verbs start a call, which runs a block:
//
//	lock, read, write, permit, elect, tick, once, adopt
//
// A NAME with commas is a list, and _ in a schedule is a space. The block first replies
// "granted TOKEN [ATTEMPT]", and then obeys the later lines with its ID:
//
//	check      replies "valid" or the error
//	await      waits until the lease signals its end, and replies with the error
//	detach     replies "detached HANDLE" or the error
//	again      makes the same call inside the block, and replies "ok" or the error
//	end        ends the block
//	fail       ends it with an error named WorkError
//	interrupt  ends it as interrupted
//
// The call's last reply is "ok" or its error. An error is given as its class, if it has one, and
// then its code, if that differs: "held", "lost revoked", "invalid". A colon and its text follow.
//
// The verb leader replies "leader VALUE TOKEN" or "nobody", and exit ends the program at once.
package actor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
)

// A WorkError ends a block. The record of a run has the name of its type.
type WorkError struct{}

func (WorkError) Error() string { return "a message that may have secrets" }

var (
	errWork        = WorkError{}
	errInterrupted = errors.New("interrupted")
)

// labels is in order of precedence, because an error may match several.
var labels = []struct {
	err   error
	label string
}{
	{errWork, "WorkError"},
	{holdfast.ErrInvalid, "invalid"},
	{holdfast.ErrNotDue, "not_due"},
	{holdfast.ErrExhausted, "exhausted"},
	{holdfast.ErrDeadlock, "held deadlock"},
	{holdfast.ErrHeld, "held"},
	{holdfast.ErrKind, "kind"},
}

// reasons are the codes of a lease's end.
var reasons = map[error]string{holdfast.ErrRevoked: "revoked", holdfast.ErrMaxHold: "max_hold"}

func describe(err error, otherwise string) string {
	if err == nil {
		return otherwise
	}
	var words []string
	for _, known := range labels {
		if errors.Is(err, known.err) {
			words = append(words, known.label)
			break
		}
	}
	if errors.Is(err, holdfast.ErrLost) {
		words = []string{"lost"}
	}
	if errors.Is(err, holdfast.ErrNotHeld) {
		words = []string{"not_held"}
	}
	for reason, code := range reasons {
		if errors.Is(err, reason) {
			words = append(words, code)
		}
	}
	return fmt.Sprintf("%s: %q", strings.Join(words, " "), err)
}

// Run serves the standard input, with the store in HOLDFAST_STORE.
func Run() {
	locks, err := holdfast.Open(context.Background(), os.Getenv("HOLDFAST_STORE"), nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready", os.Getpid())
	calls := map[string]*call{}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		words := strings.Fields(in.Text())
		id, verb := words[0], words[1]
		if verb == "exit" {
			return
		}
		if c := calls[id]; c != nil {
			c.orders <- verb
			continue
		}
		c := &call{locks: locks, id: id, verb: verb, name: words[2], options: map[string]string{}, orders: make(chan string, 1)}
		for _, option := range words[3:] {
			key, value, _ := strings.Cut(option, "=")
			c.options[key] = value
		}
		calls[id] = c
		go c.run()
	}
}

// A call is one line that starts a block, with the later orders for that block.
type call struct {
	locks          *holdfast.Client
	id, verb, name string
	options        map[string]string
	orders         chan string
	attempt        string // of a tick or period, once it has started
}

// A hold is a Lease or a MultiLease.
type hold interface {
	Check() error
	Context() context.Context
}

func (c *call) reply(words ...any) { fmt.Println(append([]any{c.id}, words...)...) }

func (c *call) number(option string) int {
	n, _ := strconv.Atoi(c.options[option])
	return n
}

func (c *call) seconds(option string) time.Duration {
	return time.Duration(c.number(option)) * time.Second
}

func (c *call) run() {
	if c.verb != "leader" {
		c.reply(describe(c.do(context.Background(), c.block), "ok"))
		return
	}
	leader, err := c.locks.Election(c.name, nil).Leader(context.Background())
	if errors.Is(err, holdfast.ErrNotHeld) {
		c.reply("nobody")
		return
	}
	c.reply(describe(err, fmt.Sprint("leader ", leader.Value, " ", leader.Token)))
}

func (c *call) block(ctx context.Context, h hold, token int64) error {
	c.reply("granted", token, c.attempt)
	for {
		switch <-c.orders {
		case "check":
			c.reply(describe(h.Check(), "valid"))
		case "await":
			<-ctx.Done()
			c.reply(describe(context.Cause(ctx), "valid"))
		case "detach":
			handle, err := h.(*holdfast.Lease).Detach(ctx)
			c.reply(describe(err, "detached "+string(handle)))
		case "again":
			c.reply(describe(c.do(ctx, func(context.Context, hold, int64) error { return nil }), "ok"))
		case "fail":
			return errWork
		case "interrupt":
			return errInterrupted
		default:
			return nil
		}
	}
}

func waitOrTry[F any](c *call, wait, try F) F {
	if c.options["wait"] == "0" {
		return try
	}
	return wait
}

// do makes the call, and runs block under its lease.
func (c *call) do(ctx context.Context, block func(context.Context, hold, int64) error) error {
	ttl, wait, maxHold := c.seconds("ttl"), c.seconds("wait"), c.seconds("max_hold")
	_, fair := c.options["fair"]
	work := func(ctx context.Context, lease *holdfast.Lease) error { return block(ctx, lease, lease.Token()) }
	if names := strings.Split(c.name, ","); len(names) > 1 {
		m := c.locks.Multi(names, &holdfast.MultiOptions{TTL: ttl, Wait: wait, MaxHold: maxHold, Fair: fair})
		return waitOrTry(c, m.Do, m.TryDo)(ctx, func(ctx context.Context, lease *holdfast.MultiLease) error {
			return block(ctx, lease, lease.Lease(names[0]).Token())
		})
	}
	rw := c.locks.RWMutex(c.name, &holdfast.RWMutexOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
	once := &holdfast.OnceOptions{TTL: ttl, Wait: wait, MaxHold: maxHold, Attempts: c.number("attempts")}
	switch c.verb {
	case "lock":
		m := c.locks.Mutex(c.name, &holdfast.MutexOptions{TTL: ttl, Wait: wait, MaxHold: maxHold, Fair: fair})
		return waitOrTry(c, m.Do, m.TryDo)(ctx, work)
	case "read":
		return waitOrTry(c, rw.RDo, rw.TryRDo)(ctx, work)
	case "write":
		return waitOrTry(c, rw.Do, rw.TryDo)(ctx, work)
	case "permit":
		s := c.locks.Semaphore(c.name, c.number("limit"), &holdfast.SemaphoreOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
		return waitOrTry(c, s.Do, s.TryDo)(ctx, max(c.number("permits"), 1), work)
	case "elect":
		e := c.locks.Election(c.name, &holdfast.ElectionOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
		return waitOrTry(c, e.Do, e.TryDo)(ctx, c.options["value"], work)
	case "tick":
		ticks, err := schedule.Parse(strings.ReplaceAll(c.options["schedule"], "_", " "))
		if err != nil {
			return err
		}
		return c.runOnce(ctx, c.locks.OnceAt(c.name, ticks.Tick(time.Now()), once), work)
	case "once":
		return c.runOnce(ctx, c.locks.Once(c.name, c.seconds("every"), once), work)
	case "adopt":
		lease, err := c.locks.Adopt(ctx, holdfast.Handle(c.name), &holdfast.AdoptOptions{TTL: ttl, MaxHold: maxHold})
		if err != nil {
			return err
		}
		return errors.Join(work(lease.Context(), lease), lease.Unlock())
	}
	return fmt.Errorf("unknown verb %q", c.verb)
}

func (c *call) runOnce(ctx context.Context, o *holdfast.Once, work func(context.Context, *holdfast.Lease) error) error {
	run, err := waitOrTry(c, o.Start, o.TryStart)(ctx)
	if err != nil {
		return err
	}
	c.attempt = strconv.Itoa(run.Attempt())
	_, err = run.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		err := work(ctx, lease)
		if errors.Is(err, errInterrupted) {
			return run.Report(holdfast.RunInterrupted, "")
		}
		return err
	})
	return err
}
