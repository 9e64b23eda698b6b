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

	commandScript = NewScript(commandSource)
)

// Do runs a command on one key, such as GET, SET or HSET, or fails with [fence.ErrStale]
// if a later holder of the lock has used that key. Further keys in args are not fenced;
// use a [Script] for several keys.
//
// The command runs in Lua. It takes fewer than 8,000 arguments, its reply has the RESP2
// form, and an integer reply is exact only up to 2^53.
func Do(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, command, key string, args ...any) *redis.Cmd {
	return commandScript.Run(ctx, rdb, lease, []string{key}, append([]any{command}, flatten(args)...)...)
}

// RDo is the reader's form of [Do]. It fails with [fence.ErrStale] only if a later writer
// has used the key. The command must not write. Redis does not enforce that, and the
// request goes to the primary, which records the token.
func RDo(ctx context.Context, rdb redis.UniversalClient, lease fence.Lease, command, key string, args ...any) *redis.Cmd {
	return commandScript.RRun(ctx, rdb, lease, []string{key}, append([]any{command}, flatten(args)...)...)
}

// A Script is a fenced Lua script. It is safe for concurrent use.
type Script struct{ script *redis.Script }

// NewScript returns a script that checks the token and then runs source, which uses KEYS
// and ARGV as usual. The source cannot have a "#!" line.
func NewScript(source string) *Script {
	// The source starts on the first line, so that errors have its line numbers.
	return &Script{redis.NewScript("local function run() " + source + "\nend\n" + guardSource)}
}

// Run runs the script, or fails with [fence.ErrStale] if a later holder of the lock has
// used any of the keys. In a cluster, the keys must be in one slot.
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
	all := slices.Clone(keys)
	for _, key := range keys {
		all = append(all, tokenKey(key))
	}
	cmd := s.script.Run(ctx, rdb, all, append(flatten(args), lease.Name(), lease.Token(), form)...)
	if err := cmd.Err(); err != nil {
		if text, ok := strings.CutPrefix(err.Error(), "HFSTALE "); ok {
			if newest, err := strconv.ParseInt(text, 10, 64); err == nil {
				cmd.SetErr(token.Stale(lease, newest))
			}
		}
	}
	return cmd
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
