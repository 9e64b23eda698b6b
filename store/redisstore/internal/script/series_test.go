package script

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// fixedNow is the time in µs that the scripts of these tests see. Its epoch is 0.
const fixedNow int64 = 1767225600000000

// stopTime makes a script see fixedNow, and TTLs that have not begun to run out.
const stopTime = `
local function stopped(call)
  return function(command, ...)
    local reply = call(command, ...)
    return command == 'TIME' and { 1767225600, 0 } or command == 'PTTL' and reply > 0 and math.ceil(reply / 5000) * 5000 or reply
  end
end
local redis = { call = stopped(redis.call), pcall = stopped(redis.pcall), sha1hex = redis.sha1hex, acl_check_cmd = redis.acl_check_cmd }
`

// A scenario is the commands that prepare a server, and a batch.
type scenario struct {
	setup  [][]any
	series [][]operation
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// randomScenario has free, held, awaited, foreign and corrupt locks, some of them several times.
func randomScenario(r *rand.Rand, hash bool, codes []string) (s scenario) {
	const names = 8
	add := func(command ...any) { s.setup = append(s.setup, command) }
	add("ACL", "SETUSER", "default", pick(r, "+exists", "+exists", "-exists"), pick(r, "+mget", "+mget", "-mget"))
	add("SET", "mark", pick[any](r, fixedNow-10, fixedNow+10, fixedNow+5e6, "text"))
	rarity := pick(r, 5, 25)
	for i := range names {
		name := fmt.Sprint("k", i)
		switch n := r.IntN(rarity); {
		case n == 0:
			add("RPUSH", name, "data")
		case n < 3 && hash:
			add("HSET", name, testOwner(n), 1)
		case n < 3:
			add("SET", name, testOwner(n))
		}
		add("PEXPIRE", name, 60000)
		switch n := r.IntN(rarity); {
		case n == 0:
			add("RPUSH", name+":token", "data")
		case n < 3:
			add("SET", name+":token", pick[any](r, "text", 7, fixedNow, fixedNow+11, fixedNow+9e6))
		case n%2 == 0:
			add("SET", name+":token", fixedNow-10)
		}
		if r.IntN(rarity) == 0 {
			ticket := fmt.Sprintf("%d 5000 1 0 %s %s inbox 1", fixedNow/1000+5000, testOwner(9), pick(r, "sg-", "p--"))
			add("ZADD", name+":queue", 0, ticket, 1, testOwner(9))
		}
	}
	for range 1 + r.IntN(4) {
		code, ttl, rest := pick(r, codes...), pick(r, LongTTL, time.Hour), pick(r, 0, 0, 0, time.Minute)
		deadline, floor := pick(r, fixedNow-1, fixedNow, TokenLimit, TokenLimit), pick(r, 0, 0, fixedNow, fixedNow+20)
		ticket := pick(r, "", "pass", "p-- inbox 0", "sg- inbox 2")
		if strings.ContainsAny(code, "RPUV") {
			ticket, rest = "", 0
		}
		ops := make([]operation, 1+r.IntN(6))
		for i := range ops {
			name, owner := fmt.Sprint("k", r.IntN(names)), 1+r.IntN(2)
			if ops[i] = releaseOp(name, owner, code, rest); !strings.Contains("rtUV", code) {
				ops[i] = operation{name, code, testOwner(owner), ttl.Milliseconds(), deadline, floor, ticket}
			}
		}
		s.series = append(s.series, ops)
	}
	// A call of one operation has a reply of another form.
	s.series = append(s.series, []operation{releaseOp("unused", 1, "r", 0)})
	return s
}

func encodeSeries(series [][]operation) (keys []string, args []any) {
	args = []any{0, "", "PUBLISH"}
	for _, ops := range series {
		queue := ":queue"
		if strings.ContainsAny(ops[0][1].(string), "RPUV") {
			queue = ":"
		}
		for _, suffix := range []string{"", ":token", queue} {
			for _, op := range ops {
				keys = append(keys, op[0].(string)+suffix)
			}
		}
		if len(ops) > 1 {
			args = append(args, "*", len(ops))
		}
		args = append(args, ops[0][1:]...)
		for _, op := range ops[1:] {
			if args = append(args, op[2]); len(op) == 5 {
				args = append(args, op[4])
			}
		}
	}
	return append(keys, "mark"), args
}

// dumpKeys leaves out the mark, which a series may raise for a grant that then fails.
const dumpKeys = stopTime + `
local keys, all = redis.call('KEYS', '*k[0-9]*'), {}
table.sort(keys)
for i, key in ipairs(keys) do
  local read = { string = { 'GET', key }, hash = { 'HGETALL', key }, zset = { 'ZRANGE', key, 0, -1, 'WITHSCORES' }, list = { 'LLEN', key } }
  all[i] = { key, redis.call(unpack(read[redis.call('TYPE', key).ok])), redis.call('PTTL', key) }
end
return all`

// outcome returns the results of the operations, the keys that they leave, and their messages.
func (e *batchEnv) outcome(sha string, s scenario, messages *redis.PubSub) (lines []string) {
	ctx, pipe := e.Context(), e.rdb.TxPipeline()
	pipe.FlushDB(ctx)
	for _, command := range s.setup {
		pipe.Do(ctx, command...)
	}
	keys, args := encodeSeries(s.series)
	batch, dump := pipe.EvalSha(ctx, sha, keys, args...), pipe.Eval(ctx, dumpKeys, nil)
	pipe.Publish(ctx, "end", "")
	if _, err := pipe.Exec(ctx); err != nil {
		e.Fatal(err)
	}
	for i, ops := range s.series {
		for j, op := range ops {
			result := batch.Val().([]any)[i+1]
			if each, ok := result.([]any); ok && len(ops) > 1 {
				result = each[j]
			}
			lines = append(lines, fmt.Sprint(op, ": ", result))
		}
	}
	for _, key := range dump.Val().([]any) {
		lines = append(lines, fmt.Sprint(key))
	}
	for {
		m, err := messages.ReceiveMessage(ctx)
		if err != nil {
			e.Fatal(err)
		}
		if lines = append(lines, m.String()); m.Channel == "end" {
			return lines
		}
	}
}

// Mutexes are compared with the general code alone. The usual cases of the other kinds choose
// other tokens than that, so those are compared with the same operations outside a series.
func TestSeriesMatchesGeneralForm(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		text := stopTime + e.set.Batch.Text()
		const usual = "if shared then\nif code == 'R'"
		if !strings.Contains(text, usual) {
			e.Fatal("inline/usual.lua has another beginning")
		}
		whole := e.rdb.ScriptLoad(e.Context(), text).Val()
		general := e.rdb.ScriptLoad(e.Context(), strings.ReplaceAll(text, usual, "if true then else"+usual)).Val()
		hash := strings.Contains(text, "counterTTL = true")

		messages := e.rdb.Subscribe(e.Context(), "end", "k0:free", "k1:free", "k1:queue", "k1:queue:inbox", "k2:queue:inbox")
		defer messages.Close()
		if _, err := messages.Receive(e.Context()); err != nil {
			e.Fatal(err)
		}
		seeds := uint64(400)
		if testutil.Soak {
			seeds = 5000
		}
		for seed := range seeds {
			codes, reference := []string{"1", "1", "1", "4", "r", "r", "t"}, general
			if hash && seed%4 == 0 {
				codes, reference = []string{"1", "r", "R", "U", "P1/2", "V"}, whole
			}
			s := randomScenario(rand.New(rand.NewPCG(seed, 0)), hash, codes)
			got := e.outcome(whole, s, messages)
			s.series = slices.Collect(slices.Chunk(slices.Concat(s.series...), 1))
			if want := e.outcome(reference, s, messages); !slices.Equal(got, want) {
				e.Fatalf("seed %d, after %v:\ngot\n%s\nwant\n%s", seed, s.setup, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	})
}
