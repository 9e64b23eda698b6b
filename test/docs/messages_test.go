package docs

import (
	"strings"
	"testing"
)

func TestPagesThatMessagesNameKeepTheirSubjects(t *testing.T) {
	for _, c := range []struct{ message, page, text string }{
		{"a refusal by Redis", "docs/stores/redis.md", "ACL SETUSER"},
		{"the doctor", "docs/stores/sentinel.md", "sentinel-failover.sh"},
		{"the drill", "docs/guides/change-store.md", "epoch"},
	} {
		if !strings.Contains(read(t, c.page), c.text) {
			t.Errorf("%s names %s, which lacks %q", c.message, c.page, c.text)
		}
	}
}
