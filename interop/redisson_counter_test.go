package interop

import (
	"context"
	"os"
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
// one counter, and its repair.

// skippedTokens is how far the repair raises a counter above the given token.
const skippedTokens = 1_000_000

// repair runs a command after the page's function of that name, and returns its output.
func repair(t *testing.T, addr, databaseURL, command string, args ...string) string {
	t.Helper()
	testutil.NeedCommand(t, "redis-cli")
	cmd := exec.Command("sh", append([]string{"-c", fencePageBlocks(t, "sh", 2)[0] + command, "sh"}, args...)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "REDIS_URL=redis://" + addr, "DATABASE_URL=" + databaseURL}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return strings.TrimSpace(string(out))
}

// repairAfter runs the repair with the token that an error names.
func (p fencePair) repairAfter(addr string, stale error) {
	p.Helper()
	p.wantStale("a new holder", stale)
	_, seen, _ := strings.Cut(stale.Error(), "the resource has seen ")
	seen, _, _ = strings.Cut(seen, ";")
	repair(p.T, addr, "", `repair "$@"`, p.key, seen)
}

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

func TestRepairLetsBothLanguagesFenceAgain(t *testing.T) {
	p := newFencePair(t, "redisson4", fence.Postgres, redistest.Shared(t).Addr())
	addr := p.redis.Addr()
	own, shared := p.open(addr, ""), p.open(addr, sharedCounter)

	// Go has fenced with its own counter.
	p.must(p.goPays(own))
	p.wantStale("Java", p.javaPays(""))
	p.repairAfter(addr, p.goPays(shared))
	p.bothPay(shared)

	// Redis loses the counter, while a holder is paused with a token that the fence has not seen.
	former := p.pauseGo()
	p.redis.Do("DEL", "redisson_lock_token:{"+p.key+"}")
	p.repairAfter(addr, p.javaPays(""))
	p.must(p.javaPays(""))
	p.wantStale("the holder from before the loss", p.goAdds(former))
	p.bothPay(shared)
	p.wantNumber(10)

	// Repairs under load, which raise the counter or leave it, disturb nobody.
	p.payTogether(shared, 50, func() {
		for i := range int64(40) {
			repair(t, addr, "", `repair "$@"`, p.key, strconv.FormatInt(former.Token()+i%2*i*skippedTokens, 10))
		}
	})
	p.wantNumber(10 + 4*50)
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
	p.repairAfter(addr, javaWithEpoch())
	locks := p.open(addr, sharedCounter+"&epoch=1")
	for range 2 {
		p.must(javaWithEpoch())
		p.must(p.goPays(locks))
	}
	p.wantStale("Java without the epoch", p.javaPays(""))
}

func TestRepairOfAllNamesInACluster(t *testing.T) {
	testutil.NeedCommand(t, "psql")
	nodes := redistest.SharedCluster(t).Addrs()
	p := newFencePair(t, "redisson4", fence.Postgres, strings.Join(nodes, ","))
	open := func(parameters string) *holdfast.Client {
		locks, err := redisstore.Open(t.Context(), "redis+cluster://"+strings.Join(nodes, ",")+"?prefix=app:"+parameters, nil)
		p.must(err)
		t.Cleanup(func() { _ = locks.Close(context.Background()) })
		return locks
	}
	own, shared := open(""), open("&tokens=redisson")
	names := []string{p.name, "{user:42}:" + p.name, `a|b \ "$c" * ` + p.name}
	for _, name := range names {
		p.must(p.named(name).goPays(own))
	}
	// Java acquires with the prefix, and fences without it.
	java := func(name string) error {
		token := p.d.Must(Request{Op: "lock", Kind: "fenced", Name: "app:" + name, Wait: -1}).Token
		defer p.d.Must(Request{Op: "unlock", Kind: "fenced", Name: "app:" + name})
		return p.named(name).javaCommits(token)
	}
	for _, name := range names {
		p.wantStale("Java", java(name))
	}
	repair(t, nodes[0], p.url, fencePageBlocks(t, "sh", 2)[1])
	for _, name := range names {
		p.must(java(name))
		p.must(p.named(name).goPays(shared))
		p.must(java(name))
	}
}

func TestRepairIsExactAndNeverLowersACounter(t *testing.T) {
	const large = 9_007_199_253_000_001 // near the greatest token, and odd
	// Every node redirects or serves the request.
	for i, node := range redistest.SharedCluster(t).Addrs() {
		for _, c := range []struct{ token, want int64 }{
			{7, 7},
			{large, large},
			{large - 1, large},
			{99, large},
			{large + 1, large + 1},
			{255<<53 + large + 2, large + 2},
		} {
			got := repair(t, node, "", `repair "$@"`, t.Name()+strconv.Itoa(i), strconv.FormatInt(c.token, 10))
			if want := strconv.FormatInt(c.want+skippedTokens, 10); got != want {
				t.Errorf("after the token %d, the counter is %s, want %s", c.token, got, want)
			}
		}
	}
}
