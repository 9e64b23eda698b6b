//go:build soak && unix

package network

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// A deployment is a store that clients reach directly or through links.
type deployment struct {
	store          stores.Store
	direct, linked string // URLs
	links          []*servertest.Link
}

func deploy(t *testing.T, s stores.Store) *deployment {
	started := s.Start(t)
	d := &deployment{store: s, direct: started.URL}
	if url, cut := strings.CutSuffix(d.direct, "?quarantine=off"); cut {
		// The quarantine is on, as in production, so the servers need Init.
		d.direct = url
		servertest.Check(t, open(t, url, &holdfast.Options{NoPing: true}).Init(t.Context(), &holdfast.InitOptions{NewQuorum: true}))
	}
	started.URL = d.direct
	d.linked, d.links = started.Link(t)
	return d
}

func (d *deployment) eachLink(f func(*servertest.Link)) {
	for _, link := range d.links {
		f(link)
	}
}

func eachStore(t *testing.T, f func(*testing.T, *deployment)) {
	for _, s := range stores.Without(stores.Embedded) {
		t.Run(s.Name, func(t *testing.T) {
			d := deploy(t, s) // Servers start one at a time, because that keeps a processor busy.
			t.Parallel()
			f(t, d)
		})
	}
}

func open(t *testing.T, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, o)
	servertest.Check(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		c.Close(ctx)
	})
	return c
}
