package script

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// An operation is a lock's name followed by its arguments for batch.lua.
type operation []any

func testOwner(n int) string { return fmt.Sprint("00000000-0000-0000-0000-000000000000:", n) }

func acquireOp(name string, owner, block int, ttl time.Duration) operation {
	return operation{name, block, testOwner(owner), ttl.Milliseconds(), TokenLimit, 0, ""}
}

func releaseOp(name string, owner int, code string, rest time.Duration) operation {
	return operation{name, code, testOwner(owner), rest.Milliseconds(), name + ":free"}
}

// A batchEnv runs batch.lua on its own server.
type batchEnv struct {
	*testing.T
	*redistest.Server
	rdb  *redis.Client
	set  Set
	mark []string // the mark's key, if it is passed
}

func inBothLayouts(t *testing.T, f func(*batchEnv)) {
	t.Parallel()
	for name, c := range map[string]Config{"hash": {}, "string": {StringLayout: true}} {
		t.Run(name, func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{Clock: true})
			f(&batchEnv{t, s, newClient(t, s), NewSet(c), []string{"mark"}})
		})
	}
}

func (e *batchEnv) call(ops ...operation) *redis.Cmd {
	var keys []string
	args := []any{0, "", "PUBLISH"}
	for _, op := range ops {
		name := op[0].(string)
		keys, args = append(keys, name, name+":token", name+":queue"), append(args, op[1:]...)
	}
	return e.rdb.Eval(e.Context(), e.set.Batch.Text(), append(keys, e.mark...), args...)
}

// run returns one result for each operation. That of a single grant may be the time.
func (e *batchEnv) run(ops ...operation) []any {
	e.Helper()
	reply, err := e.call(ops...).Result()
	if err != nil {
		e.Fatal(err)
	}
	if fields, ok := reply.([]any); ok {
		return fields[1:]
	}
	return []any{reply}
}

// cycle acquires and releases a lock, and returns the last token.
func (e *batchEnv) cycle(name string, block int) int64 {
	e.Helper()
	results := e.run(acquireOp(name, 1, block, LongTTL), releaseOp(name, 1, "r", 0))
	token, ok := results[0].(int64)
	if !ok {
		e.Fatalf("%s: got %v, want a grant", name, results)
	}
	return token
}

// checkCounterTTL allows for the time that the test itself takes.
func (e *batchEnv) checkCounterTTL(name string, want time.Duration) {
	e.Helper()
	if got := e.rdb.PTTL(e.Context(), name+":token").Val(); got > want+time.Second || got < want-29*time.Second {
		e.Errorf("%s: the counter's TTL is %v, want %v", name, got, want)
	}
}

func TestBadKeyFailsOnlyItsOperation(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		e.Do("RPUSH", "list", "x")
		e.Do("SET", "text:token", "x")
		e.Do("RPUSH", "typed:token", "x")
		late := acquireOp("late", 1, 1, time.Hour)
		late[4] = 1
		check := func(op operation, want string) {
			e.Helper()
			results := e.run(acquireOp("good", 1, 1, time.Hour), op, releaseOp("good", 1, "r", 0))
			if _, ok := results[0].(int64); !ok || results[2] != int64(0) || !strings.HasPrefix(fmt.Sprintf("%v.", results[1]), want) {
				e.Errorf("%v: got %v, want %s between a grant and a release", op, results, want)
			}
		}
		check(acquireOp("list", 1, 1, time.Hour), "[other list")
		check(releaseOp("list", 1, "r", 0), ".")
		check(acquireOp("text", 1, 1, time.Hour), "[corrupt x]")
		check(acquireOp("typed", 1, 1, time.Hour), "[corrupt a list]")
		check(acquireOp("good", 2, 1, time.Hour), "[busy "+testOwner(1))
		check(late, "[late]")
		e.Do("ACL", "SETUSER", "default", "-type")
		check(acquireOp("list", 1, 1, time.Hour), "[error ERR ")
		if e.Do("EXISTS", "text", "typed", "late") != int64(0) || e.Do("GET", "text:token") != "x" || e.Do("PTTL", "text:token") != int64(-1) {
			e.Error("a failed operation has written")
		}
	})
}

