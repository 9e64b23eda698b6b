package docs

import (
	"strings"
	"testing"
)

// A released program keeps printing its paths, so each page must keep its subject or a link to it.
func TestPagesThatMessagesNameKeepTheirSubjects(t *testing.T) {
	for _, c := range []struct{ message, page, text string }{
		{"a refusal by Redis in v0.1.0", "docs/redis.md", "(stores/redis.md#permissions)"},
		{"a refusal by Redis", "docs/stores/redis.md", "ACL SETUSER"},
		{"the doctor of v0.7.0", "docs/stores/redis.md", "(sentinel.md#planned-failover)"},
		{"the doctor", "docs/stores/sentinel.md", "sentinel-failover.sh"},
		{"the drill", "docs/guides/change-store.md", "epoch"},
	} {
		if !strings.Contains(read(t, c.page), c.text) {
			t.Errorf("%s names %s, which lacks %q", c.message, c.page, c.text)
		}
	}
}
