//go:build unix

package clients

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The clients must ignore a proxy.
const withProxy = "http_proxy=http://127.0.0.1:1 NODE_USE_ENV_PROXY=1 no_proxy= NO_PROXY= "

// The gate runs the clients' own tests on the embedded store, and the soak on all that have every kind.
func TestClientsOwnTests(t *testing.T) {
	t.Parallel()
	for _, store := range stores.Without(stores.Quorum) {
		for client, command := range map[string]string{
			"python": `python3 -m unittest discover "$ROOT/clients/python/tests"`,
			"node":   `node "$ROOT/clients/node/test/client.test.mjs"`,
		} {
			if testutil.Soak || store.Has(stores.Embedded) {
				t.Run(client+"/"+store.Name, func(t *testing.T) { newSite(t, store.Name).run(withProxy + "holdfast agent -- " + command) })
			}
		}
	}
}

func TestFourKindsOfCallersShareOneCounter(t *testing.T) {
	t.Parallel()
	const each = 20
	for _, store := range []string{"sqlite", "redis", "postgres"} {
		t.Run(store, func(t *testing.T) {
			s := newSite(t, store)
			locks := s.client()
			gate, err := locks.Mutex("k", nil).Lock(t.Context())
			servertest.Check(t, err)
			var callers sync.WaitGroup
			defer callers.Wait()
			defer gate.Unlock()
			for _, worker := range workers {
				callers.Go(func() { s.run(fmt.Sprint("holdfast agent -- ", worker, " add ", each)) })
			}
			callers.Go(func() {
				s.run(strings.Repeat(`holdfast run k -- sh -c 'read n tokens <counter; echo $((n + 1)) $tokens $HOLDFAST_TOKEN >counter';`, each))
			})
			testutil.Eventually(t, "all callers wait", func() bool {
				waiters, _ := locks.Waiters(t.Context(), "k")
				return len(waiters) == 3
			})
			servertest.Check(t, gate.Unlock())
			for range each {
				servertest.Check(t, locks.Do(t.Context(), "k", func(_ context.Context, lease *holdfast.Lease) error { return s.add(lease) }))
			}
			callers.Wait()
			s.checkCounter(4 * each)
		})
	}
}

func TestScriptOfTheAgentsGuideRunsOnTheDefaultStore(t *testing.T) {
	s := newSite(t, "sqlite")
	shell := s.guideBlocks("sh")
	servertest.WriteFile(t, s.dir, "app.sh", shell[len(shell)-1])
	out := s.run(`unset HOLDFAST_STORE XDG_STATE_HOME; export HOME=$PWD
		holdfast agent --store sqlite: -- sh -e app.sh`)
	if tokens := regexp.MustCompile(`token\W+\d{16}`).FindAllString(out, -1); len(tokens) != 2 || strings.Contains(out, "code") {
		t.Errorf("want two tokens and no error in:\n%s", out)
	}
}