func TestBatchFailsOnReplica(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		e.run(acquireOp("held", 1, 1, time.Hour))
		host, port, _ := strings.Cut(e.Addr(), ":")
		e.Do("REPLICAOF", host, port) // never synchronizes, so the data stays
		for _, op := range []operation{
			acquireOp("free", 1, 1, time.Hour), acquireOp("held", 1, 1, time.Second), acquireOp("held", 2, 1, time.Hour),
			releaseOp("free", 1, "r", 0), releaseOp("held", 1, "r", 0),
		} {
			for _, ops := range [][]operation{{op}, {op, op}} {
				if reply, err := e.call(ops...).Result(); !strings.Contains(fmt.Sprint(err), "READONLY") {
					e.Errorf("%v: got %v, %v; want READONLY", ops, reply, err)
				}
			}
		}
	})
}

func TestBlocksDoNotOverlap(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		first := acquireOp("k", 1, 1000, time.Hour)
		results := e.run(first, first, releaseOp("k", 1, "r", 0), acquireOp("k", 2, 10, time.Hour))
		last := results[0].(int64)
		if results[1].([]any)[1] != last || results[3] != last+10 || e.Do("GET", "mark") != fmt.Sprint(last+10) {
			e.Errorf("got %v, want the same block twice and then the next ten tokens", results)
		}
	})
}

func TestTokensGrowAfterCounterExpires(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		// A step back over midnight also lowers the epoch, which counts as another hour.
		for _, c := range []struct{ timeOfDay, lead time.Duration }{{12 * time.Hour, time.Hour}, {30 * time.Minute, 2 * time.Hour}} {
			now := e.rdb.Time(e.Context()).Val()
			e.Skew(now.Truncate(24 * time.Hour).Add(48*time.Hour + c.timeOfDay).Sub(now))
			last := e.cycle("k", 1000)
			e.checkCounterTTL("k", 90*time.Second)
			e.Skew(-time.Hour)
			for range 2 {
				e.Do("DEL", "k:token")
				token := e.cycle("k", 5)
				if token <= last || token%2 == 0 {
					e.Errorf("token %d follows %d; want a greater one, and no block while they are ahead of the clock", token, last)
				}
				last = token
				e.checkCounterTTL("k", c.lead+time.Minute) // for clients that do not read the mark
			}
		}
	})
}

// Older clients write counters, but not the mark.
func TestCounterAheadOfMark(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		ahead := e.cycle("k", 1) + (1000 * time.Hour).Microseconds()
		e.Do("SET", "k:token", ahead)
		if got := e.run(acquireOp("k", 1, 1, time.Hour), releaseOp("k", 1, "t", 0))[0]; got != ahead+1 {
			e.Errorf("token = %v, want %d", got, ahead+1)
		}
		e.checkCounterTTL("k", 24*time.Hour+time.Minute)
		if got := e.cycle("other", 1); got >= ahead {
			e.Errorf("the token of another lock is %d, want less than %d", got, ahead)
		}
	})
}

func TestCountersLastADayWithoutMark(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		for _, value := range []string{"x", "nan", "-1", "1.5", fmt.Sprint(TokenLimit)} {
			e.Do("SET", "mark", value)
			e.cycle(value, 1)
			e.checkCounterTTL(value, 24*time.Hour)
			if got := e.Do("GET", "mark"); got != value {
				e.Errorf("the corrupt mark %q became %q", value, got)
			}
		}
		e.Do("DEL", "mark")
		e.Do("RPUSH", "mark", "x")
		e.cycle("list", 1)
		e.checkCounterTTL("list", 24*time.Hour)
		e.mark = nil
		e.run(acquireOp("none", 1, 1, time.Hour), releaseOp("none", 1, "t", 0))
		e.checkCounterTTL("none", 24*time.Hour)
	})
}

func TestCounterFollowsHold(t *testing.T) {
	inBothLayouts(t, func(e *batchEnv) {
		for _, step := range []struct {
			op   operation
			held time.Duration
		}{
			{acquireOp("a", 1, 1, time.Hour), time.Hour},
			{acquireOp("a", 1, 1, 2*time.Hour), 2 * time.Hour},
			{releaseOp("a", 2, "t", 0), 2 * time.Hour},
			{releaseOp("a", 1, "t", 0), LongTTL},
			{acquireOp("a", 3, 1, 2*time.Hour), 2 * time.Hour},
			{releaseOp("a", 3, "t", time.Hour), time.Hour},
			{acquireOp("b", 1, 1, LongTTL), LongTTL},
			{releaseOp("b", 1, "r", time.Hour), time.Hour},
		} {
			e.run(step.op)
			e.checkCounterTTL(step.op[0].(string), step.held+time.Minute)
		}
	})
}
