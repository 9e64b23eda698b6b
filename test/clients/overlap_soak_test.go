//go:build soak && unix

package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A faultyProxy drops, delays and repeats the messages between a caller and its agent.
type faultyProxy struct {
	agent string
	// eager is the control. It unlocks when a connection breaks, which an agent must not do.
	eager bool

	mu     sync.Mutex // guards random
	random *rand.Rand
}

func (p *faultyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	fault, delay := p.random.IntN(16), time.Duration(p.random.IntN(2500))*time.Millisecond
	p.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	send := func(method, path string, body []byte) (status int, text []byte) {
		request, _ := http.NewRequest(method, "http://"+p.agent+path, bytes.NewReader(body))
		request.Header.Set("Authorization", r.Header.Get("Authorization"))
		if reply, err := http.DefaultClient.Do(request); err == nil {
			defer reply.Body.Close()
			text, _ = io.ReadAll(reply.Body)
			status = reply.StatusCode
		}
		return status, text
	}
	const lateRequest, repeatedRequest, lateReply, firstLostReply = 0, 1, 2, 13
	switch fault {
	case lateRequest:
		time.Sleep(delay)
	case repeatedRequest:
		time.AfterFunc(delay, func() { send(r.Method, r.URL.Path, body) })
	}
	status, text := send(r.Method, r.URL.Path, body)
	if fault == lateReply {
		time.Sleep(delay)
	}
	if fault >= firstLostReply || status == 0 {
		var batch struct{ Requests []struct{ Op, ID string } }
		_ = json.Unmarshal(body, &batch)
		for _, request := range batch.Requests {
			if request.Op == "renew" && p.eager {
				send("DELETE", "/v1/leases/"+request.ID, nil)
			}
		}
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(status)
	_, _ = w.Write(text)
}

// A claim is the time from a caller's entry until its last local deadline, or until it has finished.
type claim struct {
	party       *party
	from, until float64
}

// A party is a caller and its agent.
type party struct {
	caller, agent           *os.Process
	startCaller, startAgent func()
}

// An arena has a party for each client, on one lock.
type arena struct {
	*site
	mu     sync.Mutex // guards the fields below
	claims map[int64]claim
	latest int64
}

func (a *arena) join(worker string, proxy *faultyProxy) {
	server := httptest.NewServer(proxy)
	a.Cleanup(server.Close)
	p := new(party)
	p.startAgent = func() { p.agent = a.startServer(proxy.agent, "holdfast agent --listen "+proxy.agent).Process }
	p.startCaller = func() {
		cmd := a.command("HOLDFAST_AGENT=" + server.URL + " exec " + worker + " claim 2")
		out, _ := cmd.StdoutPipe()
		servertest.Check(a, cmd.Start())
		p.caller = cmd.Process
		go func() { a.collect(p, out); _ = cmd.Wait() }()
	}
	p.startAgent()
	p.startCaller()
}

func (a *arena) collect(p *party, lines io.Reader) {
	for {
		token, c := int64(0), claim{party: p}
		if _, err := fmt.Fscanln(lines, &token, &c.from, &c.until); err != nil {
			return
		}
		a.mu.Lock()
		if known, ok := a.claims[token]; ok && known.party == p {
			c.from = known.from
		} else if ok {
			a.Errorf("two callers have token %d", token)
		}
		a.claims[token], a.latest = c, max(a.latest, token)
		a.mu.Unlock()
	}
}

// nextHolder waits for a new claim.
func (a *arena) nextHolder() (p *party) {
	seen := int64(-1)
	testutil.Eventually(a, "a caller gets the lock", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		if p = a.claims[a.latest].party; seen < 0 {
			seen = a.latest
		}
		return a.latest > seen
	})
	return p
}

func (a *arena) overlaps() (found []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	tokens := slices.Sorted(maps.Keys(a.claims))
	for i := 1; i < len(tokens); i++ {
		if by := a.claims[tokens[i-1]].until - a.claims[tokens[i]].from; by > 0 {
			found = append(found, fmt.Sprintf("token %d began %.3f s too early", tokens[i], by))
		}
	}
	return found
}

func newArena(t *testing.T, store string, eager bool) *arena {
	a := &arena{site: newSite(t, store), claims: make(map[int64]claim)}
	if a.env = append(a.env, sidecarToken); store == "zookeeper" { // The session takes the place of the TTL.
		a.env = append(a.env, "HOLDFAST_STORE="+a.url+"?session_timeout=4s")
	}
	for name, worker := range workers {
		random := rand.New(rand.NewPCG(uint64(len(store)), uint64(len(name))))
		a.join(worker, &faultyProxy{agent: servertest.Addr(t), eager: eager, random: random})
	}
	return a
}

func TestLocalDeadlinesNeverOverlap(t *testing.T) {
	t.Parallel()
	stop := func(p *os.Process) {
		_ = p.Signal(syscall.SIGSTOP)
		time.Sleep(5 * time.Second)
		_ = p.Signal(syscall.SIGCONT)
	}
	for _, store := range stores.Without(stores.Embedded) {
		t.Run(store.Name, func(t *testing.T) {
			a := newArena(t, store.Name, false)
			locks := a.client()
			for _, fault := range []func(*party){
				func(*party) {},
				func(*party) { revoke(t.Context(), locks) },
				func(p *party) { stop(p.caller) },
				func(p *party) { stop(p.agent) },
				func(p *party) { _ = p.caller.Kill(); p.startCaller() },
				func(p *party) { _ = p.agent.Kill(); _, _ = p.agent.Wait(); p.startAgent() },
			} {
				for range 2 { // The parties usually alternate.
					fault(a.nextHolder())
				}
			}
			a.nextHolder()
			if found := a.overlaps(); len(found) > 0 {
				t.Error(found)
			}
		})
	}
}

func revoke(ctx context.Context, locks *holdfast.Client) {
	testutil.Poll(func() bool {
		h, err := locks.Holder(ctx, "k")
		return err == nil && locks.Revoke(ctx, h, nil) == nil
	})
}

func TestUnlockingAtABrokenConnectionIsCaught(t *testing.T) {
	a := newArena(t, "redis", true)
	for range 40 {
		if a.nextHolder(); len(a.overlaps()) > 0 {
			return
		}
	}
	t.Error("the check has found no overlap")
}
