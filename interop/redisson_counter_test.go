package interop

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// These tests follow the steps of docs/migrate/java-fence.md that keep a shared fence on
// one counter, also after Redis has lost it.

// skippedTokens is how far Java raises a counter above the token that the fence has seen.
const skippedTokens = 1_000_000

// bothPay checks that the fence accepts each language after the other.
func (p fencePair) bothPay(locks *holdfast.Client) {
	p.Helper()
	for range 2 {
		p.must(p.javaPays(""))
		p.must(p.goPays(locks))
	}
}

func TestStepsLetJavaFenceAfterGo(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	own, shared := p.open(p.redis.Addr(), ""), p.open(p.redis.Addr(), sharedCounter)
	plainJava := func() {
		p.mustAcquire(p.d, longTTL)
		p.wantHeldFromFencedLock()
		p.unlock(p.d, "")
	}
	// Nobody fences while the parameter is being deployed.
	for _, locks := range []*holdfast.Client{own, shared, own, shared} {
		p.must(p.lock(locks, renewableTTL).Unlock())
		plainJava()
	}
	p.must(p.goPays(shared))
	plainJava()
	p.bothPay(shared)

	// The command's token is from the same counter.
	command, err := buildCommand()
	p.must(err)
	run := exec.Command(command, "run", "--store", "redis://"+p.redis.Addr()+sharedCounter, p.name, "--", "printenv", "HOLDFAST_TOKEN")
	out, err := run.Output()
	p.must(err)
	token, err := strconv.ParseInt(strings.TrimSpace(string(out)), 10, 64)
	p.must(err)
	p.must(p.goAdds(fence.Token(p.name, token)))
	p.bothPay(shared)

	// On this name, Java is the first to take a token.
	p.named(p.name + "new").bothPay(shared)

	// Once Java is gone, the parameter can go too.
	p.must(p.goPays(own))
}

// wantHeldFromFencedLock checks that Java's fenced lock is refused.
func (p fencePair) wantHeldFromFencedLock() {
	p.Helper()
	if p.d.Must(Request{Op: "trylock", Kind: "fenced", Thread: "fenced", Name: p.name, TTL: longTTL}).Acquired() {
		p.Fatal("the fenced lock was acquired beside a plain one")
	}
}

func TestBothLanguagesGoOnAfterACrashOfRedis(t *testing.T) {
	eachFenceOn(t, func(t *testing.T) *redistest.Server { return redistest.Start(t, redistest.Spec{}) }, func(p fencePair) {
		locks := p.open(p.redis.Addr(), sharedCounter)
		javaFirst, goFirst, paid := p.named("Java first"), p.named("Go first"), 0
		bothPay := func(p fencePair) {
			p.Helper()
			p.bothPay(locks)
			paid += 4
		}
		bothPay(javaFirst)
		bothPay(goFirst)
		p.redis.Do("SAVE")
		for _, crash := range []struct {
			result string
			kill   func()
		}{{"an old snapshot", p.redis.Kill}, {"no data", p.redis.Wipe}} {
			bothPay(javaFirst)
			bothPay(goFirst)
			crash.kill()
			p.redis.Restart()
			testutil.Eventually(p, "Redisson has reconnected", func() bool {
				return p.d.Call(Request{Op: "islocked", Name: p.name}).OK
			})

			p.wantStale("Java after a restart with "+crash.result, javaFirst.javaPays(""))
			bothPay(javaFirst)

			// Java's counter is behind on this name too, but Java does not get to the fence.
			p.d.Must(Request{Op: "lock", Kind: "fenced", Name: goFirst.name, Wait: -1})
			p.d.Must(Request{Op: "unlock", Kind: "fenced", Name: goFirst.name})
			p.must(goFirst.goPays(locks))
			paid++
			bothPay(goFirst)
			p.wantNumber(paid)
		}
	})
}

func TestBothLanguagesGoOnAfterGoHasFencedWithItsOwnCounter(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	own, shared := p.open(p.redis.Addr(), ""), p.open(p.redis.Addr(), sharedCounter)
	p.must(p.goPays(own))
	p.wantStale("Java", p.javaPays(""))
	p.bothPay(shared)
}

func TestJavaCanJoinAnEpoch(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	addr := p.redis.Addr()
	javaWithEpoch := func() error {
		token := p.d.Must(Request{Op: "lock", Kind: "fenced", Name: p.name, Wait: -1}).Token
		defer p.d.Must(Request{Op: "unlock", Kind: "fenced", Name: p.name})
		return p.javaCommits(token + 1<<53)
	}
	p.must(p.goPays(p.open(addr, "?epoch=1")))
	p.wantStale("Java's first token", javaWithEpoch())
	locks := p.open(addr, sharedCounter+"&epoch=1")
	for range 2 {
		p.must(javaWithEpoch())
		p.must(p.goPays(locks))
	}
	p.wantStale("Java without the epoch", p.javaPays(""))
}

func TestJavaRaisesTheCountersOfMappedNamesInACluster(t *testing.T) {
	for _, module := range []string{"redisson4", "redisson3"} {
		t.Run(module, func(t *testing.T) {
			nodes := strings.Join(redistest.SharedCluster(t).Addrs(), ",")
			p := newFencePair(t, module, fence.Postgres, nodes, "mapped")
			locks, err := redisstore.Open(t.Context(), "redis+cluster://"+nodes+sharedCounter+"&prefix=app:", nil)
			p.must(err)
			defer locks.Close(context.Background())
			for _, name := range []string{p.name, "{user:42}:" + p.name, `a|b \ "$c" * ` + p.name, "1" + p.name, "2" + p.name} {
				p := p.named(name)
				p.must(p.goAdds(fence.Token(name, 1000)))
				p.wantStale("Java", p.javaPays(""))
				p.bothPay(locks)
			}
		})
	}
}

func TestJavaRaisesOnlyACounterThatIsBehind(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	const large = 9_007_199_253_000_001 // near the greatest token, and odd
	for i, c := range []struct{ counter, seen, want int64 }{
		{6, 7, 7 + skippedTokens},
		{7, 7, 7},
		{large, 7, large},
		{large - 1, large, large + skippedTokens},
		{1, 255<<53 + large, large + skippedTokens},
	} {
		p := p.named(p.name + strconv.Itoa(i))
		counter := "redisson_lock_token:{" + p.key + "}"
		p.redis.Do("SET", counter, c.counter)
		p.must(p.goAdds(fence.Token(p.name, c.seen)))
		p.wantStale("Java", p.javaCommits(1))
		if got := p.redis.Do("GET", counter); got != strconv.FormatInt(c.want, 10) {
			t.Errorf("%+v: the counter is %v", c, got)
		}
	}
}
