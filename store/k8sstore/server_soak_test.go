//go:build soak

package k8sstore

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// A place is a new namespace on the shared server.
type place struct {
	*k8stest.Server
	namespace, url, leases string
}

func newPlace(t *testing.T) place {
	s := k8stest.Shared(t)
	namespace := s.Namespace(t)
	return place{s, namespace, s.URLFor(namespace, s.AdminKubeconfig()), k8stest.Leases(namespace)}
}

// account creates the service account "default", which has no rights.
func (p place) account(t *testing.T) (user, token string) {
	p.Do(t, http.MethodPost, "/api/v1/namespaces/"+p.namespace+"/serviceaccounts", "metadata: {name: default}")
	return "system:serviceaccount:" + p.namespace + ":default", strings.TrimSpace(p.Kubectl(t, "", "-n", p.namespace, "create", "token", "default"))
}

func lock(t *testing.T, c *holdfast.Client, ttl time.Duration) *holdfast.Lease {
	t.Helper()
	l, err := c.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).TryLock(t.Context())
	check(t, err)
	return l
}

// queue returns once c waits for the lock.
func queue(t *testing.T, c *holdfast.Client) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.Do(t.Context(), "job", func(context.Context, *holdfast.Lease) error { return nil }) }()
	testutil.Eventually(t, "the client waits", func() bool {
		h, _ := c.Holder(t.Context(), "job")
		return h.Waiters > 0
	})
	return done
}

func TestKubectlShowsTheHolder(t *testing.T) {
	p := newPlace(t)
	l := lock(t, open(t, p.url), time.Minute)
	wantText(t, p.Kubectl(t, "", "-n", p.namespace, "get", "lease", "job"), "holdfast:", fmt.Sprintf("_%d_", os.Getpid()), fmt.Sprint(l.Token()))
	check(t, l.Unlock())
	if got := p.Kubectl(t, "", "-n", p.namespace, "get", "lease", "job"); strings.Contains(got, "holdfast") {
		t.Errorf("after Unlock: %s", got)
	}
}

// inPod returns the backend that a pod with the token would get.
func (p place) inPod(t *testing.T, url, token string) *backend {
	c, err := parseURL(url + "?timeout=1m")
	check(t, err)
	c.query.PodDir = t.TempDir()
	c.query.Getenv = func(name string) string {
		return map[string]string{"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": servertest.Port(p.Addr())}[name]
	}
	servertest.WriteFile(t, c.query.PodDir, "token", token)
	servertest.WriteFile(t, c.query.PodDir, "namespace", p.namespace)
	check(t, os.Symlink(p.CAFile(), c.query.PodDir+"/ca.crt"))
	b, err := c.open(t.Context())
	check(t, err)
	return b
}

