//go:build unix

package commands

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTTLGuide(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/ttl.md")
	p.redis("redis.example")
	p.program("./import.sh", "true")
	p.run()
}

// The guide's figures hold even if the outage begins just before a renewal.
func TestHolderSurvivesAnOutage(t *testing.T) {
	for ttl, outage := range map[time.Duration]time.Duration{
		10 * time.Second: 2 * time.Second,
		30 * time.Second: 12 * time.Second,
		70 * time.Second: 32 * time.Second,
		90 * time.Second: 42 * time.Second,
	} {
		synctest.Test(t, func(t *testing.T) {
			lab := holdfasttest.New()
			defer lab.Close()
			client := lab.Client(nil)
			lease, err := client.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).Lock(t.Context())
			servertest.Check(t, err)
			time.Sleep(ttl/3 - time.Millisecond)
			client.Partition()
			time.Sleep(outage)
			client.Heal()
			time.Sleep(ttl)
			if err := lease.Unlock(); err != nil {
				t.Errorf("TTL %v: %v", ttl, err)
			}
		})
	}
}

func TestDefaultLeaseEndsAfter27Seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		client, start := lab.Client(nil), time.Now()
		lease, err := client.Mutex("job", nil).Lock(t.Context())
		servertest.Check(t, err)
		client.Partition()
		<-lease.Context().Done()
		if got := time.Since(start).Round(time.Second); got != 27*time.Second {
			t.Errorf("the lease ended after %v, but the guide says 27 s", got)
		}
	})
}
