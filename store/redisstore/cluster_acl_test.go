package redisstore_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// clusterRights are what docs/stores/redis.md tells people to grant beside the rest.
func clusterRights(t testing.TB) []string {
	t.Helper()
	more := regexp.MustCompile("(?m)^In a Redis Cluster add `(.*?)`").FindStringSubmatch(guide(t))
	if more == nil {
		t.Fatal("docs/stores/redis.md does not say what to add in a Redis Cluster")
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