func TestPodNeedsOnlyTheManifest(t *testing.T) {
	for _, named := range []bool{true, false} {
		p := newPlace(t)
		url, args := "k8s://", []string{"apply", "-f-", "-n", p.namespace}
		if named {
			url, args = url+p.namespace, args[:2]
		}
		manifest, err := Manifest(url)
		check(t, err)
		p.Kubectl(t, manifest, args...)
		user, token := p.account(t)
		p.AwaitRight(t, p.namespace, user, "get")
		b := p.inPod(t, url, token)
		client, err := holdfast.New(kvstore.New(b, nil), nil)
		check(t, err)

		l := lock(t, closeLater(t, client), time.Minute)
		if hs, err := client.Holders(t.Context()); err != nil || len(hs) != 1 {
			t.Errorf("Holders = %v, %v", hs, err)
		}
		check(t, l.Unlock())
		item, err := b.Get(t.Context(), "job")
		check(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
		wantError(t, b.Watch(ctx, "job", func(kvstore.Item) { cancel() }), context.Canceled, "")
		cancel()
		check(t, b.Delete(t.Context(), item))
		found, err := client.Diagnose(t.Context())
		check(t, err)
		for _, f := range found {
			if f.Severity != driver.Fine {
				t.Errorf("%+v", f)
			}
		}
	}
}

func TestWaiterPollsWithTheRightsOfAnElector(t *testing.T) {
	p := newPlace(t)
	user, token := p.account(t)
	p.Grant(t, p.namespace, user, "get", "create", "update")
	c := open(t, p.URLFor(p.namespace, p.Kubeconfig(t, token)))
	l := lock(t, open(t, p.url), time.Hour)
	done := queue(t, c)
	check(t, l.Unlock())
	check(t, testutil.Receive(t, "the grant", done))
	_, err := c.Holders(t.Context())
	wantError(t, err, holdfast.ErrRefused, "cannot list")
	found, err := c.Diagnose(t.Context())
	wantText(t, fmt.Sprint(found, err), "list, watch, delete")
}

func TestOpenExplainsRefusals(t *testing.T) {
	p := newPlace(t)
	_, token := p.account(t)
	stranger := k8stest.WriteKubeconfig(t, servertest.NewCertificates(t, t.TempDir()).Dir, p.Cluster(), "client-certificate: cert.pem, client-key: key.pem")
	for url, want := range map[string]string{
		p.URLFor(p.namespace, p.Kubeconfig(t, "hunter2")): "does not accept the credentials",
		p.URLFor(p.namespace, stranger):                   "does not accept the credentials",
		p.URLFor(p.namespace, p.Kubeconfig(t, "")):        "no credentials",
		p.URLFor(p.namespace, p.Kubeconfig(t, token)):     "init --print",
		p.URLFor("missing", p.AdminKubeconfig()):          `namespaces "missing" not found`,
		p.url + "/wrong":                                  "no Lease API",
	} {
		_, err := holdfast.Open(t.Context(), url+"&timeout=1m", nil)
		wantError(t, err, holdfast.ErrRefused, want)
	}
	open(t, p.url)
	wantText(t, p.Do(t, http.MethodGet, p.leases, ""), `"items":[]`)
}

func TestMissingNamespaceDoesNotLookEmpty(t *testing.T) {
	s := k8stest.Shared(t)
	b := openBackend(t, s.URLFor("missing", s.AdminKubeconfig()))
	_, err := b.List(t.Context(), kvstore.Locks, "")
	wantError(t, err, holdfast.ErrRefused, "create namespace")
	wantError(t, get(t, b), holdfast.ErrRefused, "create namespace")
}

func TestUnreadableRecordIsNotOverwritten(t *testing.T) {
	p := newPlace(t)
	c := open(t, p.url)
	for i, record := range []string{"", "text", `{"a":1}`} {
		name := fmt.Sprint("job", i)
		before := p.Do(t, http.MethodPost, p.leases, fmt.Sprintf("metadata: {name: %s, annotations: {%s: %q}}", name, recordNote, record))
		_, err := c.Mutex(name, nil).TryLock(t.Context())
		wantError(t, err, holdfast.ErrKind, name)
		wantText(t, p.Do(t, http.MethodGet, p.leases+"/"+name, ""), before)
	}
}

func TestAnotherProgramsLeaseSurvivesUseAndCleanup(t *testing.T) {
	p := newPlace(t)
	p.Do(t, http.MethodPost, p.leases+"?fieldManager=helm",
		"metadata: {name: job, labels: {team: a}, ownerReferences: [{apiVersion: v1, kind: Pod, name: owner, uid: u}]}")
	l := lock(t, open(t, p.url), time.Minute)
	p.Do(t, http.MethodPatch, p.leases+"/job", `{"metadata":{"annotations":{"note":"b"}}}`)
	check(t, l.Unlock())
	b := openBackend(t, p.url)
	item, err := b.Get(t.Context(), "job")
	check(t, err)
	check(t, b.Delete(t.Context(), item))
	wantText(t, p.Do(t, http.MethodGet, p.leases+"/job", ""), `"labels":{"team":"a"}`, `"annotations":{"note":"b"}`, `"name":"owner"`, `"manager":"helm"`)
	if page, err := b.List(t.Context(), kvstore.Locks, ""); err != nil || len(page.Items) > 0 {
		t.Errorf("List = %+v, %v", page, err)
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestCycleTakesThreeRequestsAndThenTwo(t *testing.T) {
	p := newPlace(t)
	p.Grant(t, p.namespace, "localhost", "get", "update")
	p.Do(t, http.MethodPost, p.leases, "metadata: {name: job}") // A new Lease can start a sweep.
	config, err := p.TLSConfig()
	check(t, err)
	transport := &http.Transport{TLSClientConfig: config}
	defer transport.CloseIdleConnections()
	var requests atomic.Int32
	c, err := New(&http.Client{Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
		requests.Add(1)
		return transport.RoundTrip(r)
	})}, p.Addr(), p.namespace, nil)
	check(t, err)
	closeLater(t, c)
	for _, want := range []int32{3, 2} {
		check(t, lock(t, c, time.Minute).Unlock())
		if got := requests.Swap(0); got != want {
			t.Errorf("%d requests; want %d", got, want)
		}
	}
}

func TestHolderAndWaiterSurviveARestart(t *testing.T) {
	s := k8stest.Start(t, k8stest.Options{Password: "hunter2"})
	url := s.URL(t)
	l := lock(t, open(t, url), time.Hour)
	done := queue(t, open(t, url))
	s.Restart()
	check(t, l.Unlock())
	check(t, testutil.Receive(t, "the grant", done))
}
