// Package nesting lets a run inside another run use the outer run's locks. It reads and writes
// the environment variables that list them, and verifies them with the store.
package nesting

import (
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
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/enclosing"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// Environment variables that are set for the command.
const (
	envHeld   = enclosing.Variable
	envName   = "HOLDFAST_NAME"   // NAME of the innermost run
	envToken  = "HOLDFAST_TOKEN"  // its fencing token
	envTokens = "HOLDFAST_TOKENS" // that token and one for each --also, separated by spaces
)

// Lock is an entry of HOLDFAST_HELD. A daemon can keep the variable long after
// the lock was released, so an entry must be verified with the store.
type Lock struct {
	Name  string `json:"name"`
	Token int64  `json:"token"` // without the epoch
	Owner string `json:"owner"` // a fingerprint, because the owner ID would allow a release

	// Turn has an ID for each enclosing nested run of this lock, outermost first and each after a dot.
	Turn string `json:"turn,omitempty"`
}

func (o Lock) readOnly() bool { return strings.HasPrefix(o.Owner, enclosing.ReadPrefix) }

func (o Lock) permit() bool { return strings.HasPrefix(o.Owner, enclosing.PermitPrefix) }

func (o Lock) fingerprint() string { return o.Owner[strings.Index(o.Owner, ":")+1:] }

// Kind is the way in which a run holds its lock. The zero Kind is a mutex.
type Kind struct {
	Shared         bool
	Limit, Permits int // 0 unless the lock is a semaphore
	// Recorded names the flag or subcommand for which the store keeps a last run or a leader
	// beside the lock. It is "" if there is none.
	Recorded string
}

// PassedBy returns the entry that a run of kind k passes to its command.
func (o Lock) PassedBy(k Kind) Lock {
	switch {
	case k.Shared:
		o.Owner = enclosing.ReadPrefix + o.fingerprint()
	case k.Limit > 0:
		o.Owner = enclosing.PermitPrefix + o.fingerprint()
	}
	return o
}

// describes reports whether o is the entry of the hold h.
func (o Lock) describes(h holdfast.Holder) bool {
	return h.Token == o.Token && h.Fingerprint == o.fingerprint() && o.permit() == (h.Kind == output.KindPermit)
}

// Outer returns the entries of HOLDFAST_HELD, outermost first.
func Outer() ([]Lock, error) {
	text := usertext.Value(os.Getenv(envHeld))
	if text == "" {
		return nil, nil
	}
	var held []Lock
	if err := json.Unmarshal([]byte(text), &held); err != nil {
		return nil, fmt.Errorf("ignoring %s: not a JSON list of locks", envHeld)
	}
	return held, nil
}

// WithHolds makes a wait under the returned context count as holding the enclosing locks,
// so that deadlocks between nested runs are found.
func WithHolds(ctx context.Context, held []Lock) context.Context {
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
func (o Lock) verify(ctx context.Context, client *holdfast.Client) (until time.Time, held bool, err error) {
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

// CommandEnv returns this process's environment with the lock variables replaced. names are
// the lock names on the command line. own has the held lock for each, and n is the epoch.
func CommandEnv(held, own []Lock, names []string, n uint8) []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool {
		key, _, _ := strings.Cut(kv, "=")
		return key == envHeld || key == envName || key == envToken || key == envTokens
	})
	list, _ := json.Marshal(held) // Encoding strings and numbers cannot fail.
	var tokens []string
	for _, name := range names {
		i := slices.IndexFunc(own, func(o Lock) bool { return o.Name == name })
		tokens = append(tokens, strconv.FormatInt(epoch.Add(own[i].Token, n), 10))
	}
	return append(env, envHeld+"="+string(list), envName+"="+names[0], envToken+"="+tokens[0], envTokens+"="+strings.Join(tokens, " "))
}
