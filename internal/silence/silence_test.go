package silence

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

func TestOnlyAnOverdueRenewalIsSilence(t *testing.T) {
	const s = time.Second
	client, now := ownerid.NewClientID(), time.Now()
	owner := func(ttl time.Duration) string { return ownerid.NewRenewed(client, ttl) }
	for name, c := range map[string]struct {
		driver.Holding
		want time.Duration
	}{
		"slow renewal":           {driver.Holding{Owner: owner(80 * s), Left: 41 * s}, 0},
		"overdue":                {driver.Holding{Owner: owner(80 * s), Left: 39 * s}, 41 * s},
		"short TTL":              {driver.Holding{Owner: owner(15 * s), Left: 6 * s, Since: now.Add(-time.Hour)}, 0},
		"long TTL":               {driver.Holding{Owner: owner(time.Hour), Left: 40*time.Minute - 30*s}, 0},
		"long TTL, overdue":      {driver.Holding{Owner: owner(time.Hour), Left: 39 * time.Minute}, 21 * time.Minute},
		"extended":               {driver.Holding{Owner: owner(80 * s), Left: time.Hour}, 0},
		"holder's clock ahead":   {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Since: now.Add(time.Hour)}, 50 * s},
		"holder's clock behind":  {driver.Holding{Owner: owner(80 * s), Left: 70 * s, Since: now.Add(-time.Hour)}, 0},
		"about to expire":        {driver.Holding{Owner: owner(80 * s), Left: s, Since: now.Add(-79 * s)}, 79 * s},
		"reservation":            {driver.Holding{Owner: owner(80 * s), Left: 5 * s, Since: now}, 0},
		"reservation of any age": {driver.Holding{Owner: owner(80 * s), Left: 5 * s}, 0},
		"one node lags":          {driver.Holding{Owner: owner(80 * s), Left: 30 * s, MostLeft: 70 * s}, 0},
		"too few nodes":          {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Unsure: true}, 0},
		"not renewed":            {driver.Holding{Owner: ownerid.New(client), Left: 30 * s}, 0},
		"session":                {driver.Holding{Owner: owner(80 * s), Left: -1, Since: now.Add(-time.Hour)}, 0},
		"resting":                {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Resting: true}, 0},
		"revoked":                {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Revoked: true}, 50 * s},
		"revoked of late":        {driver.Holding{Owner: owner(80 * s), Left: 41 * s, Revoked: true}, 0},
		"detached":               {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Detached: true}, 0},
		"foreign":                {driver.Holding{Owner: owner(80 * s), Left: 30 * s, Foreign: true}, 0},
	} {
		if got := Of(c.Holding); got != c.want {
			t.Errorf("%s: silent for %v, want %v", name, got, c.want)
		}
	}
}
