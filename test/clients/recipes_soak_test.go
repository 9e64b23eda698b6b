//go:build soak && unix

package clients

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

var (
	recipeLanguages = []string{"go", "python", "node"}
	recipeStores    = []string{"redis", "postgres"}

	// errNotExcluded is how a check must fail without the lock.
	errNotExcluded = errors.New("the callers have not excluded each other")
)

// A recipeCheck uses a recipe from all replicas.
type recipeCheck struct {
	name string
	try  func(*recipeService, *backend) error
}

func recipeChecks(program string) (checks []recipeCheck) {
	if program != "wsgi" { // It has only a stream.
		checks = []recipeCheck{
			{"update", updatesAreKept("/credit", "done")},
			{"duplicate", duplicatesAreRefused},
			{"job", runningJobIsSkipped},
			{"cool-down", pollsKeepTheirPace},
			{"slow poll", slowPollBlocksNobody},
			{"cache", crowdBuildsOnce},
			{"failed build", failedBuildIsRepeatedOnce},
			{"migration", workIsDoneOnce("/migrate")},
			{"optional lock", workIsDoneOnce("/preview")},
		}
	}
	for _, form := range streamForms[program] {
		checks = append(checks, recipeCheck{"stream" + form, updatesAreKept(form+"/chats/1", "hello")})
	}
	return checks
}

func eachRecipeService(t *testing.T, programs []string, test func(s *recipeService, program string)) {
	for _, program := range programs {
		for _, store := range recipeStores {
			t.Run(program+"/"+store, func(t *testing.T) { test(newRecipeService(t, store), program) })
		}
	}
}

func TestRecipesWorkInSeveralProcesses(t *testing.T) {
	if os.Getenv(goReplicaVariable) != "" {
		t.Fatal(serveGoRecipes())
	}
	eachRecipeService(t, streamPrograms, func(s *recipeService, program string) {
		s.startReplicas(program, func() string { return s.url })
		for _, check := range recipeChecks(program) {
			if err := check.try(s, s.newBackend()); err != nil {
				s.Errorf("%s: %v", check.name, err)
			}
		}
		s.wantNoWarning()
	})
}

// Each replica gets a store of its own.
func TestRecipesFailTheirChecksWithoutACommonLock(t *testing.T) {
	for _, program := range streamPrograms {
		t.Run(program, func(t *testing.T) {
			s := newRecipeService(t, "redis")
			s.startReplicas(program, func() string { return stores.Named("redis").URL(t) })
			for _, check := range recipeChecks(program) {
				if err := check.try(s, s.newBackend()); !errors.Is(err, errNotExcluded) {
					t.Errorf("%s: got %v, want: %v", check.name, err, errNotExcluded)
				}
			}
		})
	}
}

func (b *backend) wantRuns(least, most int64) error {
	switch runs := b.runs.Load(); {
	case runs > most:
		return fmt.Errorf("%w: got %d runs, want at most %d", errNotExcluded, runs, most)
	case runs < least:
		return fmt.Errorf("got %d runs, want at least %d", runs, least)
	}
	return nil
}

func updatesAreKept(path, reply string) func(*recipeService, *backend) error {
	const rounds, atOnce = 3, 2 * recipeReplicas
	return func(s *recipeService, b *backend) error {
		for range rounds {
			if err := s.requestAll(atOnce, path).wantReplies(replyCounts{reply: atOnce}); err != nil {
				return err
			}
		}
		if kept := b.value.Load(); kept != rounds*atOnce {
			return fmt.Errorf("%w: %d of %d updates were kept", errNotExcluded, kept, rounds*atOnce)
		}
		return nil
	}
}

// requestDuringWork lets the work end only when each of n requests has begun it, or has ended.
func (s *recipeService) requestDuringWork(b *backend, n int, path string) *requestGroup {
	b.blocked.Store(true)
	defer b.blocked.Store(false)
	g := s.requestAll(n, path)
	testutil.Eventually(s, "no request waits at "+path, func() bool { return b.runs.Load()+g.ended.Load() >= int64(n) })
	return g
}

