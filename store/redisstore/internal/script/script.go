// Package script assembles the store's Lua scripts and decodes their replies.
//
// Each file in lua is one operation and documents its keys, arguments and reply.
// The files in lua/lib are prepended to the operations that need them. The two layouts,
// hash.lua and string.lua, define the same functions, so each operation is written once.
// The files in lua/inline are statements that batch.lua includes in several places.
// The files in lua/rw implement read-write locks, which only the hash layout has.
// Those in lua/sem, lua/value and lua/latch implement semaphores, values and latches.
//
// A server at maxmemory refuses a command that can add data, such as SET, HSET or ZADD, unless
// the script has already called a write command, even one without effect. Whatever renews,
// revokes or ends a hold therefore begins with a write such as PEXPIRE or HDEL.
package script

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Script is a Lua script and the rules for sending it. Its text is assembled on first use,
// because that takes milliseconds for all scripts and most programs need only a few.
type Script struct {
	assemble  func() (text, sha string)
	SecondKey KeyUse
	// Pinned scripts are loaded into one server in advance and then sent only by SHA.
	// NOSCRIPT therefore signals that another server may be at the address.
	Pinned bool
	// Grants is set if the script creates or extends holds, or changes a value or a latch.
	// Its result must wait for replicas if the store requires any.
	Grants bool
}

// Text returns the Lua code.
func (s Script) Text() string {
	text, _ := s.assemble()
	return text
}

// SHA returns the name under which servers cache the script.
func (s Script) SHA() string {
	_, sha := s.assemble()
	return sha
}

// KeyUse says how a script uses its second key. It determines whether the script can
// run while its cluster slot is migrating.
type KeyUse int

const (
	Required KeyUse = iota // the key must be passed in KEYS
	Read                   // the key is only read, and can be passed as the last argument instead
	Written                // the key is written, and can be passed as the last argument instead
)

// A Config holds the options that are compiled into the scripts, because each argument
// costs server time.
type Config struct {
	StringLayout bool
	OwnLatches   bool  // no other library sets latches
	PlusOne      bool  // another library increments the counter too, so it never expires
	CounterTTL   int64 // in ms; -1 for no expiry, or 0 for as long as lua/lib/grant.lua needs
}

// constants returns the Lua form of c.
func (c Config) constants() string {
	ttl := "false"
	if c.PlusOne || c.CounterTTL < 0 {
		ttl = "'0'"
	} else if c.CounterTTL > 0 {
		ttl = fmt.Sprintf("'%d'", c.CounterTTL)
	}
	return fmt.Sprintf("local hashLayout, plusOne, counterTTL = %t, %t, %s\n", !c.StringLayout, c.PlusOne, ttl)
}

// LongTTL is the TTL above which a hold prolongs its counter, so that its release should
// shorten the counter's TTL again.
const LongTTL = 30 * time.Second

// A Set holds the lock operations for one Config.
type Set struct {
	Batch, Propose, Line, Renew, Revoke, Inspect, Transfer Script

	GetLatch, UpdateLatch Script

	// The forms for kinds with several holders. Batch serves all kinds.
	ReadWrite, Semaphore Shared
}

// Shared holds the operations for a kind with several holders. Their keys are the lock and
// its stem.
type Shared struct{ Renew, Revoke, Inspect Script }

// Scripts that do not depend on the layout.
var (
	Record     = load("lib/time", "lib/index", "record").withSecondKey(Written)
	KeepRecord = load("lib/time", "lib/index", "keep_record")
	Unregister = load("unregister")
	RunID      = load("runid")
	Refresh    = load("lib/time", "lib/counter", "lib/ticket", "refresh")
	Note       = load("lib/time", "lib/index", "note")
	Epoch      = load("epoch")
	Life       = load("lib/time", "lib/probe", "life")
	Status     = load("lib/time", "lib/probe", "status")
	Role       = load("lib/probe", "role")
	Clock      = load("lib/time", "clock")
	Clients    = load("clients")
	Standing   = load("lib/time", "lib/node", "standing")
	Admit      = load("lib/node", "admit")
	Withdraw   = load("withdraw")
	Trace      = load("lib/counter", "lib/trace", "trace")

	Index    = load("lib/time", "lib/index", "index")
	GetValue = load("lib/time", "lib/probe", "value/read", "value/get")
	PutValue = load("lib/time", "lib/probe", "lib/publish", "value/read", "value/put").replicated()

	RetainStamps = load("lib/time", "latch/retain")

	guard = load("lib/guard")
)

