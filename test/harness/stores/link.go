package stores

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Link is the network between some clients and the store.
type Link interface {
	Delay(roundTrip time.Duration)
	Silence(time.Duration) // lets nothing pass, and returns afterwards
	Forget()               // drops all further data of the present connections, as a firewall does
	Connections() int
}

// Remote returns the deployment as clients reach it through a new link.
func (d Deployment) Remote(tb testing.TB) (Deployment, Link) {
	tb.Helper()
	d.Store.Need(tb, Network)
	if d.virtual != nil {
		server := *d.virtual
		store, link := server.link()
		server.store, d.virtual = store, &server
		return d, link
	}
	url, links := d.Link(tb)
	d.URL = url
	return d, realLink(links)
}

// Link returns a URL that reaches each server through a link of its own.
func (d Deployment) Link(tb testing.TB) (url string, links []*servertest.Link) {
	return d.framedLink(tb, servertest.Framing{})
}

// Throttled returns the deployment as clients reach it if each server handles only perSecond
// requests a second.
func (d Deployment) Throttled(tb testing.TB, perSecond int) Deployment {
	tb.Helper()
	d.Store.Need(tb, Network)
	url, links := d.framedLink(tb, d.Store.framing)
	for _, l := range links {
		l.Throttle(perSecond)
	}
	d.URL = url
	return d
}

func (d Deployment) framedLink(tb testing.TB, f servertest.Framing) (url string, links []*servertest.Link) {
	var pairs []string
	for _, server := range d.Servers {
		link := servertest.NewFramedLink(tb, server.Addr(), f)
		links, pairs = append(links, link), append(pairs, server.Addr(), link.Addr())
	}
	return strings.NewReplacer(pairs...).Replace(d.URL), links
}

// A realLink has a proxy for each server.
type realLink []*servertest.Link

func (links realLink) Delay(d time.Duration) {
	for _, l := range links {
		l.Delay(d / 2)
	}
}

func (links realLink) Silence(d time.Duration) {
	for _, l := range links {
		l.HoldRequests()
		l.HoldReplies()
		defer l.Resume()
	}
	time.Sleep(d)
}

func (links realLink) Forget() {
	for _, l := range links {
		l.Forget()
	}
}

func (links realLink) Connections() (n int) {
	for _, l := range links {
		n += l.Connections()
	}
	return n
}
