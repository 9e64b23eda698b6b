package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// plannedFindings returns what the doctor says about SENTINEL FAILOVER, one finding on each line.
func plannedFindings(t *testing.T, c *holdfast.Client) (text string) {
	t.Helper()
	findings, err := c.Diagnose(t.Context())
	servertest.Check(t, err)
	for _, f := range findings {
		if f.Check == "planned-failover" {
			text += fmt.Sprintln(f.Severity, f.Node, f.Found, f.Risk, f.Remedy, f.Settings)
		}
	}
	return text
}

func TestDoctorSaysHowToFailOverSafely(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	const procedure = "sentinel-failover.sh, as docs/stores/sentinel.md describes"
	check := func(c *holdfast.Client, start, part string) {
		t.Helper()
		got := plannedFindings(t, c)
		if !strings.HasPrefix(got, start) || !strings.Contains(got, part) || !strings.Contains(got, procedure) || strings.Count(got, "\n") != 1 {
			t.Errorf("findings:\n%swant one that starts with %q, and has %q and %q", got, start, part, procedure)
		}
	}
	fromURL := openURL(t, "redis+sentinel://"+g.Sentinels[0].Addr()+"/"+redistest.GroupName)
	check(fromURL, "fine", "this client pauses")
	check(openURL(t, g.URL()+"?replicas=1"), "fine", "with replicas=1, a plain SENTINEL FAILOVER")

	o := failoverOptions(g)
	o.ReadTimeout = waitTimeout
	rdb := redis.NewFailoverClient(o)
	defer rdb.Close()
	own, err := redisstore.New(rdb, &redisstore.Options{Client: *longTimeout})
	servertest.Check(t, err)
	defer own.Close(canceledContext())
	check(own, "warning", "redis+sentinel://")

	testutil.Eventually(t, "the sentinels watch the master", func() bool {
		return g.Servers[0].Do("PUBSUB", "NUMSUB", "__sentinel__:hello").([]any)[1] != int64(0)
	})
	check(openURL(t, g.Servers[0].URL()), "warning", "redis+sentinel://")
	if got := plannedFindings(t, openURL(t, redistest.Shared(t).URL())); got != "" {
		t.Errorf("findings without sentinels: %s", got)
	}

	g.Servers[0].Do("CONFIG", "SET", "min-replicas-to-write", 1)
	const setting = "with min-replicas-to-write 1, a plain SENTINEL FAILOVER"
	check(fromURL, "fine", setting)
	check(own, "warning", setting)

	unlisted := g.Sentinels[2]
	unlisted.Do("ACL", "SETUSER", "default", "-subscribe")
	check(fromURL, "warning "+unlisted.Addr(), "ACL SETUSER default +subscribe")
	unlisted.Kill()
	check(fromURL, "warning "+unlisted.Addr(), "cannot listen")
	check(fromURL, "warning "+unlisted.Addr(), setting)
	check(openURL(t, g.URL()), "warning "+unlisted.Addr(), "cannot listen")
}