// TokenLimit is the exclusive upper bound of tokens, as in lua/lib/counter.lua.
const TokenLimit int64 = 9007199254739000

// sets caches a Set for each Config, so that stores share the assembled scripts.
var sets sync.Map

// NewSet returns the lock operations.
func NewSet(c Config) Set {
	set, ok := sets.Load(c)
	if !ok {
		set, _ = sets.LoadOrStore(c, c.newSet())
	}
	return set.(Set)
}

func (c Config) newSet() Set {
	batch := c.load("config", "batch").withSecondKey(Written)
	batch.Pinned, batch.Grants = true, true
	latch := func(operation string) Script {
		s := c.load("config", "lib/time", "lib/probe", "lib/publish", "layout", "latch/read", "latch/stamps", operation)
		return s.withText(func() string { return fmt.Sprintf("local ownLatches = %t\n", c.OwnLatches) + s.Text() })
	}
	return Set{
		Batch:    batch,
		Propose:  c.load("config", "lib/time", "lib/counter", "lib/node", "layout", "propose"),
		Line:     c.load("layout", "line"),
		Renew:    c.load("lib/time", "lib/counter", "lib/probe", "lib/shadow", "layout", "renew").replicated(),
		Revoke:   c.load("lib/counter", "lib/publish", "lib/probe", "lib/shadow", "lib/removal", "layout", "revoke").withSecondKey(Read),
		Inspect:  c.load("lib/time", "lib/counter", "lib/probe", "lib/shadow", "layout", "inspect").withSecondKey(Read),
		Transfer: c.load("lib/time", "lib/counter", "lib/probe", "lib/publish", "lib/shadow", "layout", "transfer").replicated(),

		GetLatch:    latch("latch/get"),
		UpdateLatch: latch("latch/update").replicated(),

		ReadWrite: c.loadShared("rw/", "layout", "rw/clock", "rw/holds", "rw/index"),
		Semaphore: c.loadShared("sem/", "sem/holds"),
	}
}

// loadShared assembles the operations in dir, which need the given files.
func (c Config) loadShared(dir string, files ...string) Shared {
	load := func(operation string) Script {
		return c.load(slices.Concat([]string{"lib/time", "lib/counter", "lib/probe", "lib/publish", "lib/shadow", "lib/removal"}, files, []string{dir + operation})...)
	}
	return Shared{Renew: load("renew").replicated(), Revoke: load("revoke"), Inspect: load("inspect")}
}

// PinnedTo returns a pinned copy of s whose SHA is specific to a server ID.
func (s Script) PinnedTo(id string) Script {
	s.Pinned = true
	return s.withText(func() string { return s.Text() + "-- for " + id + "\n" })
}

// GuardedBy returns a copy of s that fails with NOSCRIPT unless the server has the
// given replication ID.
func (s Script) GuardedBy(replID string) Script {
	return s.withText(func() string { return "local master = '" + replID + "'\n" + guard.Text() + s.Text() })
}

// WithoutGuard undoes GuardedBy.
func (s Script) WithoutGuard() Script {
	if _, text, ok := strings.Cut(s.Text(), guard.Text()); ok {
		return s.withText(func() string { return text })
	}
	return s
}

func (s Script) withText(build func() string) Script {
	s.assemble = sync.OnceValues(func() (string, string) {
		text := build()
		sum := sha1.Sum([]byte(text))
		return text, hex.EncodeToString(sum[:])
	})
	return s
}

func (s Script) replicated() Script {
	s.Grants = true
	return s
}

func (s Script) withSecondKey(use KeyUse) Script {
	s.SecondKey = use
	return s
}
