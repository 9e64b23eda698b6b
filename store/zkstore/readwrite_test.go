package zkstore

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/zkstore/internal/zkconn"
)

func requestAs(kind driver.Kind, name string) driver.Request {
	r := request(name)
	r.Kind, r.Fair = kind, true
	return r
}

// addForeign creates another library's node in the lock k, and returns its path.
func (p place) addForeign(node string, flags int32) string {
	p.tb.Helper()
	for _, dir := range []string{p.root, p.root + "/k"} {
		check(p.tb, ignore(errOf(p.Create(dir, nil, 0, openACL)), zk.ErrNodeExists))
	}
	created, err := p.Create(p.root+"/k/"+node, nil, flags, openACL)
	check(p.tb, err)
	return created
}

// wantKinds checks the kinds of the holders and the waiters of the lock k.
func wantKinds(t *testing.T, s *Store, want string) {
	t.Helper()
	hs, err := s.Inspect(t.Context(), "k")
	check(t, err)
	tickets, err := s.Tickets(t.Context(), "k")
	check(t, err)
	var holders, waiters []driver.Kind
	for _, h := range hs {
		holders = append(holders, h.Kind)
	}
	for _, w := range tickets {
		waiters = append(waiters, w.Kind)
	}
	if got := fmt.Sprint(holders, waiters); got != want {
		t.Errorf("the holders and waiters are %s, want %s", got, want)
	}
}

func TestStoredFormatOfReadWriteLock(t *testing.T) {
	p := newPlace(t)
	s, writer, reader := openStore(t, p.url), requestAs(driver.Write, "k"), requestAs(driver.Read, "k")
	writer.Owner, reader.Owner = "client:1", "client:2"
	wantNodes := func(want ...string) {
		t.Helper()
		var got []string
		for _, node := range p.children("k") {
			data, stat, err := p.Get(path.Join(p.root, "k", node))
			check(t, err)
			if got = append(got, node+" "+string(data)); stat.EphemeralOwner == 0 {
				t.Errorf("%s is persistent", node)
			}
		}
		if want = append(want, "_c_client:2-__READ__0000000002 ", "_c_client:2-__rlock__0000000003 {}"); !slices.Equal(got, want) {
			t.Errorf("the nodes are\n%q, want\n%q", got, want)
		}
	}
	h := grant(t, s, writer)
	busy(t, s, reader)
	wantNodes("_c_client:1-__WRIT__0000000000 ", "_c_client:1-__lock__0000000001 {}")
	check(t, s.Downgrade(t.Context(), h))
	wantNodes("_c_client:1-__READ__0000000000 ", fmt.Sprintf(`_c_client:1-__rlock__0000000001 {"token":%d}`, h.Token))
}

func TestKindsOfForeignNodes(t *testing.T) {
	for node, want := range map[string]string{
		"_c_1f-__READ__": "[read read] [write]",
		"1f__rlock__":    "[read read] [write]",
		"_c_1f-__WRIT__": "[write] [read write]",
		"1f__lock__":     "[mutex] [read write]",
		"_c_1f-lock-":    "[mutex] [read write]",
		"unknown-":       "[mutex] [read write]",
	} {
		t.Run(node, func(t *testing.T) {
			p := newPlace(t)
			s := openStore(t, p.url)
			p.addForeign(node, zk.FlagEphemeralSequential)
			if err := errOf(s.Try(t.Context(), requestAs(driver.Read, "k"))); (err == nil) != (want == "[read read] [write]") {
				t.Errorf("the reader's Try returned %v", err)
			}
			busy(t, s, requestAs(driver.Write, "k"))
			wantKinds(t, s, want)
		})
	}
}

// Curator adds a read node with the number of its write node, and deletes that later.
func TestCuratorDowngrade(t *testing.T) {
	p := newPlace(t)
	s, reader, writer := openStore(t, p.url), requestAs(driver.Read, "k"), requestAs(driver.Write, "k")
	write := p.addForeign("_c_1f-__WRIT__", zk.FlagEphemeralSequential)
	read := p.addForeign("_c_2e-__READ__"+sequence(write), zk.FlagEphemeral)
	seen := busy(t, s, reader)
	busy(t, s, writer)
	wantKinds(t, s, "[write] [read write]")
	check(t, p.Delete(write, -1))
	check(t, start(t, func() error { return s.Wait(t.Context(), reader, seen) })())
	release(t, s, grant(t, s, reader))
	busy(t, s, writer)
	check(t, p.Delete(read, -1))
	grant(t, s, writer)

	nodes := []string{path.Base(read), path.Base(write)}
	for range nodes { // the server lists them in any order
		if q := parseQueue(slices.Clone(nodes)); len(q.tickets) != 1 || q.tickets[0].kind() != driver.Write {
			t.Errorf("the tickets of %q are %+v", nodes, q.tickets)
		}
		slices.Reverse(nodes)
	}
}

// The holder watches the node that its downgrade deletes, and must watch the new one.
func TestDowngradeMovesWatch(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), requestAs(driver.Write, "k")
	events := make(chan driver.Event, 2)
	s.Attach(driver.ClientInfo{}, func(ev driver.Event) { events <- ev })
	h := grant(t, s, r)
	check(t, renew(s, h))
	check(t, s.Downgrade(t.Context(), h))
	check(t, s.Break(t.Context(), "k", h.Owner, h.Token, false))
	if ev := testutil.Receive(t, "the event", events); ev.Kind != driver.Revoked {
		t.Errorf("the first event is %+v, want the revocation", ev)
	}
}

