package script

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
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

func (s *scenario) add(command ...any) { s.setup = append(s.setup, command) }

// oneByOne returns s with each operation in a series of its own.
func (s scenario) oneByOne() scenario {
	return scenario{s.setup, slices.Collect(slices.Chunk(slices.Concat(s.series...), 1))}
}

func (op operation) releases() bool { return len(op) == 5 }

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// randomScenario has free, held, awaited, foreign and corrupt locks, some of them several times.
func randomScenario(r *rand.Rand, hash bool, codes []string) (s scenario) {
	const names = 8
	s.add("ACL", "SETUSER", "default", pick(r, "+exists", "+exists", "-exists"), pick(r, "+mget", "+mget", "-mget"))
	s.add("SET", "mark", pick[any](r, fixedNow-10, fixedNow+10, fixedNow+5e6, "text"))
	rarity := pick(r, 5, 25)
	for i := range names {
		name := fmt.Sprint("k", i)
		switch n := r.IntN(rarity); {
		case n == 0:
			s.add("RPUSH", name, "data")
		case n < 3 && hash:
			s.add("HSET", name, testOwner(n), 1)
		case n < 3:
			s.add("SET", name, testOwner(n))
		}
		s.add("PEXPIRE", name, 60000)
		switch n := r.IntN(rarity); {
		case n == 0:
			s.add("RPUSH", name+":token", "data")
		case n < 3:
			s.add("SET", name+":token", pick[any](r, "text", 7, fixedNow, fixedNow+11, fixedNow+9e6))
		case n%2 == 0:
			s.add("SET", name+":token", fixedNow-10)
		}
		if r.IntN(rarity) == 0 {
			ticket := fmt.Sprintf("%d 5000 1 0 %s %s inbox 1", fixedNow/1000+5000, testOwner(9), pick(r, "sg-", "p--"))
			s.add("ZADD", name+":queue", 0, ticket, 1, testOwner(9))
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

// A sharedKind generates scenarios for locks with several holders.
type sharedKind struct {
	name      string
	needsHash bool
	codes     []string
	ticket    string // the flags of a waiter

	// hold gives a lock one hold for each remaining time in ms, which is negative after the expiry.
	hold func(s *scenario, r *rand.Rand, lock string, left []int64)
}

var (
	readers = sharedKind{"readers", true, []string{"R", "R", "R", "R", "R", "U", "U", "U", "U", "W", "D", "1"}, "p--w", addReaders}
	permits = sharedKind{"permits", false, []string{"P1/4", "P1/4", "P1/4", "P1/4", "P2/4", "P1/5", "V", "V", "V", "1"}, "p--p3/4", addPermits}
)

// randomScenario uses only two locks, because most usual cases continue from an earlier
// operation on the same lock. Nobody subscribes to these locks' own channels, on which only the
// general code announces the last reader's release.
func (k sharedKind) randomScenario(r *rand.Rand) (s scenario) {
	s.add("SET", "mark", pick[any](r, fixedNow-10, fixedNow-10, fixedNow+10, "text"))
	for _, lock := range []string{"k2", "k3"} {
		switch n := r.IntN(12); {
		case n == 0:
			s.add(pick(r, "RPUSH", "SET"), lock, "data")
		case n < 8:
			left := []int64{pick[int64](r, 60000, 120000)}
			for range r.IntN(3) {
				left = append(left, pick[int64](r, -5000, 30000, 60000, 120000))
			}
			k.hold(&s, r, lock, left)
		}
		if r.IntN(2) == 0 {
			s.add("SET", lock+":token", pick[any](r, fixedNow-10, fixedNow-10, fixedNow-10, fixedNow, fixedNow+9e6, "text"))
		}
		if r.IntN(8) == 0 {
			ticket := fmt.Sprintf("%d 30000 1 0 %s %s inbox 1", fixedNow/1000+30000, testOwner(9), k.ticket)
			s.add("ZADD", lock+":queue", 0, ticket, 1, testOwner(9))
		}
	}
	for range 1 + r.IntN(6) {
		code, ttl := pick(r, k.codes...), pick(r, 30000, 60000, 180000)
		deadline := pick(r, fixedNow-1, fixedNow, TokenLimit, TokenLimit, TokenLimit)
		floor := pick(r, 0, 0, fixedNow, fixedNow+100*int64(len(s.series)+1)) // The last is above the tokens of the earlier series.
		ops := make([]operation, 1+r.IntN(4))
		for i := range ops {
			lock, owner := pick(r, "k2", "k3", "k3", "k3"), r.IntN(5)
			if ops[i] = releaseOp(lock, owner, code, 0); !strings.Contains("UDV", code) {
				ops[i] = operation{lock, code, testOwner(owner), ttl, deadline, floor, ""}
			}
		}
		s.series = append(s.series, ops)
	}
	s.series = append(s.series, []operation{releaseOp("unused", 1, "r", 0)})
	return s
}

// addReaders writes the keys that lua/rw/holds.lua describes.
func addReaders(s *scenario, r *rand.Rand, lock string, left []int64) {
	// The mode is "write" if an ACL has denied the timeout keys.
	mode, indexed := pick(r, "read", "read", "read", "write"), r.IntN(4) > 0
	timeoutKey := func(owner string) string { return "{" + lock + "}:" + owner + ":rwlock_timeout:1" }
	for i, ms := range left {
		owner := testOwner(i)
		s.add("HSET", lock, "mode", mode, owner, 1)
		if indexed {
			s.add("ZADD", lock+":holds", fixedNow/1000+ms, owner)
		}
		if ms > 0 {
			s.add("SET", lock+":hold:"+owner, fmt.Sprint(pick(r, "", "", "", "revoked:"), 100+i), "PX", ms)
		}
		if ms > 0 && mode == "read" {
			s.add("SET", timeoutKey(owner), "holdfast", "PX", ms)
		}
	}
	if mode == "read" && r.IntN(6) == 0 { // A reader of Redisson has neither a record nor an index entry.
		s.add("HSET", lock, testOwner(8), 1)
		s.add("SET", timeoutKey(testOwner(8)), 1, "PX", 30000)
	}
	s.add("PEXPIRE", lock, slices.Max(left))
	s.add("PEXPIRE", lock+":holds", slices.Max(left))
}

// addPermits writes the keys that lua/sem/holds.lua describes.
func addPermits(s *scenario, r *rand.Rand, lock string, left []int64) {
	const now = 10000 // on the semaphore's own clock
	used := 0
	for i, ms := range left {
		n := 1
		if i == 1 {
			n = pick(r, 1, 2)
		}
		used += n
		s.add("ZADD", lock, -used, "semaphore:4", now+ms, fmt.Sprint(testOwner(i), " ", n))
		if ms > 0 {
			s.add("SET", lock+":permit:"+testOwner(i), fmt.Sprint(pick(r, "", "", "", "revoked:"), 100+i, " ", n), "PX", ms)
		}
	}
	s.add("PEXPIRE", lock, slices.Max(left))
}

func encodeSeries(series [][]operation) (keys []string, args []any) {
	args = []any{0, "", "PUBLISH"}
	for _, ops := range series {
		queue := ":queue"
		if strings.ContainsAny(ops[0][1].(string), "RWUDPV") {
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
			if args = append(args, op[2]); op.releases() {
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

// An outcome has the results of a batch's operations, the keys that they leave, and their messages.
type outcome struct {
	ops                     []operation
	results, keys, messages []any
}

func (o outcome) String() string {
	var b strings.Builder
	for i, op := range o.ops {
		fmt.Fprintf(&b, "%v: %v\n", op, o.results[i])
	}
	for _, line := range slices.Concat(o.keys, o.messages) {
		fmt.Fprintln(&b, line)
	}
	return b.String()
}

func (s scenario) compare(t *testing.T, seed uint64, got, want outcome) {
	t.Helper()
	if got.String() != want.String() {
		t.Fatalf("seed %d, after %v:\ngot\n%vwant\n%v", seed, s.setup, got, want)
	}
}

// run prepares the server and sends the batch to the script sha.
func (s scenario) run(t *testing.T, rdb *redis.Client, sha string, messages *redis.PubSub) (o outcome) {
	ctx, pipe := t.Context(), rdb.TxPipeline()
	pipe.FlushDB(ctx)
	for _, command := range s.setup {
		pipe.Do(ctx, command...)
	}
	keys, args := encodeSeries(s.series)
	batch, dump := pipe.EvalSha(ctx, sha, keys, args...), pipe.Eval(ctx, dumpKeys, nil)
	pipe.Publish(ctx, "end", "")
	if _, err := pipe.Exec(ctx); err != nil {
		t.Fatal(err)
	}
	for i, ops := range s.series {
		for j, op := range ops {
			result := batch.Val().([]any)[i+1]
			if each, ok := result.([]any); ok && len(ops) > 1 {
				result = each[j]
			}
			o.ops, o.results = append(o.ops, op), append(o.results, result)
		}
	}
	o.keys = dump.Val().([]any)
	for {
		m, err := messages.ReceiveMessage(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if o.messages = append(o.messages, m); m.Channel == "end" {
			return o
		}
	}
}

// checkTokens checks that each new token exceeds its floor, the mark and the lock's earlier tokens,
// and that the lock's counter has reached it. It returns o without the counters, and with each
// new token replaced by the number of its operation.
func (o outcome) checkTokens(s scenario) (outcome, error) {
	latest := map[string]int64{} // by the key of the counter or the mark
	for _, command := range s.setup {
		if n, ok := command[2].(int64); ok && command[0] == "SET" {
			latest[command[1].(string)] = n
		}
	}
	reached := func(counter, value string) bool {
		n, _ := strconv.ParseInt(value, 10, 64)
		return n >= latest[counter]
	}
	labels := map[string][]string{} // pairs of a token and its replacement, by lock
	relabel := func(lock string, v any) string { return strings.NewReplacer(labels[lock]...).Replace(fmt.Sprint(v)) }

	masked := outcome{ops: o.ops, messages: o.messages}
	for i, op := range o.ops {
		lock, result := op[0].(string), o.results[i]
		counter := lock + ":token"
		if token, ok := result.(int64); ok && !op.releases() {
			if bound := max(latest[counter], latest["mark"], op[5].(int64), fixedNow-1); token <= bound {
				return o, fmt.Errorf("operation %d got the token %d, want more than %d", i, token, bound)
			}
			latest[counter] = token
			labels[lock] = append(labels[lock], fmt.Sprint(token), fmt.Sprint("token#", i))
		} else if value, ok := result.(string); ok && op[1] != "D" {
			if !reached(counter, value) {
				return o, fmt.Errorf("operation %d found the counter at %q, want at least %d", i, value, latest[counter])
			}
			result = "no hold"
		}
		masked.results = append(masked.results, relabel(lock, result))
	}
	counters := map[string]string{}
	for _, key := range o.keys {
		fields := key.([]any)
		if lock, suffix, _ := strings.Cut(fields[0].(string), ":"); suffix == "token" {
			counters[lock] = fmt.Sprint(fields[1])
		} else {
			masked.keys = append(masked.keys, relabel(lock, key))
		}
	}
	for lock := range labels {
		if !reached(lock+":token", counters[lock]) {
			return o, fmt.Errorf("the counter of %s ends at %q, below its last token", lock, counters[lock])
		}
	}
	return masked, nil
}

// The usual cases in a series must have the same effect as the general code on single operations.
// Those of readers and permits choose other tokens, so only the order of these is checked.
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

		messages := e.rdb.Subscribe(e.Context(), "end", "k0:free", "k1:free", "k1:queue", "k1:queue:inbox", "k2:queue:inbox", "redisson_rwlock:{k3}")
		defer messages.Close()
		if _, err := messages.Receive(e.Context()); err != nil {
			e.Fatal(err)
		}
		seeds := uint64(testutil.Rounds(e, 400, 5000))

		e.Run("exact", func(t *testing.T) {
			for seed := range seeds {
				codes, reference := []string{"1", "1", "1", "4", "r", "r", "t"}, general
				if hash && seed%4 == 0 { // A series must not change the tokens of any kind.
					codes, reference = []string{"1", "r", "R", "U", "P1/2", "V"}, whole
				}
				s := randomScenario(rand.New(rand.NewPCG(seed, 0)), hash, codes)
				s.compare(t, seed, s.run(t, e.rdb, whole, messages), s.oneByOne().run(t, e.rdb, reference, messages))
			}
		})
		for _, kind := range []sharedKind{readers, permits} {
			if kind.needsHash && !hash {
				continue
			}
			e.Run(kind.name, func(t *testing.T) {
				for seed := range seeds {
					run := func(s scenario, sha string) outcome {
						o, err := s.run(t, e.rdb, sha, messages).checkTokens(s)
						if err != nil {
							t.Fatalf("seed %d, after %v: %v\n%v", seed, s.setup, err, o)
						}
						return o
					}
					s := kind.randomScenario(rand.New(rand.NewPCG(seed, 0)))
					s.compare(t, seed, run(s, whole), run(s.oneByOne(), general))
				}
			})
		}
	})
}
