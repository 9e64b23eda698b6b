// Package redisfence checks a fencing token and runs a Redis command or script in one
// atomic step. Use it for reads as well as writes; package [fence] explains why.
//
// The tokens for a key are in the hash {KEY}:hf:fence, or KEY:hf:fence if the key has a
// hash tag, and so in the key's cluster slot. That hash does not expire, and it outlasts
// the key, so that a former holder cannot bring a deleted key back. If Redis evicts it or
// loses a write to it in a failover, a stale token can pass.
//
// The client may resend a request whose reply was lost, as it does for any command.
package redisfence

import (
	"context"
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

var (
	//go:embed guard.lua
	guardSource string
	//go:embed command.lua
	commandSource string
	//go:embed keys.lua
	keysSource string

	// plainNames lists the commands of Redis, Valkey and their modules that can use no key but
	// their first argument. Any other command must pass keys.lua.
	//
	//go:embed plain.txt
	plainNames    string
	plainCommands = sync.OnceValue(func() []string { return slices.Sorted(strings.FieldsSeq(plainNames)) })

	plainScript   = NewScript(commandSource)
	checkedScript = &Script{redis.NewScript(keysSource + guarded(commandSource))}
)

// Do runs a command on one key, such as GET, SET or HSET, or fails with [fence.ErrStale]
// if a later holder of the lock has used that key. If the lease has ended, it sends nothing
// and returns the reason, such as holdfast.ErrLost.
//
// A command that would use another key or database, such as RENAME or MOVE, fails with
// holdfast.ErrInvalid; use a [Script] for several keys. For a command that this package does
// not know, such as one of a third party's module, Redis is asked with COMMAND GETKEYS.
//
// The command runs in Lua. It takes fewer than 8,000 arguments, its reply has the RESP2
// form, and an integer reply is exact only up to 2^53.
func Do(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, command, key string, args ...any) *redis.Cmd {
	return scriptFor(command).Run(ctx, rdb, lease, []string{key}, append([]any{command}, flatten(args)...)...)
}

// RDo is the reader's form of [Do]. It fails with [fence.ErrStale] only if a later writer
// has used the key. The command must not write. Redis does not enforce that, and the
// request goes to the primary, which records the token.
func RDo(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, command, key string, args ...any) *redis.Cmd {
	return scriptFor(command).RRun(ctx, rdb, lease, []string{key}, append([]any{command}, flatten(args)...)...)
}

func scriptFor(command string) *Script {
	if _, ok := slices.BinarySearch(plainCommands(), strings.ToUpper(command)); ok {
		return plainScript
	}
	return checkedScript
}

// A Script is a fenced Lua script. It is safe for concurrent use.
type Script struct{ script *redis.Script }

// NewScript returns a script that checks the token and then runs source, which uses KEYS
// and ARGV as usual. The source cannot have a "#!" line.
//
// The fence covers all of KEYS. As Redis requires, the source must take every key from there.
func NewScript(source string) *Script {
	return &Script{redis.NewScript(guarded(source))}
}

// guarded starts source on the first line, so that errors have its line numbers.
func guarded(source string) string {
	return "local function run() " + source + "\nend\n" + guardSource
}

// Run runs the script, or fails with [fence.ErrStale] if a later holder of the lock has
// used any of the keys. Like [Do], it refuses a lease that has ended. In a cluster, the keys
// must be in one slot.
func (s *Script) Run(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, keys []string, args ...any) *redis.Cmd {
	return s.run(ctx, rdb, lease, "w", keys, args)
}

// RRun is the reader's form of [Script.Run]. The script must not write; see [RDo].
func (s *Script) RRun(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, keys []string, args ...any) *redis.Cmd {
	return s.run(ctx, rdb, lease, "r", keys, args)
}

func (s *Script) run(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, form string, keys []string, args []any) *redis.Cmd {
	if err := token.Validate(lease); err != nil {
		return redis.NewCmdResult(nil, err)
	}
	if len(keys) == 0 {
		return redis.NewCmdResult(nil, lockerr.Invalid("the script has no keys to fence; pass every key that it uses"))
	}
	// The reply is returned even if the lease has ended by then, because the script has run.
	if err := token.Ended(lease); err != nil {
		return redis.NewCmdResult(nil, err)
	}
	all := slices.Clone(keys)
	for _, key := range keys {
		all = append(all, tokenKey(key))
	}
	cmd := s.script.Run(ctx, rdb, all, append(flatten(args), lease.Name(), lease.Token(), form)...)
	if err := cmd.Err(); err != nil {
		cmd.SetErr(translate(err, lease))
	}
	return cmd
}

// translate returns the error for a refusal by guard.lua or keys.lua, and otherwise err.
func translate(err error, lease fence.Lease) error {
	switch code, text, _ := strings.Cut(err.Error(), " "); code {
	case "HFKEYS":
		return lockerr.Invalid("%s", text)
	case "HFSTALE":
		if newest, err := strconv.ParseInt(text, 10, 64); err == nil {
			return token.AndHeld(lease, token.Stale(lease, newest))
		}
	}
	return err
}

// flatten copies args. Like go-redis, it expands a slice that is the only argument.
func flatten(args []any) (flat []any) {
	if len(args) == 1 {
		switch list := args[0].(type) {
		case []any:
			args = list
		case []string:
			for _, s := range list {
				flat = append(flat, s)
			}
			return flat
		}
	}
	return slices.Clone(args)
}

// tokenKey returns the name of the hash with the tokens for key. It is a stored format.
func tokenKey(key string) string {
	if _, rest, _ := strings.Cut(key, "{"); strings.Index(rest, "}") > 0 {
		return key + ":hf:fence"
	}
	return "{" + key + "}:hf:fence"
}
