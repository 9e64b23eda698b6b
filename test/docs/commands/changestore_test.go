//go:build unix

package commands

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

// runChangeStoreGuide runs the page. It returns the job's command today, in step 1 and in step 2.
func runChangeStoreGuide(t *testing.T) (p *page, steps []string) {
	t.Helper()
	p = openPage(t, "guides/change-store.md")
	p.redis("redis.example:6379")
	p.replace("postgres://app@db.example/app?", pgtest.Shared(t).DatabaseURL(t)+"&")
	p.program("./backup.sh", blockingJob)
	p.run()
	steps = []string{`holdfast run --store "$OLD" backup -- ./backup.sh`}
	for line := range strings.SplitSeq(strings.Join(p.blocks("sh"), ""), "\n") {
		if strings.HasSuffix(line, "./backup.sh") {
			steps = append(steps, line)
		}
	}
	if len(steps) != 3 {
		t.Fatalf("the page has the steps %q, want three", steps)
	}
	return p, steps
}

func TestChangeStoreGuide(t *testing.T) {
	t.Parallel()
	p, steps := runChangeStoreGuide(t)
	// variant returns a step with other words in place of "run", and another lock name.
	variant := func(step int, words, name string) string {
		return strings.NewReplacer("holdfast run", "holdfast "+words, " backup ", " "+name+" ").Replace(steps[step])
	}

	// Adjacent steps exclude each other. A new URL alone, from step 0 to step 2, does not.
	for holder := range steps {
		stop := p.hold(steps[holder])
		for rival := range steps {
			if text := variant(rival, "run --no-wait", "backup"); holder-rival == 2 || rival-holder == 2 {
				p.wantOutput(text, "ran\n")
			} else {
				p.wantHeld(text)
			}
		}
		stop()
	}

	// Other kinds nest in the same way.
	for name, words := range map[string]string{"reader": "run --shared", "permit": "run --limit 1", "leader": "elect"} {
		stop := p.hold(variant(1, words, name))
		p.sh(`holdfast show --store "$OLD" ` + name + ` && holdfast show --store "$NEW" ` + name)
		stop()
	}

	// The new store knows of a last run only after a run in step 1, or the page's empty run.
	const every = "run --every 1h"
	p.wantOutput(variant(0, every, "early"), "ran\n")
	p.wantOutput(variant(1, every, "early"), "")
	p.wantOutput(variant(2, every, "early"), "ran\n")
	p.wantOutput(variant(1, every, "punctual"), "ran\n")
	p.wantOutput(variant(0, every, "punctual"), "")
	p.wantOutput(variant(2, every, "punctual"), "")
	p.wantOutput(variant(2, every, "report"), "")

	// Latches and handles stay behind.
	p.sh(`holdfast latch set --store "$OLD" shards 1`)
	p.wantExit(`holdfast latch wait --no-wait --store "$NEW" shards`, 66)
	p.sh(`handle=$(holdfast acquire --store "$OLD" --ttl 10m deploy)`)
	p.wantExit(`holdfast release --store "$NEW" "$handle"`, 76)
	p.sh(`holdfast release --store "$OLD" "$handle"`)

	p.wantOutput(`holdfast run --store "$NEW" a -- sh -c '[ $((HOLDFAST_TOKEN >> 53)) = 1 ]'`, "")
}

func TestNewPrefixIsAChangeOfStore(t *testing.T) {
	t.Parallel()
	p, steps := runChangeStoreGuide(t)
	p.sh(`NEW="$OLD?prefix=lock:&epoch=1"`)
	defer p.hold(steps[1])()
	p.wantHeld(`holdfast run --no-wait --store "$OLD" backup -- true`)
	p.wantHeld(`holdfast run --no-wait --store "$NEW" backup -- true`)
}

func doOnBoth(ctx context.Context, from, to *holdfast.Client, name string, work func(context.Context, *holdfast.Lease) error) error {
	return from.Do(ctx, name, func(ctx context.Context, _ *holdfast.Lease) error {
		return to.Do(ctx, name, work)
	})
}

func TestDoOnBothExcludesOldAndNewClients(t *testing.T) {
	t.Parallel()
	open := func(url string) *holdfast.Client {
		client, err := holdfast.Open(t.Context(), url, nil)
		servertest.Check(t, err)
		t.Cleanup(func() { servertest.Check(t, client.Close(context.Background())) })
		return client
	}
	from, to := redistest.Start(t, redistest.Spec{}).UnpausedURL(), pgtest.Shared(t).DatabaseURL(t)
	oldClient, newClient := open(from), open(to)
	var guard fence.Memory
	write := func(ctx context.Context, lease fence.Lease) error {
		return guard.Run(ctx, lease, func() error { return nil })
	}
	writeAsOldClient := func() error {
		return oldClient.Do(t.Context(), "job", func(ctx context.Context, lease *holdfast.Lease) error { return write(ctx, lease) })
	}

	servertest.Check(t, writeAsOldClient())
	servertest.Check(t, doOnBoth(t.Context(), open(from), open(to+"&epoch=1"), "job", func(ctx context.Context, lease *holdfast.Lease) error {
		for _, rival := range []*holdfast.Client{oldClient, newClient} {
			if _, err := rival.Mutex("job", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock returned %v, want ErrHeld", err)
			}
		}
		return write(ctx, lease)
	}))
	if err := writeAsOldClient(); !errors.Is(err, fence.ErrStale) {
		t.Errorf("an old client's write returned %v, want ErrStale", err)
	}
}
