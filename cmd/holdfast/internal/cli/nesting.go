package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/borrow"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// Environment variables that are set for the command.
const (
	envHeld   = "HOLDFAST_HELD"   // JSON list of all enclosing locks, outermost first
	envName   = "HOLDFAST_NAME"   // NAME of the innermost run
	envToken  = "HOLDFAST_TOKEN"  // its fencing token
	envTokens = "HOLDFAST_TOKENS" // that token and one for each --also, separated by spaces
)

// outerLock is an entry of HOLDFAST_HELD. A daemon can keep the variable long after
// the lock was released, so an entry must be verified with the store.
type outerLock struct {
	Name  string `json:"name"`
	Token int64  `json:"token"`
	Owner string `json:"owner"` // a fingerprint, because the owner ID would allow a release
}

// One of these prefixes comes before the fingerprint if the command does not have the lock
// to itself. A separate field would not do: an older version would ignore it, and use the
// hold as a mutex.
const (
	readPrefix   = "read:"
	permitPrefix = "permit:"
)

func (o outerLock) readOnly() bool { return strings.HasPrefix(o.Owner, readPrefix) }

func (o outerLock) permit() bool { return strings.HasPrefix(o.Owner, permitPrefix) }

func (o outerLock) fingerprint() string { return o.Owner[strings.Index(o.Owner, ":")+1:] }

// passedBy returns the entry that a run of kind k passes to its command.
func (o outerLock) passedBy(k kindFlags) outerLock {
	switch {
	case k.shared:
		o.Owner = readPrefix + o.fingerprint()
	case k.limit > 0:
		o.Owner = permitPrefix + o.fingerprint()
	}
	return o
}

// describes reports whether o is the entry of the hold h.
func (o outerLock) describes(h holdfast.Holder) bool {
	return h.Token == o.Token && h.Fingerprint == o.fingerprint() && o.permit() == (h.Kind == output.KindPermit)
}

func outerLocks() ([]outerLock, error) {
	text := usertext.Value(os.Getenv(envHeld))
	if text == "" {
		return nil, nil
	}
	var held []outerLock
	if err := json.Unmarshal([]byte(text), &held); err != nil {
		return nil, fmt.Errorf("ignoring %s: not a JSON list of locks", envHeld)
	}
	return held, nil
}

// withOuterLocks makes a wait under the returned context count as holding the enclosing locks,
// so that deadlocks between nested runs are found.
func withOuterLocks(ctx context.Context, held []outerLock) context.Context {
	var holds []deadlock.Hold
	for _, o := range held {
		holds = append(holds, deadlock.Hold{Name: o.Name, Fingerprint: o.fingerprint()})
	}
	return deadlock.WithHolds(ctx, holds)
}

// assumedSessionLeft stands in for the rest of another client's session, which ZooKeeper
// does not reveal. It is half of a default server's shortest timeout.
const assumedSessionLeft = 2 * time.Second

// verify reports whether the store still has the hold that o describes, and when it
// expires at the earliest.
func (o outerLock) verify(ctx context.Context, client *holdfast.Client) (until time.Time, held bool, err error) {
	sent := time.Now()
	hs, err := client.HoldersOf(ctx, o.Name)
	switch {
	case errors.Is(err, holdfast.ErrInvalid):
		return until, false, nil
	case err != nil:
		return until, false, err
	case len(hs) > 0 && hs[0].Unsure:
		return until, false, fmt.Errorf("cannot verify that an outer run holds lock %q: %w", o.Name, holdfast.ErrNoQuorum)
	}
	for _, h := range hs {
		if o.describes(h) {
			left := time.Until(h.Until)
			if h.Session {
				left = assumedSessionLeft
			}
			return sent.Add(left), !h.Revoked && !h.Resting, nil
		}
	}
	return until, false, nil
}

// nesting describes the enclosing locks that the store confirmed.
type nesting struct {
	inside bool       // an outer run holds a lock
	same   *outerLock // set if that lock is the requested one
	until  time.Time  // when that lock expires
	lent   bool       // the outer run keeps that lock until this process exits
}