func duplicatesAreRefused(s *recipeService, b *backend) error {
	together := s.requestDuringWork(b, 40, "/submit").wantReplies(replyCounts{"201": 1, "409": 39})
	later := s.requestAll(1, "/submit").wantReplies(replyCounts{"201": 1})
	return errors.Join(together, later, b.wantRuns(2, 2))
}

func runningJobIsSkipped(s *recipeService, b *backend) error {
	together := s.requestDuringWork(b, 40, "/import").wantReplies(replyCounts{"done": 40})
	later := s.requestAll(1, "/import").wantReplies(replyCounts{"done": 1})
	return errors.Join(together, later, b.wantRuns(2, 2))
}

func pollsKeepTheirPace(s *recipeService, b *backend) error {
	const periods, shortestGap = 4, pollPeriod * 9 / 10
	start := time.Now()
	for time.Since(start) < periods*pollPeriod {
		if err := s.requestAll(recipeReplicas, "/poll").wantReplies(replyCounts{"done": recipeReplicas}); err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
	return b.wantRuns(periods-1, 1+int64(time.Since(start)/shortestGap))
}

func slowPollBlocksNobody(s *recipeService, b *backend) error {
	time.Sleep(pollPeriod)
	slow := s.beginBlockedWork(b, "/poll")
	time.Sleep(pollPeriod)
	others := s.requestAll(recipeReplicas, "/poll")
	testutil.Eventually(s, "no poll waits", func() bool { return b.runs.Load()+others.ended.Load() > recipeReplicas })
	b.blocked.Store(false)
	return errors.Join(slow.wantReplies(replyCounts{"done": 1}), others.wantReplies(replyCounts{"done": recipeReplicas}), b.wantRuns(1, 1))
}

// beginBlockedWork returns when the first replica works on a request.
func (s *recipeService) beginBlockedWork(b *backend, path string) *requestGroup {
	b.blocked.Store(true)
	before := b.runs.Load()
	g := s.requestAll(1, path)
	testutil.Eventually(s, "the work begins at "+path, func() bool { return b.runs.Load() > before })
	return g
}

const cacheCrowd = 50 * recipeReplicas

// missEntry returns when a build may end, which is half a second after the crowd has missed the entry.
func (s *recipeService) missEntry(b *backend) *requestGroup {
	b.blocked.Store(true)
	defer b.blocked.Store(false)
	g := s.requestAll(cacheCrowd, "/ensure")
	testutil.Eventually(s, "the crowd has read", func() bool { return b.reads.Load() > cacheCrowd })
	time.Sleep(500 * time.Millisecond)
	return g
}

func crowdBuildsOnce(s *recipeService, b *backend) error {
	g := s.missEntry(b)
	built := time.Now()
	err := g.wantReplies(replyCounts{"42": cacheCrowd})
	s.Logf("the last of %d callers returned %v after the build", cacheCrowd, time.Since(built).Round(time.Millisecond))
	return errors.Join(err, b.wantRuns(1, 1))
}

func failedBuildIsRepeatedOnce(s *recipeService, b *backend) error {
	b.failNext.Store(true)
	err := s.missEntry(b).wantReplies(replyCounts{"failed": 1, "42": cacheCrowd - 1})
	return errors.Join(err, b.wantRuns(2, 2))
}

func workIsDoneOnce(path string) func(*recipeService, *backend) error {
	return func(s *recipeService, b *backend) error {
		first := s.beginBlockedWork(b, path)
		others := s.requestAll(recipeReplicas, path)
		time.Sleep(time.Second)
		var early error
		if others.ended.Load() > 0 {
			early = errors.New("a request has ended before the work")
		}
		b.blocked.Store(false)
		return errors.Join(early, first.wantReplies(replyCounts{"done": 1}), others.wantReplies(replyCounts{"done": recipeReplicas}), b.wantRuns(1, 1))
	}
}

func TestRecipesPassOnARefusalInsideTheirWork(t *testing.T) {
	const busy, notDue = "lock:inner", "lock:inner-period" // The replicas know the second name.
	for _, language := range recipeLanguages {
		t.Run(language, func(t *testing.T) {
			s := newRecipeService(t, "redis")
			s.startReplicas(language, func() string { return s.url })
			lease, err := s.locks.Mutex(busy, nil).Lock(t.Context())
			servertest.Check(t, err)
			defer lease.Unlock()
			_, err = s.locks.Once(notDue, time.Hour, nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
			servertest.Check(t, err)

			for path, own := range map[string]string{"/submit": "lock:submit:7", "/import": "lock:import", "/poll": "lock:poll"} {
				names := []string{busy, own}
				if language != "go" { // In Go, a run that is not due is no error.
					names = append(names, notDue)
				}
				for _, name := range names {
					b := s.newBackend()
					b.inner.Store(name)
					var reply string
					testutil.Eventually(t, "the work is due at "+path, func() bool {
						reply = s.request(s.addrs[0], path)
						return b.runs.Load() > 0
					})
					if !strings.Contains(reply, name) {
						t.Errorf("%s: got %q, want the refusal of %s", path, reply, name)
					}
				}
			}
		})
	}
}

func TestRecipesOutlastACrash(t *testing.T) {
	eachRecipeService(t, recipeLanguages, func(s *recipeService, language string) {
		s.startReplicas(language, func() string { return s.url })
		crashed := s.newBackend()
		for _, path := range []string{"/submit", "/import", "/poll", "/preview", "/migrate", "/ensure"} {
			defer s.beginBlockedWork(crashed, path).running.Wait()
		}
		s.run("kill -KILL $(cat 0.pid)")
		s.addrs = s.addrs[1:]

		b := s.newBackend()
		if language != "go" { // Only an agent can release at an exit.
			s.run("holdfast run --wait 10s lock:migrate -- true")
		}
		s.wantEach(map[string]string{"/submit": "409", "/import": "done", "/poll": "done", "/preview": "done"})
		servertest.Check(s, b.wantRuns(1, 1)) // the preview

		b = s.newBackend()
		servertest.Check(s, s.requestAll(6, "/ensure").wantReplies(replyCounts{"42": 6}))
		servertest.Check(s, b.wantRuns(1, 1))

		b = s.newBackend()
		s.wantEach(map[string]string{"/submit": "201", "/import": "done", "/poll": "done", "/migrate": "done"})
		servertest.Check(s, b.wantRuns(4, 4))
	})
}

// wantEach requests all paths at once from the first replica, and compares their replies.
func (s *recipeService) wantEach(replies map[string]string) {
	var requests sync.WaitGroup
	for path, want := range replies {
		requests.Go(func() {
			if got := s.request(s.addrs[0], path); got != want {
				s.Errorf("%s: got %q, want %q", path, got, want)
			}
		})
	}
	requests.Wait()
}

func TestRecipesInAnOutage(t *testing.T) {
	eachRecipeService(t, recipeLanguages, func(s *recipeService, language string) {
		direct, err := url.Parse(s.url)
		servertest.Check(s, err)
		link := servertest.NewLink(s, direct.Host)
		s.startReplicas(language, func() string { return link.URL(s.url) })
		s.wantEach(map[string]string{"/credit": "done"}) // Only the first replica reaches the store before the outage.

		b := s.newBackend()
		begun := s.beginBlockedWork(b, "/preview")
		link.Refuse()
		link.Reset()
		b.blocked.Store(false)
		servertest.Check(s, begun.wantReplies(replyCounts{"done": 1}))
		s.wantEach(map[string]string{"/ensure": "42"})
		servertest.Check(s, s.requestAll(recipeReplicas, "/preview").wantReplies(replyCounts{"done": recipeReplicas}))

		b = s.newBackend()
		starts := s.requestAll(recipeReplicas, "/migrate")
		const failed = "UnavailableError"
		s.wantEach(map[string]string{"/credit": failed, "/submit": failed, "/import": failed, "/poll": failed, "/ensure": failed, "/chats/1": "try again"})
		servertest.Check(s, b.wantRuns(0, 0))
		s.wantEach(map[string]string{"/preview": "done"})
		servertest.Check(s, b.wantRuns(1, 1))

		b = s.newBackend()
		link.Heal()
		want := replyCounts{"done": recipeReplicas}
		if language == "go" { // Its client does not wait for a store that has never replied.
			want = replyCounts{"done": 1, failed: recipeReplicas - 1}
		}
		servertest.Check(s, starts.wantReplies(want))
		servertest.Check(s, b.wantRuns(1, 1))
	})
}

func TestRecipeGoesOnWithoutTheStoreIfReplicasAreMissing(t *testing.T) {
	for _, language := range recipeLanguages {
		t.Run(language, func(t *testing.T) {
			s := newRecipeService(t, "redis")
			s.startReplicas(language, func() string { return stores.WithParam(s.url, "replicas=1") })
			b := s.newBackend()
			s.wantEach(map[string]string{"/preview": "done"})
			servertest.Check(t, b.wantRuns(1, 1))
			if log := s.run("cat 0.log"); !strings.Contains(log, "going on without the lock") {
				t.Errorf("want a warning in:\n%s", log)
			}
		})
	}
}

func TestRecipeForACacheKeepsItsWaitersThroughAnOutage(t *testing.T) {
	eachRecipeService(t, recipeLanguages, func(s *recipeService, language string) {
		direct, err := url.Parse(s.url)
		servertest.Check(s, err)
		link := servertest.NewLink(s, direct.Host)
		s.startReplicas(language, func() string { return link.URL(s.url) })
		b := s.newBackend()
		builder := s.beginBlockedWork(b, "/ensure")
		defer b.blocked.Store(false)
		s.addrs = s.addrs[1:]
		waiter := s.requestAll(1, "/ensure")
		awaitReads := func() {
			want := b.reads.Load() + 3
			testutil.Eventually(s, "the waiter reads again", func() bool { return b.reads.Load() >= want || waiter.ended.Load() > 0 })
		}
		awaitReads()
		link.Refuse()
		link.Reset()
		awaitReads()
		link.Heal()
		b.blocked.Store(false)
		want := replyCounts{"42": 1}
		servertest.Check(s, errors.Join(builder.wantReplies(want), waiter.wantReplies(want), b.wantRuns(1, 1)))
	})
}

func TestRecipeForAnEntryPointMigratesOnceAndLogsItsWait(t *testing.T) {
	block := fencedBlocks(readText(t, root+"/docs/guides/containers.md"), "dockerfile")[0]
	var words []string
	servertest.Check(t, json.Unmarshal([]byte(strings.TrimPrefix(block, "ENTRYPOINT")), &words))
	entryPoint := strings.ReplaceAll("'"+strings.Join(words, "' '")+"'", "/app/", "./")
	for _, store := range recipeStores {
		t.Run(store, func(t *testing.T) {
			s := newSite(t, store)
			servertest.WriteFile(t, s.dir, "migrate", "#!/bin/sh",
				`[ -e schema ] || { echo migrating; until [ -e proceed ]; do sleep 0.1; done; touch schema; }`)
			servertest.WriteFile(t, s.dir, "web", "#!/bin/sh", `[ -e schema ] && echo serving`)
			s.run("chmod +x migrate web; touch log")
			var containers sync.WaitGroup
			for range recipeReplicas {
				containers.Go(func() { s.run(entryPoint + " >>log 2>&1") })
			}
			logged := func(text string) int { return strings.Count(readText(t, s.dir+"/log"), text) }
			spoke := testutil.Poll(func() bool { return logged("migrating")+logged(`"waiting"`) >= recipeReplicas })
			s.run("touch proceed")
			containers.Wait()
			if !spoke || logged(`"holder"`) == 0 || logged("migrating") != 1 || logged("serving") != recipeReplicas {
				t.Errorf("want one migration, the others' waits, and %d starts in:\n%s", recipeReplicas, readText(t, s.dir+"/log"))
			}
		})
	}
}