func TestDowngradeAfterWaitKeepsToken(t *testing.T) {
	s, r := openStore(t, newPlace(t).url), requestAs(driver.Write, "k")
	first := grant(t, s, request("k"))
	busy(t, s, r)
	release(t, s, first)
	h := grant(t, s, r)
	check(t, s.Downgrade(t.Context(), h))
	if hs, err := s.Inspect(t.Context(), "k"); len(hs) != 1 || hs[0].Token != h.Token {
		t.Errorf("Inspect returned %+v, %v; want token %d", hs, err, h.Token)
	}
}

func TestDowngradeDoesNotRestoreDeletedNode(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	h := grant(t, s, requestAs(driver.Write, "k"))
	p.deleteHolder("k")
	wantError(t, s.Downgrade(t.Context(), h), driver.ErrGone, "")
	p.awaitChildren("k", 0)
}

// The event of the deletion arrives when the store expects one from its own downgrade.
func TestRenewalDuringDowngradeSeesDeletion(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	h := grant(t, s, requestAs(driver.Write, "k"))
	check(t, renew(s, h))
	link.HoldReplies()
	link.ClearHistory()
	p.deleteHolder("k")
	renewal := start(t, func() error { return renew(s, h) })
	link.WaitRequest(t, p.root)
	downgrade := start(t, func() error { return s.Downgrade(t.Context(), h) })
	link.WaitRequest(t, readTwinSuffix)
	link.Resume()
	wantError(t, renewal(), driver.ErrGone, "")
	wantError(t, downgrade(), driver.ErrGone, "")
}

func TestDowngradeWithUnknownOutcome(t *testing.T) {
	for _, applied := range []bool{false, true} {
		for _, next := range []string{"renew", "downgrade", "release", "deletion"} {
			t.Run(fmt.Sprintf("applied=%v/%s", applied, next), func(t *testing.T) {
				t.Parallel()
				p := newPlace(t)
				link, url := p.link()
				s := openStore(t, url)
				h, want := grant(t, s, requestAs(driver.Write, "k")), "[write] []"
				check(t, renew(s, h))
				if applied {
					link.DropReplies()
				} else {
					link.DropRequests(readTwinSuffix)
				}
				result := start(t, func() error { return s.Downgrade(t.Context(), h) })
				if link.WaitRequest(t, readTwinSuffix); applied {
					testutil.Eventually(t, "the downgrade is applied", func() bool { return kindOf(p.children("k")[0]) == driver.Read })
					want = "[read] []"
				}
				link.Reset()
				link.Heal()
				wantError(t, result(), driver.ErrUnknown, "")
				testutil.Eventually(t, "the store reconnects", func() bool { return s.Ping(t.Context()) == nil })
				switch next {
				case "renew":
					check(t, renew(s, h))
				case "downgrade":
					check(t, s.Downgrade(t.Context(), h))
					want = "[read] []"
				case "release":
					release(t, s, h)
					want = "[] []"
				case "deletion":
					check(t, renew(s, h))
					p.deleteHolder("k")
					wantError(t, renew(s, h), driver.ErrGone, "")
					p.awaitChildren("k", 0)
					want = "[] []"
				}
				wantKinds(t, s, want)
			})
		}
	}
}

func TestReleaseFollowsLateDowngrade(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	s := openStore(t, url)
	h := grant(t, s, requestAs(driver.Write, "k"))
	link.HoldRequests(readTwinSuffix)
	ctx, cancel := context.WithCancel(t.Context())
	result := start(t, func() error { return s.Downgrade(ctx, h) })
	link.WaitRequest(t, readTwinSuffix)
	cancel()
	wantError(t, result(), driver.ErrUnknown, "")
	result = start(t, func() error { return errOf(s.Release(t.Context(), h)) })
	link.Resume()
	check(t, result())
	if left := p.children("k"); len(left) > 0 {
		t.Errorf("the nodes %q are left", left)
	}
}

func TestMinimumHoldExcludesEveryReader(t *testing.T) {
	s := openStore(t, newPlace(t).url)
	h, readers := grant(t, s, request("k")), []driver.Request{requestAs(driver.Read, "k"), requestAs(driver.Read, "k")}
	h.Rest = long
	release(t, s, h)
	for i, r := range readers {
		if b := busy(t, s, r); !b.Resting || b.Kind != driver.Mutex || b.Position != i+1 {
			t.Errorf("reader %d got %+v", i, *b)
		}
	}
	wantKinds(t, s, "[mutex] [read read]")
	check(t, s.Break(t.Context(), "k", h.Owner, h.Token, true))
	grant(t, s, readers[1])
}

func TestWaitingReadersShareOneWatch(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	a, b := openStore(t, p.url), openStore(t, url)
	held := grant(t, a, requestAs(driver.Write, "k"))
	var results []func() error
	for range 20 {
		r := requestAs(driver.Read, "k")
		seen := busy(t, b, r)
		results = append(results, start(t, func() error {
			return errors.Join(b.Wait(t.Context(), r, seen), errOf(b.Try(t.Context(), r)))
		}))
		current(b).Watch(zkconn.Target{Path: seen.Seen.(obstacle).path}) // Wait may not have started yet
	}
	link.WaitRequest(t, held.Owner)
	check(t, b.Ping(t.Context()))
	if n := len(link.Requests(held.Owner)); n != 1 {
		t.Errorf("the readers set %d watches on the writer", n)
	}
	release(t, a, held)
	for _, result := range results {
		check(t, result())
	}
}

func TestWriterIsNeverBesideAnotherHolder(t *testing.T) {
	p := newPlace(t)
	c := storetest.Contention{Names: []string{"k"}, Rounds: testutil.Rounds(t, 25, 1000), TTL: long}
	c.ReadersAndWriters(t, openClient(t, p.url).Client, openClient(t, p.url).Client, openClient(t, p.url).Client)
	p.awaitChildren("k", 0)
}