// borrowAll borrows the run's locks if outer runs hold them. It refuses to borrow only some,
// because the rest would be acquired out of order, which can deadlock with other runs.
func (r *runner) borrowAll(ctx context.Context) (g grant, err error) {
	var missing string
	for _, name := range r.names() {
		n, err := resolveNesting(ctx, r.store.client, r.held, name, r.flags.kindFlags)
		if err != nil {
			return grant{}, err
		}
		g.inside = g.inside || n.inside
		if n.same != nil {
			g.borrowed = append(g.borrowed, n)
		} else {
			missing = name
		}
		if g.borrowed != nil && missing != "" {
			return grant{}, exit.Usagef("an outer run holds lock %q but not %q, so this run could deadlock; give all names to the outer run with --also",
				g.borrowed[0].same.Name, missing)
		}
	}
	return g, nil
}

// resolveNesting verifies the enclosing locks and borrows the requested one if it is
// among them. Only a shared run can borrow from a shared run. Permits are neither lent nor
// borrowed, so the store refuses a mix of permits and another kind.
func resolveNesting(ctx context.Context, client *holdfast.Client, held []outerLock, name string, k kindFlags) (nesting, error) {
	n, err := verifyNesting(ctx, client, held, name)
	if n.same == nil {
		return n, err
	}
	if n.same.permit() || k.limit > 0 {
		return nesting{inside: true}, checkOuterPermits(ctx, client, held, name, k)
	}
	if k.hasRecord() { // A borrowed lock would bypass the period or the election.
		return nesting{}, exit.Usagef("an outer run holds lock %q, which %s cannot share; choose another name", name, cmp.Or(k.kindFlag(), "elect"))
	}
	if n.same.readOnly() && !k.shared {
		// This is not exit.Held, which --held-exit and --quiet would hide.
		return nesting{}, exit.Usagef("an outer run holds lock %q with --shared, which cannot be upgraded; add --shared to this run or remove it from the outer one", name)
	}
	if n.lent = borrow.Ask(ctx, n.same.fingerprint()); n.lent {
		return n, nil
	}
	return verifyNesting(ctx, client, held, name) // The outer run may have just released the lock.
}

// checkOuterPermits returns an error if a run would wait for permits of its outer runs.
// It leaves another limit or kind for the store to report.
func checkOuterPermits(ctx context.Context, client *holdfast.Client, held []outerLock, name string, k kindFlags) error {
	hs, err := client.HoldersOf(ctx, name)
	outer := output.UsageOf(slices.DeleteFunc(hs, func(h holdfast.Holder) bool {
		return !slices.ContainsFunc(held, func(o outerLock) bool { return o.describes(h) })
	}))
	if outer.Limit == k.limit && outer.InUse+k.permits > k.limit {
		return exit.Usagef("lock %q has %s by outer runs, so this run would wait forever for %d more; raise --limit or choose another name",
			name, outer.Phrase(), k.permits)
	}
	return err
}

// verifyNesting checks the entries of held until the store confirms one. It starts
// with the requested name and continues from the innermost lock outward.
func verifyNesting(ctx context.Context, client *holdfast.Client, held []outerLock, name string) (nesting, error) {
	order := slices.Clone(held)
	slices.Reverse(order)
	slices.SortStableFunc(order, func(a, b outerLock) int {
		return rank(a, name) - rank(b, name)
	})
	for _, o := range order {
		until, ok, err := o.verify(ctx, client)
		rejected := errors.Is(err, holdfast.ErrKind) || errors.Is(err, holdfast.ErrRefused) && !errors.Is(err, driver.ErrTemporary)
		if rejected && o.Name != name {
			continue // The lock is in another store, and this store rejects its name.
		}
		if err != nil {
			return nesting{}, err
		}
		if ok && o.Name == name {
			return nesting{inside: true, same: &o, until: until}, nil
		}
		if ok {
			return nesting{inside: true}, nil
		}
	}
	return nesting{}, nil
}

func rank(o outerLock, name string) int {
	if o.Name == name {
		return 0
	}
	return 1
}

// commandEnv returns this process's environment with the lock variables replaced. The run
// was given names, and own has their locks.
func commandEnv(held, own []outerLock, names []string) []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		key, _, _ := strings.Cut(kv, "=")
		return key == envHeld || key == envName || key == envToken || key == envTokens
	})
	list, err := json.Marshal(held)
	if err != nil {
		list = []byte("[]") // Encoding strings and numbers cannot fail.
	}
	var tokens []string
	for _, name := range names {
		i := slices.IndexFunc(own, func(o outerLock) bool { return o.Name == name })
		tokens = append(tokens, strconv.FormatInt(own[i].Token, 10))
	}
	return append(env, envHeld+"="+string(list), envName+"="+names[0], envToken+"="+tokens[0], envTokens+"="+strings.Join(tokens, " "))
}
