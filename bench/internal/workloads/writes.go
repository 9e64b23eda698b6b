package workloads

import (
	"crypto/rand"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A writeRig is a lock client and a bare conditional write on the same connections.
type writeRig struct {
	client   *holdfast.Client
	write    func(holder string) // replaces the result of the previous call
	requests *atomic.Int64
}

func writeTargets(s Store) []Target {
	used, unused := 2.0, 3.0
	if s.Name == s3Store.Name { // MinIO needs a read before each write, or it would restore a deleted lock.
		used, unused = 4, 4
	}
	return []Target{AtMost("usedRequests", used), AtMost("newRequests", unused), AtMost("used", 1.6), AtMost("new", 1.6)}
}

// conditionalWrites compares an uncontended cycle with the least that any lock must write.
var conditionalWrites = Workload{
	Name: "writes", Title: "1 goroutine, against two bare conditional writes",
	Columns: []Column{
		{"used", "cycle on a name used last ÷ two bare writes"},
		{"new", "cycle on a new name ÷ two bare writes"},
		{"usedRequests", "requests per cycle on a name used last"},
		{"newRequests", "requests per cycle on a new name"},
		{"bare", "two bare writes, µs"},
	},
	warmUp: func(*trial) {}, // each round has new connections
	measure: func(t *trial) Values {
		const bare, used, unused = 0, 1, 2
		rig := t.servers.rig(t)
		defer rig.client.Close(t.ctx)
		cycle := func(name string) {
			lease, err := rig.client.Mutex(name, nil).Lock(t.ctx)
			t.check(err)
			t.check(lease.Unlock())
		}
		steps := [...]func(){
			bare:   func() { rig.write(rand.Text()); rig.write(rand.Text()) },
			used:   func() { cycle(contestants.LockName(0)) },
			unused: func() { cycle(contestants.LockName(mathrand.Int())) },
		}
		for _, step := range steps {
			step()
		}
		var took, requests [len(steps)][]float64
		for end := time.Now().Add(t.Duration); len(took[bare]) < 5 || time.Now().Before(end); {
			for _, i := range mathrand.Perm(len(steps)) {
				before, start := rig.requests.Load(), time.Now()
				steps[i]()
				took[i], requests[i] = append(took[i], Micros(time.Since(start))), append(requests[i], float64(rig.requests.Load()-before))
			}
		}
		if Median(requests[bare]) != 2 || Median(requests[used]) == 0 {
			t.Fatal("the rig does not count requests correctly")
		}
		base := Median(took[bare])
		return Values{
			"bare": base, "used": Median(took[used]) / base, "new": Median(took[unused]) / base,
			"usedRequests": Median(requests[used]), "newRequests": Median(requests[unused]),
		}
	},
}

// A countingTransport counts HTTP requests, and adds a bearer token if it has one.
type countingTransport struct {
	http.Transport
	token    string
	requests atomic.Int64
}

func (c *countingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	c.requests.Add(1)
	if c.token != "" {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	return c.Transport.RoundTrip(r)
}

// send returns the header and body of a successful reply.
func (c *countingTransport) send(r *http.Request) (http.Header, []byte, error) {
	reply, err := c.RoundTrip(r)
	if err != nil {
		return nil, nil, err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if reply.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", r.Method, r.URL.Path, reply.Status, body)
	}
	return reply.Header, body, err
}
