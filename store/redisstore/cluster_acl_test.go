package redisstore_test

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// clusterRights are what docs/redis.md tells people to grant beside the rest.
func clusterRights(t testing.TB) []string {
	t.Helper()
	more := regexp.MustCompile("(?m)^In a Redis Cluster add `(.*?)`").FindStringSubmatch(guide(t))
	if more == nil {
		t.Fatal("docs/redis.md does not say what to add in a Redis Cluster")
	}
	return strings.Fields(more[1])
}

// newMember makes a user on all nodes, and returns its name and the URL with which
// it comes.
func newMember(t testing.TB, c *redistest.Cluster, rights []string) (name, address string) {
	t.Helper()
	name, _ = newUser(t, c.Nodes[0], rights)
	for _, s := range c.Nodes[1:] {
		s.Do(slices.Concat([]any{"ACL", "SETUSER", name, "reset", "on", ">PASSWORD"}, anys(rights))...)
	}
	return name, "redis+cluster://" + name + ":PASSWORD@" + strings.Join(c.Addrs(), ",")
}

func anys(words []string) (as []any) {
	for _, w := range words {
		as = append(as, w)
	}
	return as
}

// refusals are what the nodes refused to a user.
func refusals(c *redistest.Cluster, user string) map[string]bool {
	all := map[string]bool{}
	for _, s := range c.Nodes {
		maps.Copy(all, denied(s, user))
	}
	return all
}

// asMember opens stores on a cluster with no more rights than docs/redis.md lists.
func asMember(p part) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		c := redistest.SharedCluster(tb)
		user, address := newMember(tb, c, append(p.rights(tb), clusterRights(tb)...))
		tb.Cleanup(func() {
			refused := refusals(c, user)
			for _, asked := range words("config|get slowlog|get cluster|info") { // by the doctor, who makes do without
				delete(refused, asked)
			}
			if len(refused) > 0 {
				tb.Errorf("with all documented rights these were refused: %v", refused)
			}
		})
		return atURL(address, p.parameters)(tb)
	}
}

// TestClusterRightsNeeded: each of the rights that a cluster asks for is used, and
// they suffice while a slot moves too.
func TestClusterRightsNeeded(t *testing.T) {
	c := redistest.SharedCluster(t)
	tests := map[string]func(*testing.T){"all": func(t *testing.T) { withoutRight(t, c, "") }}
	for _, right := range clusterRights(t) {
		tests["without "+right] = func(t *testing.T) { withoutRight(t, c, right) }
	}
	concurrently(t, tests)
}

func withoutRight(t *testing.T, shared *redistest.Cluster, right string) {
	s := newSite(t, shared.Nodes[0], redisstore.HashLayout)
	s.cluster, s.prefix = true, "{app:"+s.prefix+"}:"
	f := &field{s, redistest.SharedCluster(t)}
	rights := slices.Concat(inHashes.rights(t), clusterRights(t), []string{"~{app:*", "&*"})
	rights = slices.DeleteFunc(rights, func(r string) bool { return r == right })
	user, address := newMember(t, f.c, rights)
	refused := func() bool { return right != "" && refusals(f.c, user)[right[1:]] }

	open := func() *holdfast.Client {
		locks, err := redisstore.Open(t.Context(), address+"?prefix="+f.prefix, unhurried)
		if err != nil && !refused() {
			t.Fatal(err)
		}
		return locks
	}
	a, b := open(), open()
	if a == nil || b == nil {
		return
	}
	l := f.lock(a, "k", long)
	ctx, cancel := context.WithCancel(t.Context())
	over := begin(func() error { return b.Do(ctx, "k", nothingToDo) })
	heard := func() int64 {
		return f.c.Master(f.prefix).Do("PUBSUB", "SHARDNUMSUB", f.channel("k")).([]any)[1].(int64)
	}
	f.until("waiting", func() bool { return refused() || heard() == 1 })
	_ = f.holder(b, "k")
	m := f.c.StartMove(f.prefix, f.other(f.prefix))
	m.Keys()
	if err := l.Unlock(); err != nil && right != "+asking" {
		t.Error(err)
	}
	if right == "" {
		if err := <-over; err != nil {
			t.Error(err)
		}
	}
	f.until("deserted", func() bool { return refused() || heard() == 0 })
	cancel()
	m.Keys()
	m.Finish()
	f.until("deserted", func() bool { return refused() || heard() == 0 })
	got := refusals(f.c, user)
	if right == "" && len(got) > 0 || right != "" && !got[right[1:]] {
		t.Errorf("the nodes refused %v", got)
	}
}
