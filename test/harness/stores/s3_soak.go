//go:build soak

package stores

import (
	"net/http"
	"net/url"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
)

func init() { all, variants = append(all, s3), append(variants, amazonDates()) }

var s3 = Store{
	Name: "s3", traits: Conditional,
	Bounds:         Bounds{DeadWaiter: 3 * time.Second, DeadFairWaiter: 32 * time.Second, Listed: 30 * time.Second, LateExpiry: 5 * time.Second, IdleGoroutines: 5, Slowdown: 10},
	Exempt:         conditionalExempt,
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "use https://",
	SecretFiles: []SecretFile{passwordFile, {
		Name: "profile", Variable: "AWS_SHARED_CREDENTIALS_FILE",
		param: "profile=p", content: "[p]\naws_access_key_id = USER\naws_secret_access_key = SECRET",
	}},

	share: func(tb testing.TB) string { return s3test.Shared(tb).URL(tb) },
	start: startS3, erase: deleteObjects, refuse: throttleS3,
	rotate: rotatePassword(func(_ testing.TB, s *s3test.Server, _ *url.URL) { s.SetPassword(newSecret) }),
	faults: serverFaults(single).with(restarts()),
	lacks: because(map[string][]Fault{
		"the API does not show its servers": {Planned, Unplanned, MissingPeers, StaleServer, KilledLeader, FrozenLeader, Switchover, RollingRestart},
	}),
}

// amazonDates rounds the date of a success up, and gives an error an old one.
func amazonDates() Store {
	s := s3.renamed("s3-amazon-dates")
	s.Only = []string{"FirstHoldOutlastsItsLease"}
	s.start = func(tb testing.TB, o Options) Deployment {
		d := startS3(tb, o)
		return d.Via(s3test.LikeAmazon(tb, d.Servers[0].Addr(), 0))
	}
	return s
}

func startS3(tb testing.TB, o Options) Deployment {
	return oneServer(tb, s3test.Start(tb, s3test.Options{Password: o.Password, TLS: o.TLS}))
}

func deleteObjects(tb testing.TB, d Deployment) {
	s := d.Servers[0].(*s3test.Server)
	list := s.Do(tb, http.MethodGet, s3test.Bucket+"?list-type=2&prefix="+parse(tb, d).Path[1:], "")
	for _, key := range regexp.MustCompile("<Key>(.*?)</Key>").FindAllStringSubmatch(list, -1) {
		s.Do(tb, http.MethodDelete, s3test.Bucket+"/"+key[1], "")
	}
}

func throttleS3(tb testing.TB, d Deployment) (string, func(bool)) {
	var refusals atomic.Int64
	return throttle(tb, d, proxyTo("http", d).ServeHTTP, func(w http.ResponseWriter, _ *http.Request) {
		if refusals.Add(1)%2 == 0 {
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		} else {
			http.Error(w, "<Error><Code>InternalError</Code></Error>", http.StatusInternalServerError)
		}
	})
}
