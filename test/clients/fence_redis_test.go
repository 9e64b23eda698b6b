//go:build unix

package clients

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestNodeFencesRedis(t *testing.T) {
	s := newSite(t, "sqlite")
	s.env = append(s.env, "REDIS_URL="+redistest.Start(t, redistest.Spec{}).URL())
	s.run("node " + nodeTests + "/redis.test.mjs")
}
