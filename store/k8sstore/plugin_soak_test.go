//go:build soak && unix

package k8sstore

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const execUser = "exec: {apiVersion: client.authentication.k8s.io/v1, command: %s, args: [%q]}"

func TestPluginMayPrintACertificate(t *testing.T) {
	p, dir := newPlace(t), t.TempDir()
	p.Grant(t, p.namespace, "localhost", "get", "create", "update")
	cert, err := os.ReadFile(p.CertFile())
	check(t, err)
	key, err := os.ReadFile(p.KeyFile())
	check(t, err)
	reply := servertest.WriteFile(t, dir, "reply", fmt.Sprintf(`{"status":{"clientCertificateData":%q,"clientKeyData":%q}}`, cert, key))
	c := open(t, p.URLFor(p.namespace, k8stest.WriteKubeconfig(t, dir, p.Cluster(), fmt.Sprintf(execUser, "cat", reply))))
	check(t, lock(t, c, time.Minute).Unlock())
}

// The plugin takes longer than both the request timeout and the TTL. The API server's own
// tokens last ten minutes or more, so a proxy checks these, each of which is its own expiry.
func TestSlowPluginCostsNoLease(t *testing.T) {
	t.Parallel()
	p, dir := newPlace(t), t.TempDir()
	config, err := p.TLSConfig()
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: p.Addr()})
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: config.RootCAs}, DisableKeepAlives: true}
	front := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if end, _ := time.Parse(time.RFC3339, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")); time.Now().After(end) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		r.Header.Set("Authorization", "Bearer "+p.AdminToken())
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	issue := func(life time.Duration) string {
		end := time.Now().Add(life).Format(time.RFC3339)
		return servertest.WriteFile(t, dir, "plugin", "sleep 5", fmt.Sprintf(`echo '{"status":{"token":%q,"expirationTimestamp":%[1]q}}'`, end))
	}
	file := k8stest.WriteKubeconfig(t, dir, "insecure-skip-tls-verify: true", fmt.Sprintf(execUser, "sh", issue(22*time.Second)))
	c, err := holdfast.Open(t.Context(), "k8s://"+p.namespace+"?kubeconfig="+file+"&server="+front.URL, nil)
	check(t, err)
	issue(time.Hour)
	l := lock(t, closeLater(t, c), 4*time.Second)
	time.Sleep(22 * time.Second)
	check(t, l.Check())
}
